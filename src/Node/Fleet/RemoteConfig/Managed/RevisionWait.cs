using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Fleet.RemoteConfig.Managed;

/// <summary>A managed host's wait for its revision at the start, during which its sources are held at the
/// <see cref="StartGate"/>. Thread-safe.</summary>
internal sealed class RevisionWait(IProcessLog log, TimeProvider time)
{
    /// <summary>A shorter wait is routine, and is not shown.</summary>
    private static readonly TimeSpan ShownAfter = TimeSpan.FromSeconds(10);

    private readonly TaskCompletionSource _named = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly DateTimeOffset _since = time.GetUtcNow();
    private volatile bool _isOver;

    /// <summary>Whether the host still waits for a writer to name its revision.</summary>
    public bool AwaitsWriter => !_isOver && !_named.Task.IsCompleted;

    public void NoteNamed() => _named.TrySetResult();

    /// <returns>The note for <c>weir status</c>; null if there is none.</returns>
    public Fault? FindNote()
    {
        if (_isOver || time.GetUtcNow() - _since < ShownAfter) return null;
        return RolloutFaults.Awaited.Create().With(AwaitsWriter ? "unnamed" : "named", true) with { Since = _since };
    }

    /// <summary>Waits until a writer has named the revision, all writers have refused the connection, or
    /// <see cref="StartGate.WaitMax"/> has passed.</summary>
    public async Task WaitForWriterAsync(ManagedNode node, CancellationToken stop)
    {
        if (!AwaitsWriter) return;
        Task first = Task.WhenAny(_named.Task, node.AllWritersRefused);
        await first.WaitAsync(StartGate.WaitMax, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.ThrowIfCancellationRequested();
        if (!AwaitsWriter) return;
        log.Write(LogSeverity.Warn, ManagedHost.Id,
            "no writer has named this host's revision: collecting with the configuration that the host has",
            new LogField("reason", node.AllWritersRefused.IsCompleted ? "all writers are down" : "timeout"));
    }

    /// <summary>Lets the sources send. Later calls do nothing.</summary>
    public async Task EndAsync(ManagedNode node, CancellationToken stop)
    {
        if (_isOver) return;
        await node.ReleaseSourcesAsync(stop);
        _isOver = true;
    }
}
