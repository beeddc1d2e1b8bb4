using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>The writer's side of <c>weir cluster rotate</c>.</summary>
/// <seealso href="docs/decisions/0071-key-rotation.md"/>
internal sealed class KeyRotation(
    WriterKeys keys, WriterCluster cluster, KnownWriters writers, HostInventory hosts, ActionHistory history,
    DecisionSync sync, TimeProvider time)
{
    private const int ListedMax = 100;
    private const string Unreachable = "unreachable";
    private const string Concurrent = "another rotation has changed the key meanwhile; run the command again";

    private static readonly TimeSpan SpreadWithin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromMilliseconds(200);

    private List<KnownWriter> Writers => [writers.Self, .. sync.OtherWriters];

    public async Task<RotationAnswer> RunAsync(RotationOrder order, CancellationToken cancel)
    {
        await sync.Ready.WaitAsync(cancel);
        try
        {
            if (order.Finishes) return await FinishAsync(order.IsForced, cancel);
            if (keys.Authority.IsRotating)
                return Reject("a key rotation is in progress; complete it with `weir cluster rotate --finish`");
            return order.Writers.Count > 0 ? await StartAsync([.. order.Writers.Union([writers.Self.Id])], cancel)
                : new RotationAnswer { Nodes = { await DescribeAsync(Writers, cancel) } };
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return Reject($"the writer cannot store the key, so nothing has changed: {failure.Message}");
        }
    }

    private async Task<RotationAnswer> StartAsync(string[] ids, CancellationToken cancel)
    {
        var (authority, known) = (keys.Authority, Writers);
        if (ids.Except(known.Select(one => one.Id)).FirstOrDefault() is { } unknown)
            return Reject($"no writer has the id {unknown}; `weir cluster rotate` without options lists them");
        var confirmed = known.FindAll(one => ids.Contains(one.Id));
        if (await FindBehindAsync(confirmed, cancel) is [_, ..] unfit)
        {
            return Reject(
                "these writers cannot receive a new key; start or upgrade them, or if one is gone for good, run "
                + "`weir cluster forget ID`", unfit);
        }

        if (!await keys.TryAdoptAsync(authority.StartRotation(ids, time.GetUtcNow()))) return Reject(Concurrent);
        history.Add("", "rotate", $"key/{keys.Authority.Trust.Fingerprint}");
        var behind = await SpreadAsync(confirmed, cancel);
        foreach (var writer in known.Except(confirmed)) writers.Forget(writer);
        return await ConcludeAsync(behind);
    }

    private async Task<RotationAnswer> FinishAsync(bool isForced, CancellationToken cancel)
    {
        var authority = keys.Authority;
        if (!authority.IsRotating) return Reject("no key rotation is in progress; `weir cluster rotate` starts one");
        var writersBehind = await FindBehindAsync(Writers, cancel);
        List<RotationNode> behind =
        [
            .. writersBehind,
            .. hosts.FindWithoutKey(authority.Trust.Fingerprint, authority.RotatedAt).Select(host =>
                new RotationNode { Id = host.Id, Name = host.Name, Problem = HostInventory.GetName(host.Status) }),
        ];
        if (behind.Count > 0 && !isForced)
        {
            return Reject(
                "these nodes have not confirmed the new key; start them, upgrade those that stay listed while alive, "
                + "and run `weir cluster forget ID` for those that are gone for good; --force finishes without them",
                behind);
        }

        if (!await keys.TryAdoptAsync(authority.FinishRotation())) return Reject(Concurrent);
        history.Add("", isForced ? "force-finish-rotation" : "finish-rotation", $"key/{authority.Trust.Fingerprint}");
        behind.InsertRange(
            0, await SpreadAsync([.. Writers.ExceptBy(writersBehind.Select(one => one.Id), one => one.Id)], cancel));
        return await ConcludeAsync(behind);
    }

    /// <summary>Sends this writer's <see cref="Introduction"/> to the other writers repeatedly, until they have the new
    /// key or <see cref="SpreadWithin"/> has passed. A writer that sees a newer key version in an introduction fetches
    /// the key.</summary>
    /// <returns>The writers that did not get the key in time.</returns>
    private async Task<List<RotationNode>> SpreadAsync(List<KnownWriter> to, CancellationToken cancel)
    {
        for (var began = time.GetTimestamp(); ; await Task.Delay(AskAgainAfter, time, cancel))
        {
            var behind = await FindBehindAsync(to, cancel);
            if (behind.Count == 0 || time.GetElapsedTime(began) >= SpreadWithin) return behind;
        }
    }

    private async Task<RotationAnswer> ConcludeAsync(List<RotationNode> behind)
    {
        await cluster.FlushAsync();
        return List(behind);
    }

    private async Task<List<RotationNode>> FindBehindAsync(List<KnownWriter> among, CancellationToken cancel) =>
        [.. (await DescribeAsync(among, cancel)).Where(node => node.Problem.Length > 0)];

    private Task<RotationNode[]> DescribeAsync(List<KnownWriter> among, CancellationToken cancel) =>
        Task.WhenAll(among.Select(async writer => new RotationNode
        {
            Id = writer.Id, Name = writer.Name, Address = writer.Address, IsWriter = true,
            Problem = writer.Id == writers.Self.Id ? "" : await FindProblemAsync(writer, cancel),
        }));

    private async Task<string> FindProblemAsync(KnownWriter writer, CancellationToken cancel)
    {
        if (writer.Address.Length == 0) return Unreachable;
        var other = await cluster.Introductions.IntroduceAsync(writer.Address, cancel);
        if (other is null || other.Id != writer.Id)
            return Unreachable;
        return Equals(other.Key, cluster.Self.Key) ? "" : "different key";
    }

    private static RotationAnswer Reject(string problem, List<RotationNode>? nodes = null) =>
        new(List(nodes ?? [])) { Problem = problem };

    private static RotationAnswer List(List<RotationNode> nodes) =>
        new() { Nodes = { nodes.Take(ListedMax) }, Omitted = Math.Max(nodes.Count - ListedMax, 0) };
}
