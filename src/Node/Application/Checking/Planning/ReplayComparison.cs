using Weir.Node.Fleet.RemoteConfig.Planning;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Foundation.Sampling;

namespace Weir.Node.Application.Checking.Planning;

/// <summary>Adds up the differences between two replays of a sample. Only its result leaves the host.</summary>
/// <param name="configured">Allows the words that occur in the candidate configuration to be shown.</param>
internal sealed class ReplayComparison(
    IReadOnlyList<PlannedLine> lines, Replay before, Replay after, Disclosure configured)
{
    private const int ExampleLengthMax = 500;

    private readonly HashSet<SampledInput> _dropping = [.. after.Drops.Keys.Select(key => key.Input)];
    private readonly ILookup<SampledInput, string> _stricterRules = after.Drops
        .Where(drop => drop.Value > before.Drops.GetValueOrDefault(drop.Key))
        .ToLookup(drop => drop.Key.Input, drop => drop.Key.Rule);

    public void AddTo(HostPlan plan, CancellationToken cancel)
    {
        var recordEnd = -1; // the last line of the candidate's latest multiline record
        foreach (var (index, line) in lines.Index())
        {
            cancel.ThrowIfCancellationRequested();
            var (old, next) = (before.Output[index].ToList(), after.Output[index].ToList());
            if (old.Count + next.Count == 0) continue;
            if (next.Count > 0) recordEnd = FindRecordEnd(index, next[0]);
            var disclosure = new Disclosure(ListDisclosed(index, recordEnd), configured);
            var service = plan.GetService(
                old.Count > 0 ? GetService(old[0].Labels) : disclosure.Filter(GetService(next[0].Labels)));
            var weight = (double)line.Input.LinesSeen / line.Input.Lines.Count;
            foreach (var entry in old) service.Before.Add(ToEntry(entry), weight, text => text);
            foreach (var entry in next)
            {
                var isKnown = old.Exists(one => one.Labels.Equals(entry.Labels) && one.Tenant == entry.Tenant);
                service.After.Add(ToEntry(entry), weight, isKnown ? text => text : disclosure.Filter);
            }

            if (next.Count == 0)
            {
                if (IsJoined(index, recordEnd)) continue;
                service.Dropped += weight;
                if (old[0].IsError) service.DroppedErrors += weight;
                service.DroppedBy.UnionWith(_stricterRules[line.Input].DefaultIfEmpty("the change to its source"));
            }
            // Show no example of a multiline record that the start or end of the sample has cut. A redaction rule that
            // matches the whole record may not match a part of it, so the example could reveal a secret.
            if (!before.Partial.Contains(index) && !old.SequenceEqual(next)) AddExample(service, old, next, disclosure);
        }
    }

    private static void AddExample(
        ServiceTally service, List<ReplayedLine> old, List<ReplayedLine> next, Disclosure disclosure)
    {
        var (first, second) = (old.Except(next).FirstOrDefault(), next.Except(old).FirstOrDefault());
        if (first is not null && next.Count == 0)
            Add(first.IsError ? PlanExample.DroppedError : PlanExample.Dropped, () => null);
        else if (old.Count == 0) Add(PlanExample.Added, () => "(withheld: the running configuration does not send it)");
        else if (first is not null && second is not null && Format(first) != Format(second))
        {
            Add(first.Text == second.Text ? PlanExample.Relabelled : PlanExample.Rewritten,
                () => Shorten(disclosure.Filter(Format(second))));
        }

        void Add(string kind, Func<string?> format)
        {
            if (service.Examples.Exists(example => example.Kind == kind)) return;
            service.Examples.Add(new PlanExample(kind, first is null ? null : Shorten(Format(first)), format()));
        }
    }

    /// <summary>Whether a line without its own output became part of a multiline record.</summary>
    private bool IsJoined(int index, int recordEnd) =>
        index <= recordEnd || (after.Held.Contains(index) && !_dropping.Contains(lines[index].Input));

    private int FindRecordEnd(int index, ReplayedLine record)
    {
        var breaks = record.Text.AsSpan().Count('\n') - lines[index].Line.Text.AsSpan().Count((byte)'\n');
        var end = index;
        while (end < index + breaks && after.Held.Contains(end + 1) && lines[end + 1].Input == lines[index].Input)
            end++;
        return end;
    }

    private IEnumerable<string> ListDisclosed(int first, int last)
    {
        // A target's labels come from the configuration, so they may be shown. Other sources get labels from the
        // sender.
        foreach (var reader in lines[first].After.Where(reader => SourceInputs.HasTargets(reader.Source)))
            yield return reader.Labels.ToString();
        for (var index = first; index <= last; index++)
        {
            foreach (var entry in before.Output[index])
                yield return $"{entry.Tenant} {(before.Partial.Contains(index) ? $"{entry.Labels}" : Format(entry))}";
        }
    }

    private static TalliedEntry ToEntry(ReplayedLine line) =>
        new(line.Destination, line.Tenant, line.Labels, line.Bytes);

    private static string GetService(LabelSet labels) =>
        ServiceName.Find(labels)?.Value ?? (labels.TryGet("filename", out var path) ? path : ServiceName.Unknown);

    private static string Format(ReplayedLine line) =>
        $"{line.Labels} {(line.Metadata.Length > 0 ? $"[{line.Metadata}] " : "")}{line.Text}";

    private static string Shorten(string text) => TextTable.Shorten(text, ExampleLengthMax);
}
