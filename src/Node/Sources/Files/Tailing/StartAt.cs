using Weir.Node.Platform.Linux;

namespace Weir.Node.Sources.Files.Tailing;

/// <summary>Where to start reading the first file of a path that has no stored positions.</summary>
/// <param name="Offset">An explicit offset. If null, reading starts at the beginning or the end.</param>
/// <param name="OldBefore">Files created before this time are read from their end. In Unix nanoseconds; 0 disables
/// this.</param>
/// <param name="IsStarting">Whether the component has just started. If so, a file without a creation time counts as
/// old.</param>
internal readonly record struct StartAt(long? Offset, long OldBefore = 0, bool IsStarting = false)
{
    /// <summary>Rotated files that were created from this time on are read first. If null, no rotated files are
    /// read.</summary>
    public long? RotatedSince { get; init; }

    /// <summary>When another agent saved <see cref="Offset"/>, in Unix nanoseconds. Null if the offset is not
    /// imported.</summary>
    public long? SavedAt { get; init; }

    /// <summary>An imported offset of the file that had the path at <see cref="SavedAt"/>, and was rotated
    /// since.</summary>
    public long? RotatedOffset { get; init; }

    public bool IsAtEndOf(in FileFacts file) =>
        OldBefore > 0 && (file.Born != 0 ? file.Born < OldBefore : IsStarting || file.Modified < OldBefore);
}
