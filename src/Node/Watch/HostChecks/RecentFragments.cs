using Weir.Node.Operate.Search;
using Weir.Protocol.Batches;
using Weir.Protocol.Collections;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Watch.HostChecks;

/// <summary>Keeps the last log fragments that the node has committed, for quoting. A container's last lines are often
/// delivered before its exit is reported, and a node need not have a store. Thread-safe.</summary>
internal sealed class RecentFragments
{
    /// <summary>The limit on compressed bytes: about 20,000 lines, which must cover the 2 s from an exit to its
    /// report.</summary>
    private const int BytesMax = 1 << 20;

    private const int FragmentsMax = 256;

    private readonly Lock _gate = new();
    private readonly Queue<Piece> _pieces = new();
    private int _bytes;

    // Enabled from the start, because sources read the history of containers before the first host check.
    private bool _isEnabled = true;

    /// <summary>Turns buffering on or off. A node needs the buffer only if it watches a platform, such as Docker or
    /// systemd, or runs in a pod.</summary>
    public void SetEnabled(bool isEnabled)
    {
        lock (_gate)
        {
            _isEnabled = isEnabled;
            while (!isEnabled && _pieces.Count > 0) RemoveOldest();
        }
    }

    /// <summary>Buffers a fragment. It runs on the committer's loop, so it only copies the bytes.</summary>
    public void Add(Fragment fragment)
    {
        lock (_gate)
        {
            if (!_isEnabled || fragment.Body.Length > BytesMax || !LogFragments.HasLines(fragment.Key.Destination))
                return;
            var rented = BufferPool.Rent(fragment.Body.Length);
            fragment.Body.CopyTo(rented);
            _pieces.Enqueue(new Piece(fragment.Key.Destination, fragment.Facts, rented, fragment.Body.Length));
            _bytes += rented.Length;
            while (_bytes > BytesMax || _pieces.Count > FragmentsMax) RemoveOldest();
        }
    }

    /// <param name="from">Nanoseconds since the epoch. Older fragments are skipped.</param>
    /// <returns>Snappy blocks of pushes, oldest first within each destination.</returns>
    public List<byte[]> ListPushes(long from, LabelSets labelSets)
    {
        List<Piece> copies;
        lock (_gate)
        {
            copies = [.. _pieces.Where(piece => piece.Facts.TimestampMax >= from)
                .Select(piece => piece with { Body = piece.Body[..piece.Length] })];
        }

        return [.. copies.OrderBy(piece => piece.Destination, StringComparer.Ordinal).Select(piece =>
            LogFragments.ToPush(piece.Destination, piece.Body, piece.Facts.TimestampMax, labelSets).ToArray())];
    }

    private void RemoveOldest()
    {
        var body = _pieces.Dequeue().Body;
        _bytes -= body.Length;
        BufferPool.Return(body);
    }

    private sealed record Piece(string Destination, FragmentFacts Facts, byte[] Body, int Length);
}
