using Weir.Node.Collect.Sources.Files.Reading;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Bytes that a file was seen to have before an offset.</summary>
/// <remarks>A position at the start of a file has no checksums, and matches any content. A sighting shows that such a
/// file was truncated, even if it has grown again, and identifies its copy.</remarks>
/// <param name="Modified">The file's modification time at the sighting, or an earlier time.</param>
internal sealed record Sighting(long Offset, Fingerprint Tail, long Modified = 0)
{
    /// <returns>Null if the file is empty, or ends with bytes that are about to change: preallocated zeros, or a
    /// pattern that shred(1) has written.</returns>
    public static Sighting? TryTake(OpenedFile file)
    {
        var facts = file.Peek();
        Span<byte> tail = stackalloc byte[(int)Math.Min(facts.Size, FilePlace.TailBytesMax)];
        var isText = file.Content.Read(tail, facts.Size - tail.Length) == tail.Length && !tail.EndsWith("\0\0\0\0"u8);
        if (!isText || tail.IsEmpty || Shredding.IsPattern(tail)) return null;
        return new Sighting(facts.Size, Fingerprint.Of(tail), facts.Modified);
    }

    public bool IsIn(OpenedFile file)
    {
        Span<byte> tail = stackalloc byte[Math.Max(1, Tail.Length)];
        return file.Content.Read(tail, Offset - tail.Length) == tail.Length
            && Fingerprint.Of(tail[..Tail.Length]) == Tail;
    }
}
