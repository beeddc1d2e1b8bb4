using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Tailing;
using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Cluster.Tailing;

/// <summary>A group of live-tail lines from one node.</summary>
/// <param name="Lost">The number of lines that this reader has missed since the previous piece.</param>
/// <param name="Refused">Why the node sends no lines; "" while it does.</param>
public sealed record TailPiece(string Node, IReadOnlyList<TailLine> Lines, long Lost, string Refused);

/// <summary>One live tail, on the node that serves the reader. It buffers the lines from all nodes, and counts those
/// that do not fit as lost.</summary>
/// <param name="linesPerSecond">The maximum rate that the reader wants from each node; 0 for no limit.</param>
public sealed class TailFeed(ulong id, string query, int linesPerSecond)
{
    private readonly Lock _gate = new();
    private readonly Queue<(TailPiece Piece, int Bytes)> _pieces = new();
    private readonly Dictionary<string, long> _lost = new(StringComparer.Ordinal);
    private readonly Signal _more = new();
    private int _bytes;

    public ulong Id => id;

    public string Query => query;

    public int LinesPerSecond => linesPerSecond;

    /// <summary>The tenants that the reader may see; null for all.</summary>
    internal IReadOnlySet<string>? Tenants { get; init; }

    /// <summary>The reader wants the whole entry of each matching line.</summary>
    internal bool ReadsEntries { get; init; }

    /// <summary>Buffers the lines that a node has sent. Never waits.</summary>
    /// <param name="bytes">The size of the message.</param>
    public void Offer(string node, TailLines lines, int bytes)
    {
        if (Tenants is { } tenants && !lines.IsLimitedToTenants)
        {
            // The node has not filtered by tenant, so do it here. Drop its count of lost lines, which would reveal
            // matches in other tenants.
            lines = new TailLines
            {
                Refused = lines.Refused, Lines = { lines.Lines.Where(line => tenants.Contains(line.Tenant)) },
            };
            if (lines is { Lines.Count: 0, Refused: "" }) return;
        }

        lock (_gate)
        {
            var lost = _lost.GetValueOrDefault(node) + Math.Max(lines.Lost, 0);
            if (_bytes + bytes > TailLimits.FeedBytesMax)
            {
                _lost[node] = lost + lines.Lines.Count;
                return;
            }

            _lost.Remove(node);
            _bytes += bytes;
            _pieces.Enqueue((new TailPiece(node, lines.Lines, lost, lines.Refused), bytes));
        }

        _more.Set();
    }

    /// <summary>Waits for the next piece.</summary>
    /// <returns>Null if no piece arrived in time.</returns>
    public async ValueTask<TailPiece?> TakeAsync(TimeSpan within, TimeProvider time, CancellationToken cancel)
    {
        while (true)
        {
            lock (_gate)
            {
                if (TryTake() is { } piece) return piece;
            }

            if (!await _more.WaitAsync(within, time, cancel)) return null;
        }
    }

    private TailPiece? TryTake()
    {
        if (_pieces.TryDequeue(out var next))
        {
            _bytes -= next.Bytes;
            return next.Piece;
        }

        foreach (var (node, lost) in _lost)
        {
            _lost.Remove(node);
            return new TailPiece(node, [], lost, "");
        }

        return null;
    }
}
