using Weir.Node.Platform.Linux;
using Weir.Node.Sources.Files.Reading;
using Weir.Protocol.Batches;

namespace Weir.Node.Sources.Files.Tailing;

/// <summary>What was read of a generation, and the rules by which another file is taken for it.</summary>
/// <seealso href="docs/decisions/0012-file-rotation.md"/>
internal readonly record struct ReadPart(SourcePosition Position, FilePlace Place)
{
    /// <summary>So much is read again of a file that may have lost its end and may have new lines there.</summary>
    public const int DoubtedBytes = 64 * 1024;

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

    /// <summary>Where to go on in a file that is shorter than what was read, and begins alike.</summary>
    /// <remarks>The sums say nothing of the bytes behind the last mark. Those were read if nobody has written since, or
    /// if the file breaks off within a line. Else a program may have written it anew, or added to it.</remarks>
    /// <param name="now">Unix nanoseconds. A position from the future cannot show that nobody has written.</param>
    /// <returns>0: at its start, as in any other file.</returns>
    public long FindCut(OpenedFile file, TextFormat configured, long now = long.MaxValue)
    {
        for (var attempts = 0; attempts < PathFolder.AttemptsMax; attempts++)
        {
            var facts = file.Refresh();
            var cut = FindCut(file.Content, facts, configured, now);
            // Else the size is that of one content, and the bytes may be those of the next.
            if (cut == 0 || file.Refresh() == facts) return cut;
        }

        return 0;
    }

    private long FindCut(IFileContent content, in FileFacts facts, TextFormat configured, long now)
    {
        if (!content.IsSeekable || !Place.BeginsAs(content, facts.Size, Offset)) return 0;
        var format = configured.For(content);
        var isUntouched = facts.Modified <= Place.Modified && Place.Modified - FilePlace.TimesMargin <= now;
        if (isUntouched || format.LastLineStart(content, facts.Size) < facts.Size) return facts.Size;
        return facts.Size > DoubtedBytes ? format.LastLineStart(content, facts.Size - DoubtedBytes) : 0;
    }
}
