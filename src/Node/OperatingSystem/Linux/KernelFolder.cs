using System.Runtime.InteropServices;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>An open folder of <c>/proc</c> or <c>/sys</c>, whose small files are read whole.</summary>
/// <remarks>A missing or unreadable file returns false instead of throwing, because both are common on a busy host. The
/// folder of a process that has ended stays empty, so another process that reuses its PID is never read by
/// mistake.</remarks>
internal readonly unsafe partial struct KernelFolder : IDisposable
{
    /// <summary>Larger files are rejected. With 100,000 connections, <c>/proc/net/tcp</c> has 15 MB.</summary>
    public const int FileBytesMax = 16 * 1024 * 1024;

    private const int PathBytesMax = 4096;
    private const int CurrentFolder = -100;
    private const int StateWordsMax = 64; // the buffer for struct statfs, which has 120 bytes, in 64-bit words
    private const int ReadOnly = 0;
    private const int NonBlocking = 0x800; // a FIFO in an ordinary folder must not block the reader
    private const int CloseOnExec = 0x80000;

    // The descriptor plus one, so that the struct's default value means no open folder.
    private readonly int _opened;

    private KernelFolder(int descriptor) => _opened = descriptor + 1;

    private int Descriptor => _opened - 1;

    /// <returns>False if the folder does not exist or may not be read.</returns>
    public static bool TryOpen(string path, out KernelFolder folder) =>
        TryOpen(CurrentFolder, System.Text.Encoding.UTF8.GetBytes(path), out folder);

    /// <param name="name">The relative path of a folder below this one.</param>
    /// <param name="folder">The opened folder, which the caller disposes.</param>
    public bool TryOpen(ReadOnlySpan<byte> name, out KernelFolder folder) => TryOpen(Descriptor, name, out folder);

    /// <summary>Opens the folder of a process or a thread.</summary>
    public bool TryOpen(int number, out KernelFolder folder)
    {
        Span<byte> name = stackalloc byte[11];
        System.Buffers.Text.Utf8Formatter.TryFormat(number, name, out var length);
        return TryOpen(name[..length], out folder);
    }

    /// <param name="name">The relative path of a file below this folder.</param>
    /// <param name="buffer">A reusable buffer. It is replaced by a larger one if the file does not fit.</param>
    /// <param name="content">The file's content, as a span of the buffer.</param>
    /// <returns>False if the file is gone, may not be read, or exceeds <see cref="FileBytesMax"/>.</returns>
    public bool TryRead(ReadOnlySpan<byte> name, ref byte[] buffer, out ReadOnlySpan<byte> content)
    {
        content = default;
        var file = Open(Descriptor, name);
        if (file < 0) return false;
        var length = 0;
        nint count;
        do
        {
            if (length == buffer.Length) Array.Resize(ref buffer, length * 2);
            fixed (byte* free = &buffer[length]) count = Read(file, free, (nuint)(buffer.Length - length));
            length += (int)Math.Max(count, 0);
        }
        while (count > 0 && length <= FileBytesMax); // the kernel returns a long file in pieces, and only 0 ends it

        _ = Close(file);
        content = buffer.AsSpan(0, length);
        return count == 0;
    }

    /// <returns>The target of a symbolic link, as a span of the buffer; empty if it cannot be read.</returns>
    public ReadOnlySpan<byte> ReadLink(ReadOnlySpan<byte> name, Span<byte> buffer)
    {
        Span<byte> path = stackalloc byte[name.Length + 1];
        name.CopyTo(path);
        path[^1] = 0;
        fixed (byte* from = path)
        fixed (byte* to = buffer)
        {
            var length = ReadLink(Descriptor, from, to, (nuint)buffer.Length);
            return buffer[..(int)Math.Max(length, 0)];
        }
    }

    /// <summary>Enumerates the names in this folder, except those that begin with a dot. An open folder can be
    /// enumerated only once.</summary>
    /// <param name="buffer">At least 1 KiB. It is in use until the enumeration ends.</param>
    public NameReader ReadNames(Span<byte> buffer) => new(Descriptor, buffer);

    /// <summary>Counts the names in this folder, except those that begin with a dot. An open folder can be enumerated
    /// only once.</summary>
    public int CountNames(Span<byte> buffer)
    {
        var count = 0;
        foreach (var _ in ReadNames(buffer)) count++;
        return count;
    }

    /// <summary>Reads how large the file system of this folder is.</summary>
    public bool TryReadCapacity(out FileSystemCapacity capacity)
    {
        // struct statfs: type, size of a block, blocks, free ones, free ones for users, files, free files.
        var state = stackalloc long[StateWordsMax];
        var isRead = ReadState(Descriptor, state) == 0;
        capacity = isRead
            ? new FileSystemCapacity(state[1] * state[2], state[1] * state[3], state[5], state[6])
            : default;
        return isRead;
    }

    public void Dispose()
    {
        if (_opened > 0) _ = Close(Descriptor);
    }

    private static bool TryOpen(int folder, ReadOnlySpan<byte> name, out KernelFolder opened)
    {
        var descriptor = Open(folder, name);
        opened = descriptor < 0 ? default : new KernelFolder(descriptor);
        return descriptor >= 0;
    }

    private static int Open(int folder, ReadOnlySpan<byte> name)
    {
        if (name.Length >= PathBytesMax) return -1;
        Span<byte> path = stackalloc byte[name.Length + 1];
        name.CopyTo(path);
        path[^1] = 0;
        fixed (byte* start = path) return OpenAt(folder, start, ReadOnly | NonBlocking | CloseOnExec);
    }

    [LibraryImport("libc", EntryPoint = "openat", SetLastError = true)]
    private static partial int OpenAt(int folder, byte* path, int flags);

    [LibraryImport("libc", EntryPoint = "read", SetLastError = true)]
    private static partial nint Read(int descriptor, byte* buffer, nuint length);

    [LibraryImport("libc", EntryPoint = "readlinkat", SetLastError = true)]
    private static partial nint ReadLink(int folder, byte* path, byte* buffer, nuint length);

    [LibraryImport("libc", EntryPoint = "getdents64")]
    private static partial nint ReadEntries(int descriptor, byte* buffer, nuint length);

    [LibraryImport("libc", EntryPoint = "fstatfs")]
    private static partial int ReadState(int descriptor, long* state);

    [LibraryImport("libc", EntryPoint = "close")]
    private static partial int Close(int descriptor);

    /// <summary>Enumerates the names of a folder with <c>getdents64</c>, which returns many names per call.</summary>
    public ref struct NameReader
    {
        // struct linux_dirent64: u64 inode, i64 offset, u16 length of the record, u8 type, name, 0
        private const int LengthAt = 16;
        private const int NameAt = 19;

        private readonly int _folder;
        private readonly Span<byte> _buffer;
        private ReadOnlySpan<byte> _rest;

        internal NameReader(int folder, Span<byte> buffer)
        {
            _folder = folder;
            _buffer = buffer;
        }

        public ReadOnlySpan<byte> Current { get; private set; }

        public readonly NameReader GetEnumerator() => this;

        public bool MoveNext()
        {
            do
            {
                if (_rest.IsEmpty && !Refill()) return false;
                var length = MemoryMarshal.Read<ushort>(_rest[LengthAt..]);
                var name = _rest[NameAt..length];
                Current = name[..name.IndexOf((byte)0)];
                _rest = _rest[length..];
            }
            while (Current[0] == '.');

            return true;
        }

        private bool Refill()
        {
            fixed (byte* start = _buffer)
                _rest = _buffer[..(int)Math.Max(ReadEntries(_folder, start, (nuint)_buffer.Length), 0)];
            return !_rest.IsEmpty;
        }
    }
}

/// <summary>How large a file system is, and how much of it is free.</summary>
internal readonly record struct FileSystemCapacity(long Bytes, long FreeBytes, long Files, long FreeFiles);
