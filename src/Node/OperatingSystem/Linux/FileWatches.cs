using System.Buffers.Binary;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>The kind of change that inotify reported: new content; a change of a name, link count or permission; or a
/// writer that has closed the file without writing more.</summary>
internal enum FileChange : byte { Content, Name, Closed }

/// <summary>The process's one inotify instance and the thread that reads it.</summary>
/// <remarks>A file is watched by its inode, through its open descriptor, so it stays watched when it is renamed. A
/// directory is watched for new names. If a watch is impossible, or the limit is reached, the caller polls.</remarks>
public sealed unsafe class FileWatches : IDisposable
{
    private const uint FileMask = LibC.InotifyModify | LibC.InotifyAttributes | LibC.InotifyCloseWrite
        | LibC.InotifyMoveSelf | LibC.InotifyDeleteSelf;

    private const uint DirectoryMask = LibC.InotifyCreate | LibC.InotifyMovedTo;

    // The pause between two reads of the queue. The first event after a quiet period is reported at once. Later ones
    // are batched nine times a second, so that a hundred busy files are read together, and each read returns several
    // lines.
    private const int MergeMilliseconds = 110;

    // The limit on files that are notified of new data after one read of the inotify queue; the others wait for their
    // turn. A file read costs as much as dozens of lines, so with thousands of busy files, each is read less often and
    // returns more lines.
    internal const int ToldAtOnceMax = 1000;

    private const int EventsBytes = 64 * 1024;
    private const int EventHeaderBytes = 16;

    private readonly Lock _lock = new();
    private readonly Dictionary<int, Sharing> _watches = [];
    private readonly Queue<Watch> _grown = []; // watches that wait to be notified of new data
    private readonly IProcessLog _log;
    private readonly int _inotify;
    private readonly int _stop;
    private readonly Thread? _reader;
    private long _removals; // watch descriptors removed so far, counted after the kernel has ended them
    private bool _complained;
    private bool _disposed;

    /// <param name="enabled">False makes callers poll everything, as on systems without inotify.</param>
    public FileWatches(IProcessLog log, bool enabled = true)
    {
        _log = log;
        _inotify = enabled ? LibC.InotifyOpen(LibC.InotifyNonBlockingCloseOnExec) : -1;
        _stop = _inotify < 0 ? -1 : LibC.EventOpen(0, LibC.OpenCloseOnExec);
        if (_inotify < 0)
        {
            if (enabled) Complain("inotify_init1", Marshal.GetLastPInvokeError());
            return;
        }

        _reader = new Thread(ReadEvents) { IsBackground = true, Name = "inotify" };
        _reader.Start();
    }

    /// <summary>Watches the file that the descriptor refers to, even after a rename.</summary>
    /// <param name="changed">Called for each change. If it returns false for new data, it is called again after the
    /// next pause.</param>
    /// <returns>Null if the file cannot be watched, and must be polled.</returns>
    internal IDisposable? TryWatch(SafeFileHandle file, Func<FileChange, bool> changed)
    {
        if (_inotify < 0 || NativeFile.IsRemote(file)) return null;
        var descriptor = file.DangerousGetHandle().ToString(CultureInfo.InvariantCulture);
        return TryAdd($"/proc/self/fd/{descriptor}", FileMask, null, changed);
    }

    /// <summary>Watches for a name that appears in a directory.</summary>
    /// <param name="name">The name to wait for; null for any name.</param>
    /// <param name="before">The result of the same call earlier. It is returned if it still watches the directory at
    /// this path; otherwise the caller disposes it.</param>
    /// <returns>Null if the directory cannot be watched, and must be polled.</returns>
    internal IDisposable? TryWatch(
        string directory, string? name, Action<FileChange> changed, IDisposable? before = null) =>
        _inotify < 0 ? null : TryAdd(directory, DirectoryMask, name ?? "", change =>
        {
            changed(change);
            return true;
        }, before as Watch);

    /// <summary>Whether a watch can still report a change. The kernel ends it when a deleted file is closed by its last
    /// user, or its file system is unmounted.</summary>
    internal bool IsActive(IDisposable watch)
    {
        lock (_lock) return watch is Watch one && (one.HasGrown || _watches.ContainsKey(one.Descriptor));
    }

    /// <summary>Whether a writer has closed the watched file, and nothing was written since.</summary>
    internal static bool IsClosedByWriter(IDisposable? watch) => watch is Watch { Writer: WriterState.Closed };

    public void Dispose()
    {
        if (_inotify < 0 || _disposed) return;
        _disposed = true;
        var one = 1L;
        _ = LibC.Write(_stop, (byte*)&one, sizeof(long));
        _reader!.Join();
        _ = LibC.Close(_inotify);
        _ = LibC.Close(_stop);
    }

    /// <remarks>See inotify_init(2) and inotify_add_watch(2).</remarks>
    internal static string DescribeFailure(int error) => error switch
    {
        LibC.ErrorNoSpace =>
            "inotify watch limit reached: unwatched files are polled; raise fs.inotify.max_user_watches",
        LibC.ErrorFilesOpenByProcess =>
            "inotify instance limit reached: polling all files; raise fs.inotify.max_user_instances and restart weir",
        _ => "inotify is not available: all files are polled",
    };

    private Watch? TryAdd(string path, uint mask, string? name, Func<FileChange, bool> changed, Watch? before = null)
    {
        while (!Volatile.Read(ref _disposed))
        {
            // Add the watch outside the lock. On a hung mount the call does not return, and must not block the other
            // watches.
            var removals = Volatile.Read(ref _removals);
            var descriptor = LibC.InotifyAdd(_inotify, path, mask);
            var error = Marshal.GetLastPInvokeError();
            lock (_lock)
            {
                if (descriptor < 0)
                {
                    if (error == LibC.ErrorNoSpace) Complain("inotify_add_watch", error);
                    return null;
                }

                if (!_watches.TryGetValue(descriptor, out var sharing))
                {
                    if (removals != _removals) continue; // retry: this descriptor may have been removed meanwhile
                    _watches[descriptor] = sharing = new Sharing();
                }
                else if (before is { IsRemoved: false } && before.Descriptor == descriptor) return before;

                var watch = new Watch(this, descriptor, name, changed);
                sharing.Add(watch);
                return watch;
            }
        }

        return null;
    }

    private void Remove(Watch watch)
    {
        lock (_lock)
        {
            watch.IsRemoved = true;
            if (!_watches.TryGetValue(watch.Descriptor, out var sharing) || !sharing.Remove(watch)) return;
            if (!sharing.IsEmpty) return;
            _watches.Remove(watch.Descriptor);
            if (!_disposed) _ = LibC.InotifyRemove(_inotify, watch.Descriptor);
            _removals++;
        }
    }

    private void Complain(string call, int error)
    {
        if (_complained) return;
        _complained = true;
        _log.Write(LogSeverity.Warn, "files", DescribeFailure(error),
            new("call", call), new("error", Marshal.GetPInvokeErrorMessage(error)));
    }

    private void ReadEvents()
    {
        var buffer = new byte[EventsBytes];
        var entries = stackalloc PollEntry[2];
        for (var areAllTold = true; ;)
        {
            entries[0] = new PollEntry { Descriptor = _stop, Wanted = LibC.PollIn };
            entries[1] = new PollEntry { Descriptor = _inotify, Wanted = LibC.PollIn };
            _ = LibC.Poll(entries, 2, areAllTold ? -1 : 0);
            if (entries[0].Got != 0) return;
            if (entries[1].Got != 0)
            {
                fixed (byte* start = buffer)
                {
                    var length = (int)LibC.Read(_inotify, start, EventsBytes);
                    if (length > 0) Dispatch(buffer.AsSpan(0, length));
                }
            }

            areAllTold = TellGrown();
            if (LibC.Poll(entries, 1, MergeMilliseconds) > 0) return;
        }
    }

    /// <returns>Whether all waiting watches have been notified.</returns>
    private bool TellGrown()
    {
        lock (_lock)
        {
            for (var (left, told) = (_grown.Count, 0); left > 0 && told < ToldAtOnceMax; left--)
            {
                var watch = _grown.Dequeue();
                watch.HasGrown = !watch.IsRemoved && !watch.Changed(watch.Queued);
                if (watch.HasGrown) _grown.Enqueue(watch);
                else told++;
            }

            return _grown.Count == 0;
        }
    }

    private void Dispatch(ReadOnlySpan<byte> events)
    {
        while (events.Length >= EventHeaderBytes)
        {
            var descriptor = BinaryPrimitives.ReadInt32LittleEndian(events);
            var mask = BinaryPrimitives.ReadUInt32LittleEndian(events[4..]);
            var nameLength = BinaryPrimitives.ReadInt32LittleEndian(events[12..]);
            var name = events.Slice(EventHeaderBytes, nameLength);
            events = events[(EventHeaderBytes + nameLength)..];
            lock (_lock) // the callbacks only set a flag and wake a loop
            {
                if ((mask & LibC.InotifyOverflow) != 0) TellAll();
                else if (_watches.TryGetValue(descriptor, out var sharing)) Tell(sharing, mask, name);
                if ((mask & LibC.InotifyIgnored) == 0) continue;
                _watches.Remove(descriptor);
                _removals++;
            }
        }
    }

    /// <summary>Notifies all watches after the inotify queue has overflowed, because any event may have been
    /// lost.</summary>
    private void TellAll()
    {
        foreach (var sharing in _watches.Values)
        {
            foreach (var watch in sharing.Find(default))
            {
                watch.Writer = WriterState.Unknown;
                watch.Changed(FileChange.Name);
            }
        }
    }

    private void Tell(Sharing sharing, uint mask, ReadOnlySpan<byte> paddedName)
    {
        foreach (var watch in sharing.Find(paddedName.TrimEnd((byte)0)))
        {
            watch.Writer = GetNextState(watch.Writer, mask);
            if (mask is not (LibC.InotifyModify or LibC.InotifyCloseWrite))
            {
                watch.Changed(FileChange.Name);
                continue;
            }

            if (mask == LibC.InotifyModify) watch.Queued = FileChange.Content;
            else if (!watch.HasGrown) watch.Queued = FileChange.Closed;
            if (!watch.HasGrown) _grown.Enqueue(watch);
            watch.HasGrown = true;
        }
    }

    private static WriterState GetNextState(WriterState state, uint mask) => (state, mask) switch
    {
        (_, LibC.InotifyModify) => WriterState.Unknown,
        (WriterState.Unknown, LibC.InotifyAttributes) => WriterState.Touched,
        (WriterState.Touched, LibC.InotifyCloseWrite) => WriterState.Unknown,
        (_, LibC.InotifyCloseWrite) => WriterState.Closed,
        _ => state,
    };

    private enum WriterState : byte
    {
        /// <summary>The writer may still have the file open.</summary>
        Unknown,

        /// <summary>The file's attributes have changed. The next close may be that of touch(1), which opens a file for
        /// writing, and says nothing about the real writer.</summary>
        Touched,
        Closed,
    }

    /// <summary>The watches that share one inotify descriptor. A directory can have thousands, each waiting for its own
    /// name.</summary>
    private sealed class Sharing
    {
        private readonly List<Watch> _unnamed = [];
        private Dictionary<string, List<Watch>>? _named;

        public bool IsEmpty => _unnamed.Count == 0 && _named is not { Count: > 0 };

        public void Add(Watch watch)
        {
            if (string.IsNullOrEmpty(watch.Name)) _unnamed.Add(watch);
            else (CollectionsMarshal.GetValueRefOrAddDefault(_named ??= [], watch.Name, out _) ??= []).Add(watch);
        }

        public bool Remove(Watch watch)
        {
            if (string.IsNullOrEmpty(watch.Name)) return _unnamed.Remove(watch);
            if (_named is null || !_named.TryGetValue(watch.Name, out var alike) || !alike.Remove(watch)) return false;
            if (alike.Count == 0) _named.Remove(watch.Name);
            return true;
        }

        /// <param name="name">The name in the event; empty if the event concerns all watches.</param>
        public List<Watch> Find(ReadOnlySpan<byte> name) => _named is null ? _unnamed
            : name.IsEmpty ? [.. _unnamed, .. _named.Values.SelectMany(alike => alike)]
            : [.. _unnamed, .. _named.GetValueOrDefault(Encoding.UTF8.GetString(name), [])];
    }

    /// <param name="name">Null for a file; "" for any name in a directory.</param>
    private sealed class Watch(
        FileWatches watches, int descriptor, string? name, Func<FileChange, bool> changed) : IDisposable
    {
        public int Descriptor { get; } = descriptor;

        public string? Name { get; } = name;

        public Func<FileChange, bool> Changed { get; } = changed;

        /// <summary>Whether the watch is queued to be notified of new data.</summary>
        public bool HasGrown { get; set; }

        /// <summary>The change that the queued watch is notified of.</summary>
        public FileChange Queued { get; set; }

        public WriterState Writer { get; set; }

        public bool IsRemoved { get; set; }

        public void Dispose() => watches.Remove(this);
    }
}
