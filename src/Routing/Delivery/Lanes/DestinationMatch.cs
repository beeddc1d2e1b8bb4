namespace Weir.Routing.Delivery.Lanes;

/// <summary>Finds the destination in the writers' configuration that corresponds to a destination of a host. A module
/// or <c>remotecfg</c> adds a prefix to the ids of its components, so ids are compared by component and label, such as
/// <c>loki.write.default</c>.</summary>
internal static class DestinationMatch
{
    /// <returns>The candidate with the same id. Otherwise the top-level or only candidate with the same component and
    /// label. Null if there is no such candidate.</returns>
    public static string? Find(string destination, IEnumerable<string> candidates)
    {
        var local = GetLocalId(destination);
        var alike = candidates.Where(one => GetLocalId(one) == local).Distinct().ToList();
        if (alike.Contains(destination)) return destination;
        return alike.Contains(local) ? local : alike is [var only] ? only : null;
    }

    private static string GetLocalId(string id) => id[(id.LastIndexOf('/') + 1)..];
}
