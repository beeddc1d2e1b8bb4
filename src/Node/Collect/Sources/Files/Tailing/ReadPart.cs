using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>The part of a generation that was read, with the checks by which a file is matched against it.</summary>
/// <seealso href="docs/decisions/0012-file-rotation.md"/>
internal readonly record struct ReadPart(SourcePosition Position, FilePlace Place)
{
    public long Offset => Position.Offset;

    /// <returns>Null if there is no position, or if it does not belong to a file.</returns>
    public static ReadPart? Of(SourcePosition? position) =>
        position is not null && FilePlace.TryParse(position.Context, out var place) ? new(position, place) : null;

    /// <summary>Whether this part was read from the given inode, regardless of the inode's current content.</summary>
    public bool IsFrom(in FileFacts file) => file.Identity == Place.Identity && file.Born == Place.Born;

    /// <summary>Whether this part was read from the given file, and the file has not been modified since.</summary>
    public bool IsAllOf(in FileFacts file) => IsFrom(file) && file.Modified == Place.Modified;

    public bool IsIn(OpenedFile file) => Place.IsIn(file.Content, file.Facts.Size, Offset);

    /// <summary>Whether a file contains exactly this part, or is a shorter copy that was made before the last
    /// read.</summary>
    public bool IsCopiedTo(OpenedFile file)
    {
        using var content = file.CreateView();
        var length = file.Measure(content);
        if (length == Offset) return Offset > 0 && Place.IsIn(content, length, Offset);
        var isPartlyCompared = file.IsCompressed && length == OpenedFile.ComparedBytesMax;
        return (isPartlyCompared || file.Facts.Modified <= Place.Modified) && Place.BeginsAs(content, length, Offset);
    }

    /// <summary>Stores the position as done, so that the next start neither looks for the file nor reports it.
    /// </summary>
    public void MarkDone(ISourcePositions positions) =>
        positions.Begin(Position with { Context = (Place with { IsDone = true }).Format() }).Release();
}
