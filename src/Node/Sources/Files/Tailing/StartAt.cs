using Weir.Node.Platform.Linux;

namespace Weir.Node.Sources.Files.Tailing;

/// <summary>Where a path without positions is read from: the first file that it names.</summary>
/// <param name="Offset">From here; null: from the start, or from the end.</param>
/// <param name="OldBefore">A file that was made before is read from its end. Ns since the epoch; 0: none is.</param>
/// <param name="IsStarting">The component has just started. That decides where the file system does not tell when a
/// file was made.</param>
internal readonly record struct StartAt(long? Offset, long OldBefore = 0, bool IsStarting = false)
{
    /// <summary>Rotated files that were created from this time on are read first. Null: none are.</summary>
    public long? RotatedSince { get; init; }

    /// <summary>When another agent saved <see cref="Offset"/>, in Unix nanoseconds. Null: it is not imported.</summary>
    public long? SavedAt { get; init; }

    public bool IsAtEndOf(in FileFacts file) =>
        OldBefore > 0 && (file.Born != 0 ? file.Born < OldBefore : IsStarting || file.Modified < OldBefore);
}
