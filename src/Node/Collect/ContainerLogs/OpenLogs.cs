using System.Globalization;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.ContainerLogs;

/// <summary>Tracks the container logs that a component has started but not finished reading. They are stored as
/// positions, so that a log which disappears while Weir is stopped is reported too. Thread-safe.</summary>
/// <seealso href="docs/formats/docker-positions.md"/>
internal sealed class OpenLogs
{
    public const string Prefix = "open/";

    private const string Version = "1";

    private readonly Dictionary<string, OpenLog> _logs = new(StringComparer.Ordinal);
    private readonly Lock _gate = new();
    private readonly IComponentHost _host;
    private readonly ISourcePositions _positions;
    private readonly string _lossReason;
    private readonly SourceGaps _gaps;

    /// <param name="lossReason">The reason under which the ledger counts lines that were removed before they were
    /// read.</param>
    public OpenLogs(IComponentHost host, ISourcePositions positions, string lossReason)
    {
        _host = host;
        _positions = positions;
        _lossReason = lossReason;
        _gaps = new SourceGaps(host.Id, positions, host.Time);
        foreach (var (source, end, context) in positions.List(host.Id))
        {
            if (source.Key.StartsWith(Prefix, StringComparison.Ordinal)
                && context.Split(' ', 3) is [Version, var opened, var name]
                && long.TryParse(opened, NumberStyles.None, CultureInfo.InvariantCulture, out var openedAt))
                _logs[source.Key[Prefix.Length..]] = new OpenLog(name, openedAt, end);
        }
    }

    private long Now => UnixNanoseconds.Of(_host.Time.GetUtcNow());

    public IReadOnlyList<Fault> FindNotes() => _gaps.FindFaults();

    public IReadOnlyList<(string Id, string Name)> List()
    {
        lock (_gate) return [.. _logs.Select(log => (log.Key, log.Value.Name))];
    }

    public bool Contains(string id)
    {
        lock (_gate) return _logs.ContainsKey(id);
    }

    public void Open(string id, string name)
    {
        lock (_gate)
            if (!_logs.ContainsKey(id)) Store(id, new OpenLog(name, Now, End: 0));
    }

    /// <summary>Records that the log has a line with this timestamp, so that a loss can be reported if the line is
    /// never read.</summary>
    public void NoteLine(string id, long timestamp)
    {
        lock (_gate)
        {
            if (_logs.TryGetValue(id, out var log) && timestamp > log.End && timestamp > FindCommitted(id))
                Store(id, log with { End = timestamp });
        }
    }

    /// <summary>Forgets a log that was read to its end or is no longer selected.</summary>
    public void Close(string id) => Remove(id);

    /// <summary>Closes the log of a removed container, and reports any lines that may be lost. Only the durable
    /// position counts, so a line that was read but never left a stage is a loss.</summary>
    /// <param name="isReadToEnd">No further lines are expected, as after a connection that ended normally.</param>
    public async Task CloseGoneAsync(string id, bool isReadToEnd, CancellationToken cancel)
    {
        if (!Contains(id)) return;
        var position = await _positions.ResumeAsync(new SourceKey(_host.Id, id), cancel);
        if (Remove(id) is not { } log) return;
        var last = position is null ? 0 : ContainerPlace.Of(position).Latest;
        var isHeldBack = position is not null && ContainerPlace.IsHeldBack(position);
        var gap = new LogGap(last, Now, GapCause.Removed);
        Report(log, gap with { HasKnownLine = log.End > last || isHeldBack, WasReadToEnd = isReadToEnd });
    }

    /// <summary>Reports a time range of an open log in which lines may be missing.</summary>
    public void ReportGap(string id, LogGap gap)
    {
        if (Find(id) is { } log) Report(log, gap with { HasKnownLine = log.End > gap.From && log.End < gap.To });
    }

    private OpenLog? Find(string id)
    {
        lock (_gate) return _logs.GetValueOrDefault(id);
    }

    private void Report(OpenLog log, LogGap gap)
    {
        var from = UnixNanoseconds.ToTime(gap.From > 0 ? gap.From : Math.Min(log.OpenedAt, gap.To));
        var to = UnixNanoseconds.ToTime(Math.Max(gap.From, gap.To));
        var verdict = GapRules.Decide(gap);
        if (verdict == GapVerdict.Note) _gaps.Add(log.Name, from, to);
        if (verdict != GapVerdict.Loss) return;

        var isDamage = gap.Cause == GapCause.Damaged;
        var message = isDamage ? "skipped a damaged part of a container's log"
            : "lines of a container were removed before they were read";
        _host.Events.Log.Write(LogSeverity.Warn, _host.Id, message,
            new("container", log.Name), new("from", Format(from)), new("to", Format(to)));
        _host.Events.Ledger.Missed(_host.Id, isDamage ? Losses.ContainerLogDamaged : _lossReason, lines: 1);

        static string Format(DateTimeOffset time) => time.UtcDateTime.ToString("O", CultureInfo.InvariantCulture);
    }

    private long FindCommitted(string id) =>
        _positions.Find(new SourceKey(_host.Id, id)) is { } position ? ContainerPlace.Of(position).Latest : 0;

    private void Store(string id, OpenLog log)
    {
        _logs[id] = log;
        var context = string.Create(CultureInfo.InvariantCulture, $"{Version} {log.OpenedAt} {log.Name}");
        _positions.Begin(new SourcePosition(new SourceKey(_host.Id, Prefix + id), log.End, context)).Release();
    }

    private OpenLog? Remove(string id)
    {
        lock (_gate)
        {
            if (!_logs.Remove(id, out var log)) return null;
            _positions.Forget(new SourceKey(_host.Id, Prefix + id));
            return log;
        }
    }

    /// <param name="End">The timestamp of the latest line that a check found in the log while it was still unread, or 0
    /// if there is none.</param>
    private sealed record OpenLog(string Name, long OpenedAt, long End);
}
