using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>How an endpoint is asked what it has stored. All lanes of the endpoint share it, and that it
/// refuses.</summary>
/// <param name="query">Owned by whoever made the settings.</param>
/// <param name="sharesServer">Queries go to the very server that takes the pushes: where no connection comes about, no
/// push could be sent either.</param>
/// <param name="isInsisted">A refusal does not turn it off.</param>
public sealed class EndpointLookup(ILogQuery query, bool sharesServer, bool isInsisted, TimeProvider time)
{
    /// <summary>How long an endpoint that let nobody read is not asked. A refusal may be a moment's: a token that is
    /// being replaced, a gateway that restarts.</summary>
    public static readonly TimeSpan AskAgainAfter = TimeSpan.FromMinutes(5);

    /// <summary>Pushes that are looked up at once: each holds its entries and the answers.</summary>
    private const int LookupsMax = 2;

    /// <summary>Uncompressed bytes of the pushes that are looked up at once.</summary>
    private const long PushBytesMax = 8 * 1024 * 1024;

    private const long Never = 0;

    private long _refusedAt = Never;

    public ILogQuery Query => query;

    public bool SharesServer => sharesServer;

    /// <summary>Bounds the lookups of all lanes of the endpoint; those of another one do not wait for it.</summary>
    internal ByteGate Gate { get; private init; } = new(PushBytesMax, LookupsMax);

    public bool IsOn => OffFor == TimeSpan.Zero;

    /// <summary>How long it will not be asked yet; zero while it is asked.</summary>
    public TimeSpan OffFor
    {
        get
        {
            var refusedAt = Volatile.Read(ref _refusedAt);
            var left = refusedAt == Never ? TimeSpan.Zero : AskAgainAfter - time.GetElapsedTime(refusedAt);
            return left > TimeSpan.Zero ? left : TimeSpan.Zero;
        }
    }

    /// <summary>Creates a lookup that shares this one's limits, and is turned off and on by itself.</summary>
    internal EndpointLookup Fork(ILogQuery client) => new(client, sharesServer, isInsisted, time) { Gate = Gate };

    /// <summary>The endpoint let nobody read: it is left alone for <see cref="AskAgainAfter"/>.</summary>
    /// <returns>Whether it was turned off by this.</returns>
    public bool TurnOff()
    {
        if (isInsisted || !IsOn) return false;
        var now = time.GetTimestamp();
        Volatile.Write(ref _refusedAt, now == Never ? now + 1 : now);
        return true;
    }

    /// <summary>It may be asked: a new configuration is in force, or it has answered.</summary>
    public void TurnOn() => Volatile.Write(ref _refusedAt, Never);
}
