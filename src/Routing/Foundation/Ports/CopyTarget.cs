namespace Weir.Routing.Foundation.Ports;

/// <summary>An endpoint that receives the backlog of another lane.</summary>
internal sealed record CopyTarget(string Endpoint)
{
    /// <summary>Earlier names of the endpoint. A fragment that the endpoint has acknowledged, under its current name or
    /// one of these, is not copied to its lane.</summary>
    public IReadOnlyList<string> FormerNames { get; init; } = [];

    /// <summary>The endpoint has no entry for the tenant: see <see cref="Fragment.UnlistedAt"/>.</summary>
    public bool IsUnlisted { get; init; }

    /// <summary>The endpoint skips the tenant, so its lane gets nothing for now.</summary>
    public bool IsSkipped { get; init; }
}

/// <summary>Fragments that were stored while the endpoint of a lane had no entry for its tenant.</summary>
/// <param name="HasHeld">Some of these fragments are held in the lane.</param>
/// <param name="HasSkipped">Some of these fragments were skipped, and are not in the lane.</param>
internal readonly record struct UnlistedCopies(LaneKey Lane, bool HasHeld, bool HasSkipped);
