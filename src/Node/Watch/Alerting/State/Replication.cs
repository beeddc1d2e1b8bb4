using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster;

namespace Weir.Node.Watch.Alerting.State;

/// <summary>Copies the evaluator's state to the other writers, so that any of them can take over and answer requests.
/// Silences, and alerts that the evaluator lacks, travel in the other direction.</summary>
internal sealed class Replication(AlertState state, Participation cluster, TimeProvider time)
{
    private const int PartBytes = 1 << 20;

    /// <summary>The state is resent this often, which repairs a replica whose update was lost with a link.</summary>
    private const long RepeatMs = 60_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, List<byte>> _incoming = [];

    /// <summary>The writers that have reported an older generation of the error kinds than this writer has.</summary>
    private HashSet<string> _behind = [];

    private HashSet<(string Id, DateTimeOffset StartedAt)> _peers = [];
    private long _sentAt, _sentGeneration;

    public void Receive(string writer, AlertControl control)
    {
        if ((control.Snapshot ?? control.Kinds) is not { } part) return;
        var isBehind = part.HasKindsGeneration && part.KindsGeneration < state.KindsGeneration;
        List<byte>? bytes;
        lock (_gate)
        {
            if (isBehind) _behind.Add(writer);
            if (part.Offset == 0) _incoming[writer] = [];
            if (!_incoming.TryGetValue(writer, out bytes) || bytes.Count != part.Offset) return;
            bytes.AddRange(part.Content.Span);
            if (bytes.Count < part.Total) return;
            _incoming.Remove(writer);
        }

        if (control.Kinds is not null) state.MergeKinds(StoredKinds.Parser.ParseFrom(bytes.ToArray()), isSaved: false);
        else state.Merge(AlertSnapshot.Parser.ParseFrom(bytes.ToArray()), part.IsFromEvaluator, part.ClockMs);
    }

    /// <param name="saved">The snapshot, if it has just changed.</param>
    public async Task SendAsync(byte[]? saved, bool isEvaluator)
    {
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        var before = _peers;
        _peers = [.. cluster.Members.Writers.Where(id => id != cluster.Self.Id).Select(cluster.Members.Find)
            .Where(peer => peer?.State.Alerting is not null).Select(peer => (peer!.Id, peer.StartedAt))];
        var isDue = state.TakeNews() || (isEvaluator && saved is not null)
            || Math.Abs(now - _sentAt) >= RepeatMs || !_peers.IsSubsetOf(before);
        var header = new SnapshotPart
        {
            IsFromEvaluator = isEvaluator, ClockMs = now, KindsGeneration = state.KindsGeneration,
        };

        // The known kinds of errors are large and change rarely. Send them only when they have changed on the
        // evaluator, and to writers that are new, have restarted or have reported an older generation.
        HashSet<string> behind;
        lock (_gate) (behind, _behind) = (_behind, []);
        var isChanged = isEvaluator && header.KindsGeneration != _sentGeneration;
        _sentGeneration = header.KindsGeneration;
        var lacking = _peers.Where(peer => isChanged || behind.Contains(peer.Id) || !before.Contains(peer)).ToList();
        if (header.KindsGeneration > 0 && lacking.Count > 0)
            await SendPartsAsync(lacking, state.SerializeKinds(), header, part => new() { Kinds = part });
        if (_peers.Count == 0 || !isDue) return;

        _sentAt = now;
        saved = isEvaluator && saved is not null ? saved : state.Serialize();
        await SendPartsAsync([.. _peers], saved, header, part => new() { Snapshot = part });
    }

    /// <summary>Sends the content in parts. An unreachable writer is removed from the peers, so that it counts as new
    /// in the next round and gets the full state.</summary>
    private async Task SendPartsAsync(
        List<(string Id, DateTimeOffset StartedAt)> peers, byte[] content, SnapshotPart header,
        Func<SnapshotPart, AlertControl> wrap)
    {
        for (var offset = 0; offset < content.Length; offset += PartBytes)
        {
            var part = new SnapshotPart(header)
            {
                Offset = offset, Total = content.Length,
                Content = ByteString.CopyFrom(content, offset, Math.Min(PartBytes, content.Length - offset)),
            };
            var message = new NodeMessage { AlertControl = wrap(part).ToByteString() };
            foreach (var peer in peers)
                if (_peers.Contains(peer) && !await cluster.SendAsync(peer.Id, message)) _peers.Remove(peer);
        }
    }
}
