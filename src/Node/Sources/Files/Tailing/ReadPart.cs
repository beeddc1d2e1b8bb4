using Weir.Node.Platform.Linux;
using Weir.Node.Sources.Files.Reading;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Sources.Files.Tailing;

/// <summary>What was read of a generation, and the rules by which another file is taken for it.</summary>
/// <seealso href="docs/decisions/0012-file-rotation.md"/>
internal readonly record struct ReadPart(SourcePosition Position, FilePlace Place)
{
    public long Offset => Position.Offset;

    /// <returns>Null: there is no position, or it is not a file's.</returns>
    public static ReadPart? Of(SourcePosition? position) =>
        position is not null && FilePlace.TryParse(position.Context, out var place) ? new(position, place) : null;

    /// <summary>Whether it was read from this inode, whatever that holds now.</summary>
    public bool IsFrom(in FileFacts file) => file.Identity == Place.Identity && file.Born == Place.Born;

    /// <summary>Whether it was read from this file, and nothing was written to that since.</summary>
    public bool IsAllOf(in FileFacts file) => IsFrom(file) && file.Modified == Place.Modified;

    public bool IsIn(OpenedFile file) => Place.IsIn(file.Content, file.Facts.Size, Offset);

    /// <summary>Whether a file holds these bytes and no others, or was copied before the last of them came.</summary>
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
