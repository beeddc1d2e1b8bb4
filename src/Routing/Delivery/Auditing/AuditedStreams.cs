using System.Text;
using Weir.Routing.Delivery.Pushing.Backends.Loki.Lookups;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>A stream in the form in which an audit queries it.</summary>
/// <param name="Exclusions">Label matchers that exclude the other known streams whose labels are a superset of this
/// stream's.</param>
internal sealed record AuditedStream(DoubtfulStream Names, string Exclusions)
{
    public string Narrow(string selector) => selector.Insert(selector.Length - 1, Exclusions);
}

/// <summary>Maps the streams that were sent to those that Loki shows, by <see cref="LokiLabels"/>. Pure.</summary>
internal static class AuditedStreams
{
    /// <remarks>Loki can store several sent streams as one, such as <c>{job="a"}</c> and
    /// <c>{job="a", service_name="a"}</c>. In an hour that has both, they are compared together.</remarks>
    public static List<AuditedHour> ListHours(IEnumerable<HourKey> keys, FleetCounts counts)
    {
        var sent = keys.GroupBy(key => key.Labels).Select(SentStream.Parse).OfType<SentStream>().ToList();
        var labelNames = sent.SelectMany(stream => stream.Names.Labels.Keys).Distinct()
            .Where(name => name != LokiLabels.ServiceName).Order(StringComparer.Ordinal).ToList();
        var withService = sent.Where(stream => stream.HasService).Select(stream => Format(stream.Bare)).ToHashSet();
        var hours = new List<AuditedHour>();
        foreach (var alike in sent.GroupBy(stream => Format(stream.Common)))
        {
            var alone = alike.ToDictionary(stream => stream, stream => CreateStream(stream.Names));
            var together = CreateStream(alike.First().Common);
            var parts = alike.SelectMany(stream => stream.Keys, (stream, key) => (Stream: stream, Key: key));
            foreach (var hour in parts.GroupBy(part => part.Key.Hour))
            {
                var own = hour.Select(part => part.Key).OrderBy(key => key.Labels.Length).ToList();
                var stream = own.TrueForAll(key => key.Labels == own[0].Labels) ? alone[hour.First().Stream] : together;
                hours.Add(new AuditedHour(own, stream, counts.Find(own)!));
            }
        }

        return hours;

        AuditedStream CreateStream(DoubtfulStream names)
        {
            var exclusions = string.Concat(labelNames.Except(names.Labels.Keys).Select(name => $",{name}=\"\""));
            if (!withService.Contains(Format(names))) return new AuditedStream(names, exclusions);

            // Another sent stream has the same labels plus service_name. Loki adds a service_name to this stream too,
            // so the selector has to tell the two apart by that label's value.
            var values = LokiLabels.ListServiceNames(names.Labels.Values).Distinct().Select(RegexLiteral.Of);
            var pattern = StreamSelectors.Quote($"({string.Join('|', values)})?");
            return new AuditedStream(names, $"{exclusions},{LokiLabels.ServiceName}=~{pattern}");
        }
    }

    /// <summary>Describes the streams that <see cref="ListHours"/> leaves out, because no query can select
    /// them.</summary>
    /// <returns>No text if there are none.</returns>
    public static IEnumerable<string> DescribeUnparsable(IEnumerable<HourKey> keys, FleetCounts counts)
    {
        var streams = keys.GroupBy(key => key.Labels).Where(stream => SentStream.Parse(stream) is null).ToList();
        if (streams.Count == 0) yield break;

        var lines = streams.SelectMany(stream => stream).Sum(key => counts.Find(key)!.All.Lines);
        yield return $"{Amount.Of(lines, "line")} with an invalid label name cannot be queried, such as those of "
            + $"{streams[0].Key}. Loki rejects them: see `weir deadletters`, and rename the label";
    }

    private static string Format(DoubtfulStream names) =>
        string.Join(',', names.Labels.Select(label => $"{label.Key}={StreamSelectors.Quote(label.Value)}"));

    /// <param name="Names">The stream's labels, without empty values and shard labels.</param>
    /// <param name="Bare">The same labels without <c>service_name</c>, unless that is the only label.</param>
    private sealed record SentStream(IEnumerable<HourKey> Keys, DoubtfulStream Names, DoubtfulStream Bare)
    {
        public bool HasService => Names.Labels.Count > Bare.Labels.Count;

        /// <summary>The labels that this stream shares with all streams that Loki can merge it with.</summary>
        public DoubtfulStream Common => Bare.IsShownAs(Names.Labels) ? Bare : Names;

        /// <returns>Null if the labels are malformed.</returns>
        public static SentStream? Parse(IGrouping<string, HourKey> hours)
        {
            var names = DoubtfulStream.Parse(Encoding.UTF8.GetBytes(hours.Key))?.Without(LokiLabels.IsShard);
            return names is null ? null : new(hours, names, names.Without(name => name == LokiLabels.ServiceName));
        }
    }
}
