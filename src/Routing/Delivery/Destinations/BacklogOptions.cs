using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>What happens when the backlog of an endpoint is at its limit.</summary>
public enum BacklogOverflow : byte
{
    /// <summary>The sources that feed the endpoint stop reading.</summary>
    Block,

    /// <summary>The oldest data of the endpoint's largest lane is dropped, and counted in the ledger.</summary>
    DropOldest,
}

/// <summary><c>backlog</c> limits the data buffered for the endpoint in the spool of each node.</summary>
public sealed record BacklogOptions
{
    /// <summary>Maximum backlog of all tenants together, compressed. 0: as much as the spool allows.</summary>
    [Argument("max_bytes")]
    public ByteSize MaxBytes { get; init; }

    /// <summary>What happens at <c>max_bytes</c>, or when the spool is full.</summary>
    [Argument("when_full")]
    public BacklogOverflow WhenFull { get; init; }

    internal BacklogLimit ToLimit() => new(MaxBytes.Bytes, WhenFull == BacklogOverflow.DropOldest);
}
