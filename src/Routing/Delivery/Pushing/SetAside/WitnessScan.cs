using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.SetAside;

/// <summary>Searches the backlog behind a push that keeps getting a 500 for entries of other streams ("witnesses").
/// Sending one tests whether the endpoint accepts anything: see <see cref="ILaneQueue.FindWitnessAsync"/>.</summary>
/// <param name="seen">The streams of the stuck push, and those that are set aside.</param>
/// <param name="afterId">The id of the last fragment of the stuck push.</param>
internal sealed class WitnessScan(LaneKey lane, SetAsideLanes aside, HashSet<string> seen, long afterId)
{
    /// <summary>The most test entries that are collected. Several are tried in turn, because the stream of a test entry
    /// may fail too.</summary>
    private const int WitnessesMax = 16;

    /// <summary>The most uncompressed bytes that one call decodes. The next call continues after them.</summary>
    private const int ScanBytesMax = 8 << 20;

    private readonly List<Fragment> _witnesses = [];
    private int _turn;

    public async ValueTask<Fragment?> FindNextAsync(CancellationToken cancel)
    {
        for (var (bytes, known) = (0L, _witnesses.Count); bytes < ScanBytesMax && known < WitnessesMax;)
        {
            IReadOnlyList<Fragment> read;
            try
            {
                read = await aside.ReadAsync(lane, afterId, cancel);
            }
            catch (IOException)
            {
                break; // the lane reports a failing disk when it gets to these fragments
            }

            foreach (var fragment in read)
            {
                (afterId, bytes) = (fragment.Id, bytes + fragment.Facts.UncompressedLength);
                Add(fragment);
                fragment.Release();
            }

            if (read.Count == 0 || _witnesses.Count > known) break;
        }

        return _witnesses.Count == 0 ? null : _witnesses[_turn++ % _witnesses.Count];
    }

    private void Add(Fragment fragment)
    {
        if (_witnesses.Count == WitnessesMax || aside.Decode(lane, [fragment]) is not { } entries) return;
        foreach (var stream in entries.ByStream(entries.All))
        {
            if (_witnesses.Count == WitnessesMax || !seen.Add(entries[stream[0]].Stream)) continue;
            var oldest = entries.Slice([stream[0]]);
            if (oldest.Bytes <= SetAsideLimits.WitnessBytesMax)
                _witnesses.Add(new Fragment(fragment.Key, [], oldest.Facts, oldest.Pieces[0]));
        }
    }
}
