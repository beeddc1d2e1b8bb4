using Grpc.Core;
using Weir.Node.Fleet.Cluster.Hosts;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Rollouts;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Copies revisions between writers, so that each writer has all revisions that the rollout history refers
/// to.</summary>
internal sealed class RevisionSync(
    RevisionStore store, RolloutLog log, JournalHealth journal, KnownWriters writers, WriterCalls calls,
    TimeProvider time)
{
    /// <summary>After this many attempts, a writer becomes ready without the missing revisions, which may be
    /// lost.</summary>
    private const int StartAttemptsMax = 4;

    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(5);
    private static readonly Backoff Pause = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(5));

    private readonly Signal _changed = new();
    private volatile bool _isReady;
    private volatile IReadOnlyList<string> _missing = [];

    public bool IsReady => _isReady;

    /// <summary>The revisions that no other writer could provide.</summary>
    public IReadOnlyList<string> Missing => _missing;

    private IEnumerable<KnownWriter> Others =>
        writers.All.Where(one => !one.IsForgotten && one.Id != writers.Self.Id);

    private DateTime Deadline => (time.GetUtcNow() + AnswerWithin).UtcDateTime;

    public void Wake() => _changed.Set();

    /// <summary>Stores a new revision on every reachable writer.</summary>
    /// <returns>The names of the writers that will have to fetch it later.</returns>
    /// <exception cref="InvalidDataException">This writer cannot store it.</exception>
    public async Task<IEnumerable<string>> DistributeAsync(Revision revision)
    {
        if (await store.AddAsync(revision) is { } error)
            throw new InvalidDataException($"the writer {writers.Self.Name} cannot store the revision: {error}");
        Wake();
        var files = new RevisionFiles { Files = { revision.Files } };
        return (await Task.WhenAll(Others.Select(async Task<string?> (writer) =>
        {
            try
            {
                await CreateClient(writer.Address).StoreAsync(files, deadline: Deadline);
                return null;
            }
            catch (RpcException)
            {
                return writer.Name;
            }
        }))).OfType<string>();
    }

    /// <summary>Fetches missing revisions whenever the history changes.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        for (var failures = 0; ;)
        {
            var isWhole = journal.HasRecovered; // prune only if the whole rollout history is loaded
            var used = log.RevisionIds;
            var missing = used.FindAll(id => store.Find(id) is null);
            foreach (var writer in Others.OrderByDescending(one => writers.IsRunning(one.Id)))
                await FetchAsync(writer.Address, missing, cancel);
            (_missing, failures) = (missing, missing.Count == 0 ? 0 : failures + 1);
            _isReady |= failures is 0 or >= StartAttemptsMax;
            if (isWhole) store.Prune(used);
            await _changed.WaitAsync(failures == 0 ? Timeout.InfiniteTimeSpan : Pause.Delay(failures), time, cancel);
        }
    }

    public Revisions.RevisionsClient CreateClient(string address) => new(calls.ChannelTo(address).Grpc);

    /// <summary>Fetches revisions from one writer, and removes those that it has stored from
    /// <paramref name="missing"/>.</summary>
    private async Task FetchAsync(string address, List<string> missing, CancellationToken cancel)
    {
        foreach (var id in missing.ToList())
        {
            try
            {
                var revision = new Revision((await CreateClient(address).FetchAsync(
                    new RevisionName { Id = id }, deadline: Deadline, cancellationToken: cancel)).Files);
                if (revision.Id == id && await store.AddAsync(revision) is null) missing.Remove(id);
            }
            catch (RpcException failure)
            {
                if (failure.StatusCode != StatusCode.NotFound) return;
            }
        }
    }
}
