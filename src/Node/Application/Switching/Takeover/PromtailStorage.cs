using Weir.Node.Deliver.Spool;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Application.Switching.Takeover;

/// <summary>Chooses the storage path of a node that replaces Promtail and has no <c>--storage.path</c>.</summary>
/// <remarks>An existing spool always stays in use. A new one goes beside the positions file, where Promtail's user can
/// write, unless a reboot would delete it there.</remarks>
/// <param name="variable">Reads the environment.</param>
internal sealed class PromtailStorage(Func<string, string?> variable)
{
    private const string Name = "weir";
    private const string UsualPositions = "positions.yaml";
    private const string ServiceState = "STATE_DIRECTORY";

    /// <summary>Folders that a reboot, a periodic cleanup or <c>PrivateTmp</c> empties.</summary>
    public IReadOnlyList<string> TemporaryFolders { get; init; } = ["/tmp", "/var/tmp", "/run", "/var/run", "/dev/shm"];

    /// <summary>Lists the volumes of this container. They outlive it, whatever their path is.</summary>
    public Func<IEnumerable<string>> ListVolumes { get; init; } = ReadVolumes;

    public bool IsTemporary(string path) => TemporaryFolders.Any(folder => IsWithin(path, folder));

    /// <param name="positions">The absolute path of Promtail's positions file.</param>
    public StorageChoice Choose(string positions)
    {
        var folder = Path.GetDirectoryName(positions)!;
        var beside = FindBeside(folder, Path.GetFileName(positions));
        if (!IsTemporary(folder)) return new(beside);
        var state = variable(ServiceState)?.Split(':')[0];
        if (string.IsNullOrEmpty(state))
        {
            if (ListVolumes().Any(volume => IsTemporary(volume) && IsWithin(folder, volume))) return new(beside);
            // Outside a service, a subfolder of a temporary folder is usually a scratch folder, whose state should be
            // deleted with it.
            if (!TemporaryFolders.Contains(folder)) return new(beside, Describe(beside, null), IsScratch: true);
            state = FindUserState();
        }

        if (state is null) return new(beside, Describe(beside, null));
        var durable = Path.Combine(state, GetFolderName(positions));
        if (HasSpool(durable)) return new(durable);
        if (!TryCreate(HasSpool(beside) ? state : durable)) return new(beside, Describe(beside, null));
        return HasSpool(beside) ? new(beside, Describe(beside, durable)) : new(durable);
    }

    /// <summary>Returns the folder name for a storage that is not beside its positions file.</summary>
    public static string GetFolderName(string positions) => Name + positions.Replace('/', '-');

    /// <summary>Finds the storage beside a positions file. Each positions file in a folder has its own storage, but an
    /// existing folder <c>weir</c> can belong to any of them.</summary>
    private static string FindBeside(string folder, string file)
    {
        var (plain, named) = (Path.Combine(folder, Name), Path.Combine(folder, $"{Name}-{file}"));
        if (HasSpool(named)) return named;
        if (!HasSpool(plain)) return file == UsualPositions ? plain : named;
        var (path, digest) = SeenPositions.Read(SpoolOf(plain)).FirstOrDefault();
        if (path is null || Path.GetFileName(path) == file) return plain;
        var wasRenamed = digest != SeenPositions.Missing && !File.Exists(path)
            && digest == SeenPositions.ComputeDigest(Path.Combine(folder, file));
        return wasRenamed ? plain : named;
    }

    private string? FindUserState() =>
        variable("XDG_STATE_HOME") is ['/', ..] state ? state
        : Environment.IsPrivilegedProcess ? "/var/lib"
        : variable("HOME") is ['/', ..] home ? Path.Combine(home, ".local", "state") : null;

    private static Fault Describe(string storage, string? durable) =>
        NodeFaults.TemporaryStorage.Create(storage).With("durable", durable).With("no_durable", durable is null);

    private static bool TryCreate(string folder)
    {
        try
        {
            Directory.CreateDirectory(
                folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            return true;
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static IEnumerable<string> ReadVolumes()
    {
        var mounts = File.ReadAllLines("/proc/self/mounts").Select(line => line.Split(' ')).ToList();
        var isContainer = File.Exists("/.dockerenv") || File.Exists("/run/.containerenv")
            || mounts.Exists(mount => mount is [_, "/", "overlay", ..]);
        return mounts.Where(mount => isContainer && mount is [_, _, not "tmpfs", ..]).Select(mount => mount[1]);
    }

    public static bool IsWithin(string path, string folder) =>
        $"{path}/".StartsWith($"{folder}/", StringComparison.Ordinal);

    public static bool HasSpool(string storage) => StoppedSpool.Exists(SpoolOf(storage));

    private static string SpoolOf(string storage) => Path.Combine(storage, "spool");
}

/// <param name="Path">The storage path.</param>
/// <param name="Warning">Why the path is unsafe, with the remedy; null if it is safe.</param>
/// <param name="IsScratch">The warning is only logged, and does not appear in <c>weir status</c>.</param>
internal sealed record StorageChoice(string Path, Fault? Warning = null, bool IsScratch = false);
