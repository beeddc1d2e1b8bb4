using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Remembers files that were read to their end, for as long as they or their copies could be mistaken for new
/// files.</summary>
internal sealed class FinishedFiles(ISourcePositions positions, FormerFiles former)
{
    private readonly List<Finished> _files = [];

    public bool IsEmpty => _files.Count == 0;

    /// <summary>The most recently finished file. Null if there is none, or if its content is gone.</summary>
    public ReadPart? Last => _files is [.., { IsGone: false } last] ? last.Read : null;

    /// <summary>All finished files, with their generation's sequence number.</summary>
    public IEnumerable<(long Sequence, ReadPart Read)> All => _files.Select(one => (one.Sequence, one.Read));

    /// <param name="isGone">Whether the file has since been overwritten or has vanished.</param>
    public void Add(in ReadPart read, long sequence, bool isGone, bool isDeleted = false) =>
        _files.Add(new Finished(read, sequence, isGone, isDeleted));

    /// <summary>Removes a file that is being read again. Its stored position is kept.</summary>
    public void Remove(long sequence)
    {
        _files.RemoveAll(one => one.Sequence == sequence);
        former.Remove(sequence);
    }

    /// <summary>Removes all files. Their stored positions are kept.</summary>
    public void Clear() => _files.Clear();

    /// <summary>Lists the parts that were read from an inode, and that it may still contain.</summary>
    public IEnumerable<ReadPart> PartsOf(FileFacts file) =>
        _files.Where(one => !one.IsGone && one.Read.IsFrom(file)).Select(one => one.Read).Concat(former.PartsOf(file));

    public bool HasHeld(FileFacts file) => _files.Exists(one => one.Read.IsFrom(file));

    public bool HasOriginalOf(OpenedFile copy) => _files.Exists(one => one.Read.IsCopiedTo(copy));

    /// <summary>Forgets finished files whose modification time is so old that they cannot be mistaken for unread files,
    /// even without a position.</summary>
    /// <param name="newest">The newest generation that a restart would know of.</param>
    public void Prune(Generation newest)
    {
        // Until the newest generation has a stored offset above 0, keep the last file that had lines. Its archive may
        // look younger than the empty successor, and would be read again.
        var kept = positions.Find(newest.Key)?.Offset > 0
            ? null : _files.Where(one => one.Read.Offset > 0).Max(one => (long?)one.Sequence);
        Forget(one => one.Sequence < newest.Sequence && one.Sequence != kept
            && one.Read.Place.Modified < newest.Started - FilePlace.TimesMargin);
    }

    /// <summary>Forgets all but the newest few.</summary>
    public void PruneTo(int count)
    {
        if (_files.Count <= count) return;
        var oldest = _files.Select(one => one.Sequence).OrderDescending().ElementAt(count - 1);
        Forget(one => one.Sequence < oldest);
    }

    private void Forget(Predicate<Finished> isOld)
    {
        foreach (var file in _files.FindAll(isOld))
        {
            if (file.IsGone || file.IsDeleted) positions.Forget(file.Read.Position.Source);
            else former.Add(file.Read, file.Sequence);
        }

        _files.RemoveAll(isOld);
    }

    private readonly record struct Finished(ReadPart Read, long Sequence, bool IsGone, bool IsDeleted);
}
