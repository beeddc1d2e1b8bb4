using System.Runtime.InteropServices;
using System.Text;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.Sources.Journal.Native;

/// <summary>A journal read through libsystemd. Fields are spans over its memory-mapped files.</summary>
internal sealed class SystemdJournal : IJournal
{
    private const int LocalOnly = 1;
    private const int FilesChanged = 2; // SD_JOURNAL_INVALIDATE
    private const int ErrorInvalid = -22;
    private const int ErrorTruncated = -61, ErrorDamaged = -74, ErrorUnsupported = -93;
    private const string BootField = "_BOOT_ID";
    private const string RunningBootFile = "/proc/sys/kernel/random/boot_id";

    private readonly JournalLibrary _library;
    private readonly WakeSignal _wake;
    private readonly TimeProvider _time;
    private readonly JournalFolder _folder;
    private readonly string _path;
    private readonly string _name;
    private Dictionary<string, int> _openResults = [];
    private volatile IReadOnlyList<JournalSequence>? _sequences;
    private DescriptorWatch? _watch;
    private nint _journal;
    private bool _enumerates;

    private SystemdJournal(JournalLibrary library, nint journal, string path, string name, TimeProvider time)
    {
        (_library, _journal, _path, _name) = (library, journal, path, name);
        _wake = new WakeSignal(time);
        _time = time;
        _folder = new JournalFolder(path, file => OpenAlone(file) >= 0);
    }

    public bool IsDamaged { get; private set; }

    public bool IsOutdated { get; private set; }

    private HashSet<(FileIdentity, long)> Roots { get; init; } = [];

    private string[] Matches { get; init; } = [];

    /// <summary>Whether this handle's entries are ordered by their sequence numbers, so that boots and clocks need not
    /// be considered.</summary>
    private bool IsNumbered { get; init; }

    /// <exception cref="JournalException">The journal is missing, unreadable, or denied to this user.</exception>
    public static unsafe SystemdJournal Open(JournalSourceOptions options, TimeProvider time)
    {
        var library = JournalLibrary.Load();
        CheckAccess(options.Path);
        var roots = JournalAccess.IdentifyRoots(options.Path);
        var name = options.Path.Length > 0 ? $"the journal in {options.Path}" : "this host's journal";
        nint journal;
        int error;
        if (options.Path.Length == 0) error = library.Open(&journal, LocalOnly);
        else
        {
            fixed (byte* path = Terminated(options.Path)) error = library.OpenDirectory(&journal, path, 0);
        }

        if (error < 0) throw new JournalException($"{name} cannot be opened: {Text(error)}");
        try
        {
            Prepare(library, journal, options, name);
            return new SystemdJournal(library, journal, options.Path, name, time)
            {
                Matches = JournalMatches.Split(options.Matches),
                Roots = roots,
            };
        }
        catch (JournalException)
        {
            library.Close(journal);
            throw;
        }
    }

    public IReadOnlyList<JournalSequence> ListSequences() => _sequences ??= _folder.ListSequences();

    public unsafe IJournal? TryOpen(JournalSequence sequence)
    {
        var result = OpenFiles([.. sequence.Files.Select(file => file.Path)], out var handle);
        if (result < 0 || !sequence.Files.All(file => file.IsAtPath()))
        {
            if (result >= 0) _library.Close(handle);
            else if (sequence.Files.All(file => file.IsAtPath())) Check(result, "cannot open its files");
            _sequences = null;
            return null;
        }

        _library.SetDataThreshold(handle, JournalLines.FieldBytesMax);
        var opened = new SystemdJournal(_library, handle, _path, _name, _time)
        {
            Matches = Matches,
            IsNumbered = !sequence.IsJournald,
        };
        opened.SetMatches(Matches);
        return opened;
    }

    public IReadOnlyList<JournalHeader?> ListHeaders() => JournalFolder.ListHeaders(_path);

    public unsafe ReadableEntries? CountReadable(JournalHeader file, long from, long to)
    {
        var result = OpenFiles([file.Path], out var handle);
        if (result is < 0 and not (ErrorTruncated or ErrorDamaged)) return null;
        ReadableEntries count = default;
        while (result >= 0 && _library.Next(handle) > 0)
        {
            ulong time;
            count.All++;
            if (_library.GetRealtime(handle, &time) < 0 || (long)time <= from) continue;
            count.Later++;
            if ((long)time <= to) count.Between++;
        }

        if (result >= 0) _library.Close(handle);
        return FileFacts.TryRead(file.Path, out var facts, out _) && facts.Identity == file.Identity ? count : null;
    }

    public unsafe bool TryNext()
    {
        (_enumerates, IsDamaged) = (false, false);
        return Check(_library.Next(_journal), "cannot read the next entry") > 0;
    }

    public unsafe int Back(int entries)
    {
        _enumerates = false;
        return Check(_library.PreviousSkip(_journal, (ulong)entries), "cannot read backwards");
    }

    public unsafe void SeekTime(long microseconds) =>
        Check(_library.SeekRealtime(_journal, (ulong)Math.Max(0, microseconds)), "cannot seek to a timestamp");

    public unsafe bool TrySeek(string cursor)
    {
        fixed (byte* text = Terminated(cursor))
        {
            var result = _library.SeekCursor(_journal, text);
            return result != ErrorInvalid && Check(result, "cannot seek to a cursor") >= 0;
        }
    }

    public unsafe IReadOnlyList<JournalBoot> ListBoots()
    {
        if (IsNumbered || Matches.Any(match => match.StartsWith($"{BootField}=", StringComparison.Ordinal))
            || ListValues("_MACHINE_ID").Count > 1) return [];
        var (boots, running) = (new List<JournalBoot>(), ReadRunningBoot());
        foreach (var id in ListValues(BootField))
        {
            SetMatches([$"{BootField}={id}"]);
            SeekTime(0);
            // A damaged old file must not stop the source: its boot is listed without times.
            var first = _library.Next(_journal) > 0 && TryTimestamp(out var head) ? head : 0;
            var last = _library.SeekTail(_journal) >= 0 && _library.PreviousSkip(_journal, 1) > 0
                && TryTimestamp(out var tail) ? tail : first;
            boots.Add(new JournalBoot(id, Math.Min(first, last), Math.Max(first, last), IsRunning: id == running));
        }

        SetMatches(Matches);
        return boots;
    }

    public void SelectBoots(IEnumerable<string> ids) =>
        SetMatches([.. Matches, .. ids.Select(id => $"{BootField}={id}")]);

    public unsafe bool IsAt(string cursor)
    {
        fixed (byte* text = Terminated(cursor))
            if (Check(_library.TestCursor(_journal, text), "cannot check the cursor") > 0) return true;
        return TryCursor(out var current) && JournalPlace.IsCopy(current, cursor);
    }

    public unsafe bool TryCursor(out string cursor)
    {
        nint text;
        var result = _library.GetCursor(_journal, &text);
        cursor = result < 0 ? "" : Marshal.PtrToStringUTF8(text)!;
        if (result >= 0) NativeMemory.Free((void*)text);
        return result >= 0;
    }

    public unsafe bool TryTimestamp(out long microseconds)
    {
        ulong time;
        var result = _library.GetRealtime(_journal, &time);
        microseconds = (long)time;
        return result >= 0;
    }

    public unsafe bool TryField(out ReadOnlySpan<byte> field)
    {
        if (!_enumerates) _library.RestartData(_journal);
        _enumerates = true;
        byte* data;
        nuint length;
        var result = _library.EnumerateData(_journal, &data, &length);
        IsDamaged |= result < 0;
        field = result > 0 ? new ReadOnlySpan<byte>(data, (int)Math.Min(length, JournalLines.FieldBytesMax)) : default;
        return result > 0;
    }

    /// <remarks>libsystemd silently skips unusable files when it opens a directory, so each new file is tested by
    /// opening it alone. A file is reported only if it fails in two consecutive checks, because journald may just be
    /// creating it.</remarks>
    public Fault? CheckAccess()
    {
        var (access, before) = (CheckAccess(_path), _openResults);
        NoteFilesChanged(); // relist the files periodically: network mounts send no inotify events
        _openResults = access.Files.ToDictionary(
            file => file, file => before.GetValueOrDefault(file, -1) >= 0 ? 0 : OpenAlone(file));
        return access.Fault ?? _openResults
            .Where(one => one.Value is ErrorTruncated or ErrorDamaged or ErrorUnsupported)
            .Where(one => before.ContainsKey(one.Key))
            .Select(one => JournalFaults.FileSkipped.Create(one.Key).With("error", Text(one.Value))).FirstOrDefault();
    }

    public async ValueTask WaitAsync(TimeSpan limit, CancellationToken cancel)
    {
        await using var stopped = cancel.Register(_wake.Pulse);
        (_watch ??= CreateWatch()).Arm();
        await _wake.WaitAsync(limit);
        cancel.ThrowIfCancellationRequested();
        Refresh();
    }

    public unsafe void Refresh()
    {
        if (Check(_library.Process(_journal), "cannot process journal changes") == FilesChanged) NoteFilesChanged();
    }

    public unsafe void Dispose()
    {
        if (_journal == 0) return;
        _watch?.Dispose();
        _wake.Dispose();
        _library.Close(_journal);
        _journal = 0;
    }

    private void NoteFilesChanged()
    {
        _sequences = null;
        IsOutdated = !Roots.IsSupersetOf(JournalAccess.IdentifyRoots(_path));
    }

    private unsafe DescriptorWatch CreateWatch() => new(_library.GetDescriptor(_journal), _wake);

    private unsafe int OpenAlone(string file)
    {
        var result = OpenFiles([file], out var journal);
        if (result >= 0) _library.Close(journal);
        return FileErrors.IsShortage(-result) ? Check(result, $"cannot open {file}") : result;
    }

    private unsafe int OpenFiles(string[] files, out nint journal)
    {
        var paths = new nint[files.Length + 1]; // ends with a null pointer
        try
        {
            for (var i = 0; i < files.Length; i++) paths[i] = Marshal.StringToCoTaskMemUTF8(files[i]);
            fixed (nint* first = paths, opened = &journal) return _library.OpenFiles(opened, (byte**)first, 0);
        }
        finally
        {
            foreach (var path in paths) Marshal.FreeCoTaskMem(path);
        }
    }

    private static JournalAccess CheckAccess(string path)
    {
        var access = JournalAccess.Of(path);
        return access.CanRead ? access : throw new JournalException(access.Fault!);
    }

    private static unsafe void Prepare(JournalLibrary library, nint journal, JournalSourceOptions options, string name)
    {
        // Truncate longer fields, which also limits their memory.
        library.SetDataThreshold(journal, JournalLines.FieldBytesMax);
        foreach (var match in JournalMatches.Split(options.Matches))
        {
            fixed (byte* text = Terminated(match))
            {
                var result = library.AddMatch(journal, text, 0);
                if (result < 0) throw new JournalException($"matches: \"{match}\": {Text(result)}");
            }
        }

        // Requesting the descriptor starts libsystemd's watches, so that no later change is missed.
        var descriptor = library.GetDescriptor(journal);
        if (descriptor >= 0) return;
        throw new JournalException(JournalFaults.Unreadable.Create()
            .With("error", $"{name} cannot be watched: {Text(descriptor)}").With("watch", true));
    }

    /// <returns>The boot id, or "" if it is unreadable, as under <c>ProcSubset=pid</c>.</returns>
    private static string ReadRunningBoot()
    {
        try
        {
            return File.ReadAllText(RunningBootFile).Trim().Replace("-", "", StringComparison.Ordinal);
        }
        catch (Exception hidden) when (hidden is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    private unsafe void SetMatches(string[] matches)
    {
        _library.FlushMatches(_journal);
        foreach (var match in matches)
        {
            fixed (byte* text = Terminated(match))
                Check(_library.AddMatch(_journal, text, 0), $"cannot add the match {match}");
        }
    }

    /// <returns>All values of a field, whatever the matches are. Empty if a damaged file hides some.</returns>
    private unsafe List<string> ListValues(string field)
    {
        fixed (byte* name = Terminated(field)) Check(_library.QueryUnique(_journal, name), $"cannot list {field}");
        var values = new List<string>();
        while (true)
        {
            byte* data;
            nuint length;
            var result = _library.EnumerateUnique(_journal, &data, &length);
            if (result <= 0) return result == 0 ? values : [];
            values.Add(Encoding.UTF8.GetString(data, (int)length)[(field.Length + 1)..]);
        }
    }

    private int Check(int result, string what) =>
        result >= 0 ? result : throw new JournalException($"{_name}: {what}: {Text(result)}");

    private static string Text(int error) => Marshal.GetPInvokeErrorMessage(-error);

    private static byte[] Terminated(string text) => Encoding.UTF8.GetBytes(text + '\0');
}
