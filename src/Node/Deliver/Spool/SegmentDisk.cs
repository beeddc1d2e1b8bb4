using Microsoft.Win32.SafeHandles;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Deliver.Spool;

/// <summary>The calls that write segments, make them durable and read them. Tests replace it with a disk
/// that fails on request.</summary>
public class SegmentDisk
{
    /// <exception cref="IOException">The disk failed or is full. Some of the bytes may be written.</exception>
    public virtual void Write(SafeFileHandle file, IReadOnlyList<ReadOnlyMemory<byte>> pieces, long offset) =>
        RandomAccess.Write(file, pieces, offset);

    /// <returns>Bytes read; 0 at the end.</returns>
    /// <exception cref="IOException">The disk cannot read the range.</exception>
    public virtual int Read(SafeFileHandle file, Span<byte> into, long offset) =>
        RandomAccess.Read(file, into, offset);

    /// <summary>Syncs the written bytes to the disk.</summary>
    /// <exception cref="IOException">The disk failed. It stays unknown whether the written
    /// bytes are durable.</exception>
    public virtual void Sync(SafeFileHandle file) => LinuxFile.SyncData(file);

    /// <summary>Frees the whole blocks of a range and fills the range with zeros. It does not sync.</summary>
    /// <returns>False when the file system does not support it. Nothing changed.</returns>
    /// <exception cref="IOException">The disk failed. Any part of the range may be zeros.</exception>
    public virtual bool TryPunch(SafeFileHandle file, long offset, long length) =>
        LinuxFile.TryPunch(file, offset, length);
}
