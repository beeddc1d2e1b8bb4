using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Batches;

namespace Weir.Node.Collect.Sources.Files.Tailing;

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

    /// <summary>The stored size of the path's file from when <c>ignore_older_than</c> left it out, or null.</summary>
    public SourcePosition? Ignored { get; init; }

    /// <summary>Whether a file is old, so that its history is skipped. A file that was restored or copied with its
    /// times has a new creation time, but is as old as its last write.</summary>
    public bool IsAtEndOf(in FileFacts file)
    {
        if (OldBefore <= 0) return false;
        if (file.Modified < OldBefore || WasIgnored(file)) return true;
        return file.Born == 0 ? IsStarting : file.Born < OldBefore;
    }

    public bool WasIgnored(in FileFacts file) => Ignored?.Context == IgnoredFile.Identify(file);

    /// <summary>Returns how many bytes of an old file are history. If it has shrunk since it was ignored, it was
    /// rewritten, and none are.</summary>
    public long MeasureHistory(in FileFacts file)
    {
        if (!WasIgnored(file)) return file.Size;
        return Ignored!.Offset <= file.Size ? Ignored.Offset : 0;
    }
}
