using System.Text;
using Weir.Node.Deliver.Store.Search;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Node.Watch.HostChecks.Units;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Counting;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.Fingerprints;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Watch.HostChecks;

/// <summary>Finds the lines that one instance logged before an incident, and selects one to quote. It reads lines after
/// the pipeline, never from the platform, so that a notification shows nothing that a stage has removed.</summary>
internal sealed class TraceSearch(HostReading reading, CancellationToken cancel)
{
    private readonly QuoteWindow _window = new(reading);

    /// <summary>The line to quote, set by <see cref="Find"/>; null if no line of the failed run was found.</summary>
    public Quote? Quote { get; private set; }

    private bool IsOfUnit => FindingKind.IsOfUnit(reading.Check);

    private bool IsOfPod => reading.Workload is not null;

    /// <returns>The search filter for the instance's lines; null if none was found.</returns>
    public string? Find(RecentFragments recent, ILineStore? store)
    {
        var labelSets = new LabelSets();
        var pushes = recent.ListPushes(_window.From, labelSets);
        var counts = new LineCounts(0, long.MaxValue, 1);
        var all = new LineQuery(LogFilter.All, _window.From, _window.To);
        var counting = new PushScan(all, labelSets, cancel);
        foreach (var push in pushes) counting.Count(push, counts);
        if (FindFilter(counts) is null) store?.Count(all, counts, cancel);
        var filter = FindFilter(counts);
        if (filter is null) return null;

        var query = new LineQuery(LogFilter.ParseSearch(filter), _window.RunFrom, _window.To);
        var errors = new ErrorScan(query, labelSets, TakeError, cancel);
        foreach (var push in pushes) errors.Read(push, new LineOrigin("", 0));
        errors.Complete();
        if (Quote is null) store?.VisitErrors(query, TakeError, cancel);
        if (Quote is not null) return filter;

        var lines = new PushScan(query, labelSets, cancel) { Visit = TakeLine };
        foreach (var push in pushes) lines.Read(push);
        if (Quote is null) store?.Visit(query, TakeLine, cancel);
        return filter;
    }

    /// <summary>Builds a filter from the labels that the lines actually have, which the user configures. The
    /// container's name is preferred to its service.</summary>
    private string? FindFilter(LineCounts counts)
    {
        if (IsOfPod) return $"{CreateTerm("namespace", reading.Project)} {CreateTerm("pod", reading.Workload.Pod)}";
        string? filter = null;
        foreach (var ((name, value), _) in counts.Labels)
        {
            var isContainer = reading.Container.Length > 0 && value.TrimStart('/') == reading.Container;
            if (isContainer && name.Contains("container", StringComparison.Ordinal)) return CreateTerm(name, value);
            if (isContainer && IsOfUnit && name.Contains("unit", StringComparison.Ordinal))
                return CreateTerm(name, value);
            if (name != ServiceName.Name) continue;
            if (isContainer && value != reading.Subject && reading.HasNamesake) return CreateTerm("service", value);
            if (isContainer || value == reading.Subject) filter = CreateTerm("service", value);
        }

        if (filter is null || !reading.HasNamesake) return filter;
        // Add the project's label, because the service name alone would also find the lines of another project.
        var label = ServiceOrigin.ProjectLabels.FirstOrDefault(
            name => counts.Labels.ContainsKey(new Label(name, reading.Project)));
        return label is null ? null : $"{filter} {CreateTerm(label, reading.Project)}";
    }

    private static string CreateTerm(string name, string value) =>
        value.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.' or '/')
            ? $"{name}={value}" : $"{name}={LogFilter.Quote(value)}";

    /// <summary>Whether a stream belongs to another container, as when another Compose project has a service of the
    /// same name.</summary>
    private bool IsOther(LabelSet stream) =>
        reading.Container.Length > 0 && stream.TryGet("container", out var container)
        && container.TrimStart('/') != reading.Container && (IsOfPod || container != reading.Subject);

    private void TakeLine(
        LabelSet stream, long timestamp, LineLevel level, ReadOnlySpan<byte> metadata, ReadOnlySpan<byte> line)
    {
        if (timestamp < Quote?.At || IsOther(stream) || stream.TryGet("weir_event", out _)) return;
        using var plain = PlainText.StripColours(line);
        var text = Encoding.UTF8.GetString(plain.Bytes).Trim();
        if (text.Length == 0 || (IsOfUnit && ManagerLines.IsAbout(reading.Subject, text))) return;
        Take(text, timestamp, isError: false);
    }

    private void TakeError(ErrorEntry error)
    {
        if (error.Timestamp < Quote?.At || IsOther(error.Stream) || error.Stream.TryGet("weir_event", out _)) return;
        using var plain = PlainText.StripColours(error.Text);
        var text = Encoding.UTF8.GetString(plain.Bytes).Trim();
        if (IsOfUnit && ManagerLines.IsAboutJob(text)) return;
        var exception = StackSummary.FindException(plain.Bytes).Trim();
        Take(exception.Length > 0 ? exception : text, error.Timestamp, isError: true);
    }

    private void Take(string text, long timestamp, bool isError) => Quote =
        _window.Choose(Quote, new Quote(FaultText.Cut(text, CountLimits.ExampleBytesMax), timestamp, isError));
}
