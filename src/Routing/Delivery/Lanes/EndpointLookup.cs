using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>The query client of an endpoint, and whether its queries are paused after a denial. All lanes of the
/// endpoint share one instance.</summary>
/// <param name="query">The query client. The creator of the settings disposes of it.</param>
/// <param name="sharesServer">Whether queries go to the server that receives the pushes. If a query cannot connect, a
/// push could not either.</param>
/// <param name="isInsisted">If true, a denied query does not turn lookups off.</param>
public sealed class EndpointLookup(ILogQuery query, bool sharesServer, bool isInsisted, TimeProvider time)
{
    /// <summary>How long queries pause after the endpoint has denied one. A denial may be temporary, as when a token is
    /// being replaced or a gateway restarts.</summary>
    public static readonly TimeSpan AskAgainAfter = TimeSpan.FromMinutes(5);

    /// <summary>The most pushes that are looked up at once. Each lookup holds its entries and the responses in
    /// memory.</summary>
    private const int LookupsMax = 2;

    /// <summary>The most uncompressed bytes of the pushes that are looked up at once.</summary>
    private const long PushBytesMax = 8 * 1024 * 1024;

    private const long Never = 0;

    private long _refusedAt = Never;

    public ILogQuery Query => query;

    public bool SharesServer => sharesServer;

    /// <summary>Limits the concurrent lookups of all lanes of this endpoint. Other endpoints have their own
    /// limit.</summary>
    internal ByteGate Gate { get; private init; } = new(PushBytesMax, LookupsMax);

    public bool IsOn => OffFor == TimeSpan.Zero;

    /// <summary>The remaining time for which queries are paused; zero if they are not paused.</summary>
    public TimeSpan OffFor
    {
        get
        {
            var refusedAt = Volatile.Read(ref _refusedAt);
            var left = refusedAt == Never ? TimeSpan.Zero : AskAgainAfter - time.GetElapsedTime(refusedAt);
            return left > TimeSpan.Zero ? left : TimeSpan.Zero;
        }
    }

    /// <summary>Creates a lookup that shares this one's limits, but is turned off and on independently.</summary>
    internal EndpointLookup Fork(ILogQuery client) => new(client, sharesServer, isInsisted, time) { Gate = Gate };

    /// <summary>Pauses queries for <see cref="AskAgainAfter"/>, after the endpoint has denied one.</summary>
    /// <returns>True if this call turned lookups off.</returns>
    public bool TurnOff()
    {
        if (isInsisted || !IsOn) return false;
        var now = time.GetTimestamp();
        Volatile.Write(ref _refusedAt, now == Never ? now + 1 : now);
        return true;
    }

    /// <summary>Resumes queries, after a reload or a successful query.</summary>
    public void TurnOn() => Volatile.Write(ref _refusedAt, Never);
}
