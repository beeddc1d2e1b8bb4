using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.Sources.Journal;

/// <summary>Whether journal files exist, and whether this user may read them. libsystemd silently skips files that it
/// may not read.</summary>
/// <param name="CanRead">At least one file can be read.</param>
/// <param name="Fault">Null if all files can be read.</param>
internal sealed record JournalAccess(bool CanRead, Fault? Fault)
{
    public const string Persistent = "/var/log/journal";
    public const string Runtime = "/run/log/journal";

    private const string MachineIdFile = "/etc/machine-id";

    /// <summary>All journal files, if all of them can be opened.</summary>
    public IReadOnlyList<string> Files { get; private init; } = [];

    /// <summary>The folders in which libsystemd looks for files.</summary>
    public IReadOnlyList<string> Folders { get; private init; } = [];

    /// <param name="path">The directory; "" is this host's journal.</param>
    public static JournalAccess Of(string path)
    {
        if (path.Length == 0) return OfHost(Persistent, Runtime, MachineId());
        var isDenied = !FileFacts.TryRead(path, out var facts, out var error) && error == LibC.ErrorAccess;
        return isDenied || facts.Kind == FileKind.Directory
            ? OfDirectories([path], path) : new(false, JournalFaults.Missing.Create(path).With("named", true));
    }

    public static string[] GetRoots(string path) => path.Length == 0 ? [Persistent, Runtime] : [path];

    /// <summary>Whether the path is in one of the folders to which this host's journald writes. A copy of a journal
    /// elsewhere may lack some of its files on purpose.</summary>
    public static bool IsOfHost(string path) => path.Length == 0
        || Array.Exists(GetRoots(""), root => $"{path}/".StartsWith($"{root}/", StringComparison.Ordinal));

    /// <summary>Identifies the top folders that exist now. libsystemd watches only those that it found when it opened
    /// the journal.</summary>
    public static HashSet<(FileIdentity Identity, long Born)> IdentifyRoots(string path)
    {
        HashSet<(FileIdentity, long)> found = [];
        foreach (var root in GetRoots(path))
            if (FileFacts.TryRead(root, out var facts, out _)) found.Add((facts.Identity, facts.Born));
        return found;
    }

    /// <summary>Checks access to this host's journal, in the folders that libsystemd reads: the persistent journal of
    /// this machine id, and the volatile journal of any machine id.</summary>
    /// <param name="machine">The machine id, or "" if it is unknown.</param>
    internal static JournalAccess OfHost(string persistent, string runtime, string machine)
    {
        var both = $"{persistent} or {runtime}";
        if (FileFacts.IsMissing(persistent) && FileFacts.IsMissing(runtime))
            return new(false, JournalFaults.Missing.Create(both).With("host", true));
        var own = new[] { persistent, runtime }.Select(folder => Path.Combine(folder, machine))
            .Where(folder => machine.Length > 0 && !FileFacts.IsMissing(folder)).ToList();
        var read = own.Union(ListMachines(runtime)).ToList();
        if (own.Count > 0 || (read.Count > 0 && ListMachines(persistent).Count == 0)) return OfDirectories(read, both);
        var unknown = JournalFaults.MachineUnknown.Create(persistent);
        return OfDirectories(read, both) with
        {
            Fault = machine.Length == 0 ? unknown.With("file", MachineIdFile) : unknown.With("machine", machine),
        };
    }

    /// <summary>Lists the subfolders whose name is a machine id. The folders of journal namespaces are left out,
    /// because their names have a suffix after the id.</summary>
    private static List<string> ListMachines(string directory)
    {
        try
        {
            return [.. Directory.EnumerateDirectories(directory)
                .Where(folder => Guid.TryParseExact(Path.GetFileName(folder), "N", out _))];
        }
        catch (Exception unlisted) when (unlisted is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private static JournalAccess OfDirectories(List<string> directories, string name)
    {
        var files = new List<string>();
        var refused = new List<string>();
        foreach (var directory in directories) List(directory, files, refused);
        var access = new JournalAccess(CanRead: files.Count > 0, Fault: null) { Folders = directories };
        if (refused.Count == 0 && files.Count > 0) return access with { Files = files };
        if (refused.Count == 0) return access with { Fault = JournalFaults.Missing.Create(name).With("empty", true) };
        var denied = JournalDenial.Describe(name, refused[0]);
        if (files.Count > 0) denied = denied.With("denied", refused.Count).With("files", files.Count + refused.Count);
        return access with { Fault = denied };
    }

    /// <param name="refused">Receives the paths of the files and folders that deny access.</param>
    private static void List(string directory, List<string> readable, List<string> refused)
    {
        try
        {
            foreach (var file in Directory.EnumerateFiles(directory, "*.journal"))
            {
                if (CanOpen(file)) readable.Add(file);
                else refused.Add(file);
            }

            foreach (var folder in Directory.EnumerateDirectories(directory)) List(folder, readable, refused);
        }
        catch (UnauthorizedAccessException)
        {
            refused.Add(directory);
        }
        catch (IOException)
        {
            // The folder was removed during the listing. The next check reflects that.
        }
    }

    private static bool CanOpen(string file)
    {
        try
        {
            using var handle = File.OpenHandle(file, share: FileShare.ReadWrite | FileShare.Delete);
            return true;
        }
        catch (UnauthorizedAccessException)
        {
            return false;
        }
        catch (IOException)
        {
            return true; // the file is gone, which is not a denial
        }
    }

    /// <returns>The machine id, or "" if it cannot be read.</returns>
    public static string MachineId()
    {
        try
        {
            return File.ReadAllText(MachineIdFile).Trim();
        }
        catch (IOException)
        {
            return "";
        }
        catch (UnauthorizedAccessException)
        {
            return "";
        }
    }
}
