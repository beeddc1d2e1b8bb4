using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Bodies;

/// <summary>Consecutive entries of one fragment of the queue.</summary>
/// <param name="First">The index of the first entry in that fragment.</param>
internal sealed record EntryOrigin(Fragment Fragment, int First, int Entries)
{
    /// <summary>Appends entries, and extends the last origin if they follow it directly.</summary>
    public static void Append(List<EntryOrigin> origins, Fragment fragment, int first, int entries)
    {
        var last = origins.Count > 0 ? origins[^1] : null;
        if (last?.Fragment == fragment && last.First + last.Entries == first)
            origins[^1] = last with { Entries = last.Entries + entries };
        else origins.Add(new EntryOrigin(fragment, first, entries));
    }
}

/// <summary>Entries of other fragments, encoded again for one request. It is never stored.</summary>
/// <param name="origins">Where the entries came from, in their order. The ledger and the progress of a push refer to
/// these origins.</param>
internal sealed class ComposedFragment(FragmentFacts facts, ReadOnlyMemory<byte> body, List<EntryOrigin> origins)
    : Fragment(origins[0].Fragment.Key, [], facts, body)
{
    private List<EntryOrigin> Origins => origins;

    public static List<EntryOrigin> ListOrigins(Fragment fragment) =>
        fragment is ComposedFragment composed ? composed.Origins : [new(fragment, 0, fragment.Facts.Entries)];
}

/// <summary>Returns the origin of each entry of a fragment, in order.</summary>
internal struct OriginReader(Fragment fragment)
{
    private readonly List<EntryOrigin> _origins = ComposedFragment.ListOrigins(fragment);
    private int _index;
    private int _read;

    /// <summary>The index, in its origin, of the entry that was read last.</summary>
    public readonly int Place => _origins[_index].First + _read - 1;

    public Fragment ReadNext()
    {
        // The last origin takes all further entries, because a host may have declared too few.
        if (_read == _origins[_index].Entries && _index + 1 < _origins.Count)
        {
            _index++;
            _read = 0;
        }

        _read++;
        return _origins[_index].Fragment;
    }
}
