using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster;

namespace Weir.Node.Alerting.State;

/// <summary>Copies the evaluator's state to the other writers, so that any of them can take over and answer requests.
/// Silences travel in both directions.</summary>
internal sealed class Replication(AlertState state, Participation cluster, TimeProvider time)
{
    private const int PartBytes = 1 << 20;

    /// <summary>Repairs a copy that was lost with a link while nothing else changes.</summary>
    private const long RepeatMs = 60_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, List<byte>> _incoming = [];
    private HashSet<(string Id, DateTimeOffset StartedAt)> _peers = [];
    private long _sentAt;

    public void Receive(string writer, SnapshotPart part)
    {
        List<byte>? bytes;
        lock (_gate)
        {
            if (part.Offset == 0) _incoming[writer] = [];
            if (!_incoming.TryGetValue(writer, out bytes) || bytes.Count != part.Offset) return;
            bytes.AddRange(part.Content.Span);
            if (bytes.Count < part.Total) return;
            _incoming.Remove(writer);
        }

        state.Merge(AlertSnapshot.Parser.ParseFrom(bytes.ToArray()), part.IsFromEvaluator, part.ClockMs);
    }

    /// <param name="saved">The snapshot, if it has just changed.</param>
    public async Task SendAsync(byte[]? saved, bool isEvaluator)
    {
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        var before = _peers;
        _peers = [.. cluster.Members.Writers.Where(id => id != cluster.Self.Id).Select(cluster.Members.Find)
            .Where(peer => peer?.State.Alerting is not null).Select(peer => (peer!.Id, peer.StartedAt))];
        var isDue = state.TakeSilenceNews() || (isEvaluator && saved is not null)
            || Math.Abs(now - _sentAt) >= RepeatMs;
        if (_peers.Count == 0 || (!isDue && _peers.IsSubsetOf(before))) return;

        _sentAt = now;
        saved = isEvaluator && saved is not null ? saved : state.Serialize();
        for (var offset = 0; offset < saved.Length; offset += PartBytes)
        {
            var part = new SnapshotPart
            {
                Offset = offset, Total = saved.Length, IsFromEvaluator = isEvaluator, ClockMs = now,
                Content = ByteString.CopyFrom(saved, offset, Math.Min(PartBytes, saved.Length - offset)),
            };
            var message = new NodeMessage { AlertControl = new AlertControl { Snapshot = part }.ToByteString() };
            foreach (var peer in _peers.ToList())
                if (!await cluster.SendAsync(peer.Id, message)) _peers.Remove(peer);
        }
    }
}
