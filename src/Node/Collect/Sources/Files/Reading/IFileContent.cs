using Microsoft.Win32.SafeHandles;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.Sources.Files.Reading;

/// <summary>The content of one file, plain or decompressed, from which lines are read.</summary>
internal interface IFileContent : IDisposable
{
    /// <summary>Fills the destination from <paramref name="offset"/> on.</summary>
    /// <returns>The number of bytes read. It is short only at the current end of the content.</returns>
    int Read(Span<byte> destination, long offset);

    /// <summary>Returns the content's length as far as it is known, given the file's size on disk.</summary>
    long Length(long fileSize);

    /// <summary>How many of the file's bytes on disk come after an offset in its content.</summary>
    long MeasureRest(long fileSize, long offset) => fileSize - offset;

    /// <summary>Whether the end was reached and no more data can follow unless the file changes. A last line then needs
    /// no line feed.</summary>
    bool IsComplete { get; }

    /// <summary>Why the content ends prematurely, or null if no damage has been found so far.</summary>
    FaultKind? Damage { get; }

    /// <summary>Whether all content was read and <see cref="Rest"/> was called. There is nothing to read until the file
    /// changes.</summary>
    bool IsResting { get; }

    /// <summary>Called after all lines were read. Releases the read buffers if no more data can follow.</summary>
    void Rest();

    /// <summary>Whether the content supports cheap random access.</summary>
    bool IsSeekable { get; }

    /// <summary>Called when the file system reports that the file has changed.</summary>
    void FileChanged();

    /// <summary>Returns the first offset at or after <paramref name="offset"/> that is not in a sparse hole, or -1 if
    /// there is none.</summary>
    long NextData(long offset);
}

/// <summary>The content of an uncompressed file.</summary>
internal sealed class PlainContent(SafeFileHandle handle) : IFileContent
{
    public int Read(Span<byte> destination, long offset)
    {
        var total = 0;
        while (total < destination.Length)
        {
            var read = RandomAccess.Read(handle, destination[total..], offset + total);
            if (read == 0) break;
            total += read;
        }

        return total;
    }

    public bool IsComplete => false;

    public FaultKind? Damage => null;

    public bool IsResting => false;

    public bool IsSeekable => true;

    public void Rest()
    {
        // There are no buffers to release.
    }

    public long Length(long fileSize) => fileSize;

    public void FileChanged()
    {
        // Nothing is cached.
    }

    public long NextData(long offset) => NativeFile.NextData(handle, offset);

    public void Dispose()
    {
        // The OpenedFile owns the descriptor, and also uses it for stat calls.
    }
}
