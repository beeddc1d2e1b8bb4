using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Pipeline.Components;

/// <summary>Polls the files that one component has loaded, and reloads them when they change. Without files, its loop
/// sleeps. Thread-safe.</summary>
/// <param name="report">Gets the faults of the files after each change.</param>
internal sealed class FileUpdates<T>(TimeProvider time, Action<IReadOnlyList<Fault>> report)
    where T : class
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Signal _replaced = new();
    private volatile WatchedFile<T>[] _files = [];

    /// <summary>Follows these files from now on, and no others.</summary>
    public void Follow(IEnumerable<WatchedFile<T>> files)
    {
        lock (_gate)
        {
            _files = [.. files];
            Report();
        }

        _replaced.Set();
    }

    public void Reload() => Check(file => file.Reload());

    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            while (_files.Length == 0) await _replaced.WaitAsync(cancel);
            await Task.Delay(PollEvery, time, cancel);
            Check(file => file.Poll());
        }
    }

    private void Check(Action<WatchedFile<T>> check)
    {
        lock (_gate)
        {
            foreach (var file in _files)
            {
                var before = (file.Value, file.Fault);
                check(file);
                if (before != (file.Value, file.Fault)) Report();
            }
        }
    }

    private void Report() => report([.. _files.Select(file => file.Fault).OfType<Fault>()]);
}
