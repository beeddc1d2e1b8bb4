using System.Net;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Collect.Kubernetes.Api;

/// <summary>Follows one Kubernetes resource: lists its objects, then watches for changes. A subclass stores the
/// objects.</summary>
/// <remarks>A watch that ends or breaks resumes from its last resource version. After a server error or a timeout, the
/// objects are listed again.</remarks>
/// <param name="path">For example <c>api/v1/pods</c>.</param>
/// <param name="query">The selectors, each starting with an ampersand, or "" for none.</param>
internal abstract class ListWatch<T>(KubernetesApi api, string path, string query, TimeProvider time)
{
    private static readonly Backoff Retries = new(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(30));

    // A watch lasts a random time between this and twice this, so that clients do not all reconnect at once.
    private static readonly TimeSpan WatchMin = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(5);

    // Cleared when a watch opens, not when a list succeeds, because a server can allow every list and reject every
    // watch.
    private bool _isFailing;
    private long _failedAt;

    public bool IsListed { get; private set; }

    public Fault? Fault { get; private set; }

    public TimeSpan FailingFor => Fault is null ? TimeSpan.Zero : time.GetElapsedTime(_failedAt);

    public async Task RunAsync(CancellationToken cancel)
    {
        var version = "";
        for (var failures = 0; ;)
        {
            long? openedAt = null;
            try
            {
                if (version.Length == 0) version = await RelistAsync(cancel);
                var longest = WatchMin * (1 + Random.Shared.NextDouble());
                await foreach (var change in api.WatchAsync<T>(path, query, version, longest, NoteOpened, cancel))
                {
                    failures = 0;
                    version = change.Version;
                    if (change.Kind != ChangeKind.None) Take(change);
                }

                // Avoids a busy loop if the server ends every watch immediately.
                await Task.Delay(Retries.Min, time, cancel);
            }
            catch (KubernetesException old) when (old.Status == HttpStatusCode.Gone)
            {
                version = "";
                await Task.Delay(Retries.Delay(++failures), time, cancel);
            }
            catch (KubernetesException fault)
            {
                if (fault.NeedsList) version = "";
                // Load balancers routinely cut long connections. So if a watch that can resume was open for longer than
                // SettleTime, report a fault only when the next attempt fails too.
                if (!fault.NeedsList && openedAt is { } at && time.GetElapsedTime(at) > SettleTime) failures = 0;
                else Say(fault.ToFault(api.Host));
                await Task.Delay(Retries.Delay(++failures, Random.Shared), time, cancel);
            }

            void NoteOpened()
            {
                openedAt = time.GetTimestamp();
                Say(null);
            }
        }
    }

    /// <summary>Replaces all objects with those of <see cref="ListPagesAsync"/>, and returns its result.</summary>
    protected abstract Task<string> ListAsync(CancellationToken cancel);

    protected abstract void Take(in ObjectChange<T> change);

    /// <summary>Called when a list has completed, or <see cref="Fault"/> has changed.</summary>
    protected abstract void NoteStateChanged();

    protected Task<string> ListPagesAsync(int pageObjects, Action<T> keep, CancellationToken cancel) =>
        api.ListAsync(path, query, keep, pageObjects, cancel);

    private async Task<string> RelistAsync(CancellationToken cancel)
    {
        var version = await ListAsync(cancel);
        IsListed = true;
        Fault = null;
        NoteStateChanged();
        return version;
    }

    private void Say(Fault? fault)
    {
        if (!_isFailing) _failedAt = time.GetTimestamp();
        _isFailing = fault is not null;
        if (fault == Fault) return;
        Fault = fault;
        NoteStateChanged();
    }
}
