using System.Globalization;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Fleet.Cluster;

/// <summary>Counts crashes and kills across restarts. A file exists while the node runs, so finding it at a start means
/// that the last exit was unclean. It lists the times of such starts.</summary>
/// <seealso href="docs/formats/spool.md"/>
internal sealed class UncleanExits
{
    private const string FileName = "running";
    private const int LoopExitsMin = 3, ExitsMax = 1000;

    private static readonly TimeSpan Window = TimeSpan.FromMinutes(10);

    private readonly string _path;
    private readonly IProcessLog _log;
    private readonly TimeProvider _time;
    private readonly long _startedAt;
    private readonly bool _isLoop;

    // The times of starts after an unclean exit, ending with this start. Consecutive times are at most one window
    // apart.
    private List<DateTimeOffset> _exits = [];

    /// <summary>Records this start. The caller holds the lock of the spool's folder.</summary>
    public UncleanExits(string folder, IProcessLog log, TimeProvider time)
    {
        (_path, _log, _time, _startedAt) = (Path.Combine(folder, FileName), log, time, time.GetTimestamp());
        TryAccess(RecordStart);
        _isLoop = _exits.Skip(LoopExitsMin - 1).Where((exit, first) => exit - _exits[first] <= Window).Any();
    }

    /// <summary>The number of unclean exits in the last ten minutes.</summary>
    public int Count => _exits.Count(exit => _exits[^1] - exit + Uptime < Window);

    public IEnumerable<ComponentState> Shown => _isLoop && Uptime < Window
        ? [ComponentState.Create("process", NodeFaults.CrashLoop.Create().With("exits", _exits.Count), _exits[0])] : [];

    private TimeSpan Uptime => _time.GetElapsedTime(_startedAt);

    /// <summary>Runs the node. A stop on request and a start that fails with an error message are normal exits. Any
    /// other exception ends the process, and counts.</summary>
    public async Task<T> WatchAsync<T>(Func<Task<T>> run)
    {
        var running = run();
        await ((Task)running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (running.Exception?.InnerException is null or IOException or UnauthorizedAccessException)
            TryAccess(() => File.Delete(_path));
        return await running;
    }

    private void RecordStart()
    {
        if (File.Exists(_path))
        {
            var now = _time.GetUtcNow();
            _exits = [.. File.ReadLines(_path).Select(ParseTime).OfType<DateTimeOffset>().TakeLast(ExitsMax - 1)];
            if (_exits is [.., var last] && (now - last).Duration() >= Window) _exits.Clear();
            _exits.Add(now);
            _log.Write(LogSeverity.Info, "node", "the previous process crashed or was killed",
                new LogField("unclean_restarts", Count));
        }

        WholeFile.Replace(
            _path, string.Concat(_exits.Select(exit => $"{exit:O}\n")), UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }

    private static DateTimeOffset? ParseTime(string line) =>
        DateTimeOffset.TryParse(line, CultureInfo.InvariantCulture, out var time) ? time : null;

    /// <summary>Logs a file error and continues. A full disk must not prevent a start, because delivery is what frees
    /// space.</summary>
    private void TryAccess(Action access)
    {
        try
        {
            access();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _log.Write(LogSeverity.Warn, "node", "cannot update the count of unclean restarts",
                new LogField("error", failure.Message));
        }
    }
}
