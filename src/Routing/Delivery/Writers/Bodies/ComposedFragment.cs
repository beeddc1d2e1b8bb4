using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Writers.Bodies;

/// <summary>Consecutive entries that came from one fragment of the queue.</summary>
internal sealed record EntryOrigin(Fragment Fragment, int Entries);

/// <summary>Entries of other fragments, encoded again for one request. It is never stored.</summary>
/// <param name="origins">In the order of its entries. Dead letters and the ledger need their accounts.</param>
internal sealed class ComposedFragment(FragmentFacts facts, ReadOnlyMemory<byte> body, List<EntryOrigin> origins)
    : Fragment(origins[0].Fragment.Key, [], facts, body)
{
    private List<EntryOrigin> Origins => origins;

    public static List<EntryOrigin> ListOrigins(Fragment fragment) =>
        fragment is ComposedFragment composed ? composed.Origins : [new(fragment, fragment.Facts.Entries)];
}

/// <summary>Tells the origin of each entry of a fragment, in order.</summary>
internal struct OriginReader(Fragment fragment)
{
    private readonly List<EntryOrigin> _origins = ComposedFragment.ListOrigins(fragment);
    private int _index;
    private int _read;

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
