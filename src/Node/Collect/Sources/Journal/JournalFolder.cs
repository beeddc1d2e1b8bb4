using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Sources.Journal;

/// <param name="SequenceId">The sequence id in the file's header. The next file inherits it at a rotation.</param>
internal sealed record JournalFile(string Path, FileIdentity Identity, long Born, string SequenceId)
{
    public string Id => CreateId(Identity, Born);

    /// <summary>Builds a file's id from its inode number and creation time. The id survives a rotation, and a reboot
    /// that changes the device number.</summary>
    public static string CreateId(FileIdentity identity, long born) => $"{identity.Inode:x}-{born:x}";

    public bool IsAtPath() =>
        FileFacts.TryRead(Path, out var facts, out _) && facts.Identity == Identity && facts.Born == Born;
}

/// <summary>The journal files that one producer fills in order, such as those of journald or of one remote host. Each
/// sequence needs its own cursor, because libsystemd skips the entries of other sequences that are older than the
/// cursor.</summary>
internal sealed record JournalSequence(string Name, IReadOnlyList<JournalFile> Files)
{
    public const string Journald = "journald";

    /// <summary>The sequences of a journal whose files are not listed: a single journald sequence without
    /// files.</summary>
    public static readonly IReadOnlyList<JournalSequence> OfHost = [new(Journald, [])];

    /// <summary>Some files of the journal cannot be read, and they may belong to this sequence.</summary>
    public bool IsPartial { get; init; }

    /// <summary>When each file that cannot be read was last written, in microseconds, by its id.</summary>
    public IReadOnlyDictionary<string, long> Unreadable { get; init; } = new Dictionary<string, long>();

    /// <summary>The readable files of all sequences.</summary>
    public IReadOnlyList<JournalFile> AllFiles { get; init; } = [];

    /// <summary>Whether these are journald's own files. They are grouped by name and not by sequence id, because
    /// journald writes to several files at once, and may start a new sequence at each boot.</summary>
    public bool IsJournald => Name.StartsWith(Journald, StringComparison.Ordinal);
}

/// <summary>Groups the files of a journal folder into sequences.</summary>
/// <param name="folder">"" is this host's journal, which is one sequence.</param>
/// <param name="isUsable">Whether libsystemd can open a file.</param>
/// <seealso href="docs/formats/journal-positions.md"/>
internal sealed class JournalFolder(string folder, Predicate<string> isUsable)
{
    private const int ListingsMax = 50;

    private Dictionary<string, JournalFile> _known = [];

    private string Name => string.Join(" or ", JournalAccess.GetRoots(folder));

    /// <exception cref="JournalException">The folder or a file cannot be read now.</exception>
    public IReadOnlyList<JournalSequence> ListSequences()
    {
        try
        {
            // Repeat the listing until it is stable. A listing during a rotation may lack the renamed file, whose
            // entries would then be skipped.
            for (var listings = 0; listings < ListingsMax; listings++)
            {
                var access = JournalAccess.Of(folder);
                var listing = access.Folders.SelectMany(ListPaths);
                var paths = listing.ToList();
                var files = paths.Select(TryDescribe).OfType<JournalFile>().ToList();
                _known = files.ToDictionary(file => file.Path);
                var unreadable = ReadWriteTimes(paths.Where(path => !_known.ContainsKey(path)));
                if (!paths.SequenceEqual(listing)) continue;
                return Group(files).ConvertAll(sequence => sequence with
                {
                    IsPartial = access.Fault is not null, Unreadable = unreadable, AllFiles = files,
                });
            }
        }
        catch (IOException failed) when (failed is not JournalException)
        {
            throw new JournalException($"{Name} cannot be read: {failed.Message}");
        }

        throw new JournalException($"the files in {Name} change faster than they can be listed");
    }

    /// <param name="path">The directory; "" is this host's journal.</param>
    /// <returns>Null for each file that cannot be opened. Empty if the files cannot be listed now.</returns>
    public static List<JournalHeader?> ListHeaders(string path)
    {
        var paths = JournalAccess.GetRoots(path).SelectMany(ListPaths);
        try
        {
            for (var listings = 0; listings < ListingsMax; listings++)
            {
                var listed = paths.ToList();
                var headers = listed.ConvertAll(JournalHeader.TryRead);
                if (listed.SequenceEqual(paths)) return headers;
            }
        }
        catch (IOException)
        {
            // Return no headers, because an incomplete listing would make files look removed.
        }

        return [];
    }

    private static Dictionary<string, long> ReadWriteTimes(IEnumerable<string> paths)
    {
        var times = new Dictionary<string, long>();
        foreach (var path in paths)
        {
            if (FileFacts.TryRead(path, out var facts, out _))
                times[JournalFile.CreateId(facts.Identity, facts.Born)] = facts.Modified / 1000;
        }

        return times;
    }

    /// <summary>Returns nothing for a missing or denied folder, which <see cref="JournalAccess"/> reports.</summary>
    private static string[] ListEntries(string path)
    {
        try
        {
            return Directory.GetFileSystemEntries(path);
        }
        catch (Exception unlisted) when (unlisted is DirectoryNotFoundException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    public static bool IsOfJournald(string path)
    {
        var stem = Path.GetFileNameWithoutExtension(path).Split('@')[0];
        return stem == "system" || (stem.Split('-') is ["user", var user] && user.All(char.IsAsciiDigit));
    }

    private List<JournalSequence> Group(List<JournalFile> files)
    {
        if (folder.Length == 0) return [new JournalSequence(JournalSequence.Journald, files)];
        // Assign files to journald's sequence by their sequence id, so that a copy of one of its files under another
        // name is not read twice.
        var names = new Dictionary<string, string>();
        foreach (var file in files.Where(file => IsOfJournald(file.Path)))
        {
            var machine = Path.GetDirectoryName(Path.GetRelativePath(folder, file.Path));
            names.TryAdd(file.SequenceId, Path.Join(JournalSequence.Journald, machine));
        }

        return [.. files.GroupBy(file => names.GetValueOrDefault(file.SequenceId, file.SequenceId))
            .Select(group => new JournalSequence(group.Key, [.. group]))];
    }

    /// <summary>Lists the journal files that libsystemd would read: those in the folder, and in its subfolders that are
    /// named by a machine id.</summary>
    private static List<string> ListPaths(string folder) =>
    [
        .. ListEntries(folder)
            .SelectMany(path => Guid.TryParse(Path.GetFileName(path), out _) ? ListEntries(path) : [path])
            .Where(path => Path.GetExtension(path) is ".journal" or ".journal~").Order(StringComparer.Ordinal),
    ];

    /// <summary>Describes a journal file, or returns null if it cannot be used. A file that is already known is
    /// returned even after its permission is withdrawn, because libsystemd still has it open.</summary>
    private JournalFile? TryDescribe(string path)
    {
        if (_known.TryGetValue(path, out var known) && known.IsAtPath()) return known;
        using var handle = NativeFile.TryOpen(path, out var error);
        if (FileErrors.IsShortage(error)) throw new IOException(FileErrors.Text(error));
        if (handle is null) return null;
        var facts = FileFacts.Of(handle);
        if (facts.Kind != FileKind.Regular || !isUsable(path)) return null;
        Span<byte> id = stackalloc byte[JournalHeader.SequenceIdBytes];
        return RandomAccess.Read(handle, id, JournalHeader.SequenceIdOffset) < id.Length
            ? null : new JournalFile(path, facts.Identity, facts.Born, Convert.ToHexStringLower(id));
    }
}
