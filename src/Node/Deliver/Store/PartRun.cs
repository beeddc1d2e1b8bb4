using System.Runtime.InteropServices;
using Weir.Node.Deliver.Store.Parts;
using Weir.Protocol.Checksums;

namespace Weir.Node.Deliver.Store;

/// <summary>Consecutive parts of a tenant, whose errors are read together. Lines must be read oldest first to join them
/// into multi-line entries, but a query may need the newest errors first. Such a query takes the runs from newest to
/// oldest, and reads each run oldest first.</summary>
internal sealed class PartRun
{
    private const int PartsTypical = 16;
    private const int PartsMax = 48;

    /// <summary>The limit on parts before and after a run that are read for the remaining lines of its multi-line
    /// entries.</summary>
    private const int NeighboursMax = 16;

    private readonly List<StorePart> _all;
    private readonly int _start;
    private readonly int _end;

    private PartRun(List<StorePart> all, int start, int end)
    {
        _all = all;
        _start = start;
        _end = end;
        Parts = all[start..end];
        Oldest = Parts.Min(part => part.Oldest);
        Newest = Parts.Max(part => part.Newest);
    }

    public List<StorePart> Parts { get; }

    public long Oldest { get; }

    public long Newest { get; }

    /// <summary>Divides parts into runs. A hash of each part decides whether it ends a run, so runs stay stable while
    /// other parts are added and removed.</summary>
    /// <param name="parts">The parts of one tenant, in their order of arrival.</param>
    public static IEnumerable<PartRun> Divide(List<StorePart> parts)
    {
        var start = 0;
        for (var end = 1; end <= parts.Count; end++)
        {
            var isLast = end == parts.Count || end - start == PartsMax
                || Hash([parts[end - 1].FirstPush]) % PartsTypical == 0;
            if (!isLast) continue;
            yield return new PartRun(parts, start, end);
            start = end;
        }
    }

    /// <summary>Lists the run's parts, together with the neighbouring parts that can hold other lines of its
    /// entries.</summary>
    public List<StorePart> ListWithNeighbours()
    {
        var (from, to) = PartSelection.AddReach(Oldest, Newest);
        return _all[Math.Max(0, _start - NeighboursMax)..Math.Min(_all.Count, _end + NeighboursMax)]
            .FindAll(part => part.Overlaps(from, to));
    }

    /// <returns>A number that changes whenever the run's errors may have changed.</returns>
    public ulong GetSignature() => Hash(
    [
        Parts[0].FirstPush, Parts.Count,
        .. ListWithNeighbours().Select(part => part is StoreBlock block ? block.Id : -part.LastPush),
    ]);

    private static ulong Hash(ReadOnlySpan<long> numbers) => TableHash.Of(MemoryMarshal.AsBytes(numbers), 0);
}
