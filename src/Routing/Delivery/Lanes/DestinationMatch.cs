namespace Weir.Routing.Delivery.Lanes;

/// <summary>Matches the destination of a host with one of the writers. A module or <c>remotecfg</c> prefixes the ids of
/// its components, so component and label decide.</summary>
internal static class DestinationMatch
{
    /// <returns>The same id; else the top-level one, or the only one, with the same component and label; else
    /// null.</returns>
    public static string? Find(string destination, IEnumerable<string> candidates)
    {
        var local = GetLocalId(destination);
        var alike = candidates.Where(one => GetLocalId(one) == local).Distinct().ToList();
        if (alike.Contains(destination)) return destination;
        return alike.Contains(local) ? local : alike is [var only] ? only : null;
    }

    private static string GetLocalId(string id) => id[(id.LastIndexOf('/') + 1)..];
}
