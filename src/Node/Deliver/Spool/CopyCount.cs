using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Spool;

/// <summary>The sum of the copies that lanes need of one fragment, or a change of that sum.</summary>
internal readonly record struct CopyCount(long Lanes, long Entries, long LineBytes)
{
    public static CopyCount operator +(CopyCount sum, EntrySlice copy) =>
        copy.IsEmpty ? sum : new(sum.Lanes + 1, sum.Entries + copy.Entries, sum.LineBytes + copy.LineBytes);

    public static CopyCount operator -(CopyCount sum, EntrySlice copy) =>
        copy.IsEmpty ? sum : new(sum.Lanes - 1, sum.Entries - copy.Entries, sum.LineBytes - copy.LineBytes);

    public static CopyCount operator +(CopyCount sum, CopyCount added) =>
        new(sum.Lanes + added.Lanes, sum.Entries + added.Entries, sum.LineBytes + added.LineBytes);

    /// <summary>Sums the copies of a new fragment.</summary>
    public static CopyCount Create(Fragment fragment)
    {
        var sum = default(CopyCount);
        foreach (var endpoint in fragment.Endpoints) sum += fragment.GetSlice(endpoint);
        return sum;
    }
}
