using System.Runtime.InteropServices;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Deliver.Spool;

/// <summary>Prepares the folder of <c>--storage.path</c>. It holds lines that other users may not be allowed to read,
/// so only weir's user gets access. If root owns the folder and shares it with a group, as Kubernetes does with
/// <c>fsGroup</c>, only Weir's files in it are made private.</summary>
internal static partial class StorageFolder
{
    /// <summary>The default of <c>--storage.path</c>.</summary>
    public const string Default = "data-weir/";

    /// <summary>The storage path of the packaged service. After a move to another disk, it is a symbolic
    /// link.</summary>
    public const string OfService = "/var/lib/weir";

    private const string Part = "node";
    private const uint OthersBits = 0x3f; // octal 077
    private const uint Root = 0;
    private const int ReadWriteSearch = 7; // R_OK, W_OK and X_OK of access(2)
    private const int Write = 2; // W_OK

    private const UnixFileMode OwnersFile = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode OwnersFolder = OwnersFile | UnixFileMode.UserExecute;

    private const UnixFileMode OthersWrite = UnixFileMode.GroupWrite | UnixFileMode.OtherWrite;
    private const UnixFileMode Others = OthersWrite | UnixFileMode.GroupRead | UnixFileMode.GroupExecute
        | UnixFileMode.OtherRead | UnixFileMode.OtherExecute;

    /// <summary>The name of the copy of the last valid configuration that was fetched from a server.</summary>
    public const string CopyOfRemote = "remote-configuration";

    /// <summary>The name under which the last valid configurations of <c>remotecfg</c> are stored.</summary>
    public const string Served = "remotecfg";

    /// <summary>The file that records which system log the built-in configuration collects.</summary>
    public const string SystemLog = "system-log";

    /// <summary>A marker file that exists once the built-in configuration has collected its system log.</summary>
    public const string SystemLogCollected = "system-log-collected";

    private const string VolumesOwn = "lost+found"; // at the root of a volume

    private const string Spool = "spool";

    /// <summary>The names of Weir's own files and folders. The storage folder may also contain others.</summary>
    public static readonly IReadOnlyList<string> Kept =
    [
        Spool, "store.db", "store.db-wal", "store.db-shm", "store.db-index", "store.db-index-wal",
        "store.db-index-shm", "store.db-new", "store.db-gaps",
        "store.db-damaged", "store.db-damaged-wal", "store.db-damaged-shm",
        CopyOfRemote, CopyOfRemote + ".before", Served, SystemLog, SystemLogCollected,
        Fleet.Cluster.Enrolment.Membership.FolderName,
    ];

    /// <summary>Sets the umask to 077, so that other users cannot access files that the process creates from now
    /// on.</summary>
    public static void CloseWhatIsMade() => _ = SetMask(OthersBits);

    /// <summary>Creates the storage folder, or removes other users' access to an existing one.</summary>
    /// <exception cref="IOException">The folder cannot be created, belongs to another user, or cannot be made
    /// private.</exception>
    public static void Prepare(string path, ProcessLog log)
    {
        Create(path);
        if (IsLentByRoot(path)) UseAsItIs(path, log);
        else
        {
            TakeOver(path, log);
            CloseFolder(path, IsShared(path), log);
        }

        CheckSpoolOwner(path);
        foreach (var kept in ListUsed(path)) CloseContent(kept, ResolveFolderOf(kept));
    }

    /// <summary>Whether the storage has a membership in a fleet.</summary>
    public static bool HasJoined(string path) =>
        Directory.Exists(Path.Combine(path, Fleet.Cluster.Enrolment.Membership.FolderName));

    /// <summary>Whether this process may create files in an existing folder.</summary>
    public static bool IsWritable(string folder) => Access(folder, ReadWriteSearch) == 0;

    private static void Create(string path)
    {
        try
        {
            Directory.CreateDirectory(path, OwnersFolder);
        }
        catch (UnauthorizedAccessException refused)
        {
            throw new IOException(
                $"{refused.Message} Weir stores its backlog there: specify a folder that this user can write to "
                + "(--storage.path)");
        }
    }

    /// <summary>Lists Weir's existing entries in the folder. Store files that are not writable are skipped, because the
    /// store is optional and must not prevent the start.</summary>
    private static IEnumerable<string> ListUsed(string path) => Kept.Select(name => Path.Combine(path, name))
        .Where(kept => Path.Exists(kept) && !(IsOfStore(kept) && Access(kept, Write) != 0));

    private static bool IsOfStore(string path) =>
        Path.GetFileName(path).StartsWith("store.db", StringComparison.Ordinal);

    /// <summary>Whether the folder contains entries that are not Weir's.</summary>
    private static bool IsShared(string path) => Directory.EnumerateFileSystemEntries(path)
        .Any(entry => Path.GetFileName(entry) is var name && name != VolumesOwn && !Kept.Contains(name));

    private static bool IsLentByRoot(string path) =>
        LibC.EffectiveUser() != Root && OwnerOf(path) == Root && Access(path, ReadWriteSearch) == 0;

    /// <summary>Checks a folder that belongs to root, and leaves its permissions unchanged: only root can restrict
    /// them, and root has chosen who may write there.</summary>
    private static void UseAsItIs(string path, ProcessLog log)
    {
        var mode = File.GetUnixFileMode(path);
        if (mode.HasFlag(UnixFileMode.OtherWrite) && IsShared(path)) throw WritableByOthers(path, mode);
        foreach (var kept in ListUsed(path))
        {
            if (OwnerOf(kept, LibC.AtNoFollow) is not Root and var owner && owner != LibC.EffectiveUser())
                throw OfAnotherUser(kept, owner, ResolveFolderOf(kept));
        }

        log.Write(LogSeverity.Info, Part,
            "the storage path belongs to root: it is left unchanged, and Weir's files in it are private",
            new("path", path), new("mode", Octal(mode)));
    }

    private static void TakeOver(string path, ProcessLog log)
    {
        var (owner, user) = (OwnerOf(path), LibC.EffectiveUser());
        if (owner == user) return;
        if (user == Root) SpoolLock.Check(Path.Combine(path, Spool)); // do not take the folder from a running node
        if (user == Root && !IsShared(path) && ChangeOwner(path, user, uint.MaxValue) == 0)
        {
            log.Write(LogSeverity.Warn, Part,
                "the storage path belonged to another user: changed its owner to the current user",
                new("path", path), new("user_before", owner), new("user", user));
            return;
        }

        // Suggest a subfolder only if that abandons no backlog, and this user may create it.
        var isNew = Access(path, ReadWriteSearch) == 0 && !HasSpool(path);
        throw OfAnotherUser($"the storage path {path}", owner, Resolve(path),
            isNew ? $", or specify a subfolder for Weir to create (--storage.path={Inside(path)})" : "");
    }

    /// <summary>Throws if the spool is not writable and belongs to another user, as after a restore or a copy by
    /// root.</summary>
    private static void CheckSpoolOwner(string path)
    {
        var spool = Path.Combine(path, Spool);
        if (!HasSpool(path) || IsWritable(spool)) return;
        var owner = OwnerOf(spool);
        if (owner != LibC.EffectiveUser()) throw OfAnotherUser(spool, owner, Resolve(path));
    }

    private static IOException OfAnotherUser(string what, uint owner, string target, string alternative = "") => new(
        $"{what} belongs to user {owner}, so weir (user {LibC.EffectiveUser()}) cannot protect its data from other "
        + $"users: {DescribeChown(target)}{alternative}");

    private static string DescribeChown(string target)
    {
        var chown = $"chown -R {LibC.EffectiveUser()} {ShellWord.Quote(target)}";
        var command = InstallationSteps.RunAsRoot(OwnInstallation.Current, chown, OwnContainerId.Read());
        return $"change the owner to weir's user with `{command}`";
    }

    /// <summary>Returns the path for a command. The user's shell has another working directory, and <c>chown -R</c>
    /// does not follow a symbolic link, such as <see cref="OfService"/> after a move.</summary>
    private static string Resolve(string path) => FileOwnership.Find(path)?.RealPath ?? Path.GetFullPath(path);

    /// <summary>Like <see cref="Resolve"/>, but does not follow the entry itself, which another user may have
    /// made.</summary>
    private static string ResolveFolderOf(string entry) =>
        Path.Combine(Resolve(Path.GetDirectoryName(entry)!), Path.GetFileName(entry));

    private static IOException WritableByOthers(string path, UnixFileMode mode) => new(
        $"other users can write to the storage path {path} (mode {Octal(mode)}), and it contains unrelated files: give "
        + $"weir a folder of its own (--storage.path={Inside(path)})"
        + (HasSpool(path) ? $", and move {Path.Combine(path, Spool)} into it: it contains the backlog" : ""));

    private static bool HasSpool(string path) => Directory.Exists(Path.Combine(path, Spool));

    private static string Inside(string path) => Path.Combine(path, "weir");

    private static void CloseFolder(string path, bool isShared, ProcessLog log)
    {
        var mode = File.GetUnixFileMode(path);
        if ((mode & Others) == 0) return;
        if (!isShared)
        {
            Close(path, OwnersFolder, Resolve(path));
            log.Write(LogSeverity.Warn, Part,
                "the storage path was accessible to other users: restricted its permissions",
                new("path", path), new("mode_before", Octal(mode)), new("mode", Octal(OwnersFolder)));
        }
        else if ((mode & OthersWrite) != 0) throw WritableByOthers(path, mode);
        else
        {
            log.Write(LogSeverity.Warn, Part,
                "the storage path contains unrelated files and is accessible to other users: it is left unchanged, and "
                + "Weir's files in it are private; a dedicated folder is recommended",
                new("path", path), new("mode", Octal(mode)));
        }
    }

    /// <inheritdoc cref="Close" path="/param"/>
    private static void CloseContent(string path, string top)
    {
        if (Directory.Exists(path))
        {
            Close(path, OwnersFolder, top);
            foreach (var entry in Directory.EnumerateFileSystemEntries(path)) CloseContent(entry, top);
        }
        else if (File.Exists(path)) Close(path, OwnersFile, top);
    }

    /// <param name="top">The path whose owner the remedy changes, so that one command fixes all files in it.</param>
    private static void Close(string path, UnixFileMode mode, string top)
    {
        var before = File.GetUnixFileMode(path);
        if ((before & Others) == 0) return;
        try
        {
            File.SetUnixFileMode(path, mode);
        }
        catch (UnauthorizedAccessException)
        {
            // Accept a file that a run as root left behind, and that the volume shares with its group (fsGroup).
            if (OwnerOf(path) == Root && before.HasFlag(UnixFileMode.GroupWrite)
                && !before.HasFlag(UnixFileMode.OtherWrite)) return;
            // The file belongs to another user, so a chmod alone would lock Weir out too.
            throw new IOException(
                $"{path} is accessible to other users (mode {Octal(before)}) and weir cannot restrict it: "
                + DescribeChown(top));
        }
    }

    public static unsafe uint OwnerOf(string path, int flags = 0)
    {
        StatxBuffer buffer;
        if (LibC.Statx(LibC.AtCurrentDirectory, path, flags, LibC.StatxBasicAndBirth, &buffer) == 0) return buffer.User;
        throw new IOException($"{path}: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}");
    }

    private static string Octal(UnixFileMode mode) => Convert.ToString((int)mode, 8).PadLeft(4, '0');

    [LibraryImport("libc", EntryPoint = "umask")]
    private static partial uint SetMask(uint mask);

    [LibraryImport("libc", EntryPoint = "access", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Access(string path, int mode);

    [LibraryImport("libc", EntryPoint = "chown", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int ChangeOwner(string path, uint user, uint group);
}
