using System.Text;
using Weir.Node.HostChecks.Model;
using Weir.Node.HostChecks.Units;
using Weir.Node.Store.Search;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Counting;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.Fingerprints;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.HostChecks;

/// <summary>Finds the lines of one container before an incident, and the last error among them. It reads them after the
/// pipeline and never from the engine, so that a notification shows nothing that a stage has removed.</summary>
internal sealed class TraceSearch(HostReading reading, CancellationToken cancel)
{
    /// <summary>A line can be stamped after the event: a database logs the kill of its backend.</summary>
    private const long BeforeMs = 5 * TimeSpan.MillisecondsPerMinute, AfterMs = 1000;

    private readonly LineQuery _window = new(
        LogFilter.All, (reading.LastAt - BeforeMs) * UnixNanoseconds.PerMillisecond,
        (reading.LastAt + AfterMs) * UnixNanoseconds.PerMillisecond);

    private string _error = "";
    private long _errorAt;
    private string _lastLine = "";
    private long _lastLineAt;

    private bool IsOfUnit => FindingKind.IsOfUnit(reading.Check);

    private bool IsOfPod => reading.Workload is not null;

    /// <returns>Null if no line of the container was found.</returns>
    public ContainerTrace? Find(RecentFragments recent, ILineStore? store)
    {
        var labelSets = new LabelSets();
        var pushes = recent.ListPushes(_window.From, labelSets);
        var counts = new LineCounts(0, long.MaxValue, 1);
        var lines = new PushScan(_window, labelSets, cancel);
        foreach (var push in pushes) lines.Count(push, counts);
        if (FindFilter(counts) is null) store?.Count(_window, counts, cancel);
        if (FindFilter(counts) is not { } filter) return null;

        var query = _window with { Filter = LogFilter.ParseSearch(filter) };
        if (reading.Check == HostCheck.Down || IsOfUnit || IsOfPod)
        {
            var scan = new PushScan(query, labelSets, cancel) { Visit = TakeLine };
            foreach (var push in pushes) scan.Read(push);
            if (_lastLine.Length == 0) store?.Visit(query, TakeLine, cancel);
        }

        var errors = new ErrorScan(query, labelSets, Take, cancel);
        foreach (var push in pushes) errors.Read(push, new LineOrigin("", 0));
        errors.Complete();
        if (_error.Length == 0) store?.VisitErrors(query, Take, cancel);
        var text = _error.Length > 0 ? _error : _lastLine;
        return new ContainerTrace { Filter = filter, Error = FaultText.Cut(text, CountLimits.ExampleBytesMax) };
    }

    /// <summary>The labels are the user's choice, so the container's name is preferred to its service.</summary>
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
        // The name alone would find the lines of another project.
        var label = ServiceOrigin.ProjectLabels.FirstOrDefault(
            name => counts.Labels.ContainsKey(new Label(name, reading.Project)));
        return label is null ? null : $"{filter} {CreateTerm(label, reading.Project)}";
    }

    private static string CreateTerm(string name, string value) =>
        value.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.' or '/')
            ? $"{name}={value}" : $"{name}={LogFilter.Quote(value)}";

    /// <summary>Another Compose project can have a service of the same name.</summary>
    private bool IsOther(LabelSet stream) =>
        reading.Container.Length > 0 && stream.TryGet("container", out var container)
        && container.TrimStart('/') != reading.Container && (IsOfPod || container != reading.Subject);

    private void TakeLine(
        LabelSet stream, long timestamp, LineLevel level, ReadOnlySpan<byte> metadata, ReadOnlySpan<byte> line)
    {
        if (timestamp < _lastLineAt || IsOther(stream) || stream.TryGet("weir_event", out _)) return;
        using var plain = PlainText.StripColours(line);
        var text = Encoding.UTF8.GetString(plain.Bytes).Trim();
        if (text.Length == 0 || (IsOfUnit && ManagerLines.IsAbout(reading.Subject, text))) return;
        _lastLine = text;
        _lastLineAt = timestamp;
    }

    private void Take(ErrorEntry error)
    {
        if (IsOther(error.Stream) || error.Timestamp < _errorAt) return;
        using var plain = PlainText.StripColours(error.Text);
        var text = Encoding.UTF8.GetString(plain.Bytes).Trim();
        if (IsOfUnit && ManagerLines.IsAboutJob(text)) return;
        // If the last line is wanted, an error replaces it only where that line ends the error's stack trace.
        if (!IsOfUnit && !IsOfPod && !text.EndsWith(_lastLine, StringComparison.Ordinal)) return;
        var exception = StackSummary.FindException(plain.Bytes).Trim();
        _error = exception.Length > 0 ? exception : text;
        _errorAt = error.Timestamp;
    }
}
