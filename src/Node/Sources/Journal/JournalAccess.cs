namespace Weir.Node.Sources.Journal;

/// <summary>Whether journal files are there and this user may read them: libsystemd passes over what it may not read
/// without a word.</summary>
/// <param name="CanRead">At least one file can be read.</param>
/// <param name="Problem">"": all of them can be.</param>
/// <param name="Remedy">What to do about it; "" where there is nothing but to wait.</param>
internal sealed record JournalAccess(bool CanRead, string Problem, string Remedy)
{
    private const string MachineIdFile = "/etc/machine-id";

    private const string Group = "add the user to the systemd-journal group (usermod -aG systemd-journal USER; "
        + "in a container, use --group-add with the group's ID) and restart weir";

    private const string Persistent = "/var/log/journal";
    private const string Runtime = "/run/log/journal";

    /// <summary>The problem and its remedy; "" for none.</summary>
    public string Text => Remedy.Length == 0 ? Problem : $"{Problem}: {Remedy}";

    /// <param name="path">The directory; "" is this host's journal.</param>
    public static JournalAccess Of(string path)
    {
        if (path.Length > 0)
            return Directory.Exists(path) ? OfDirectories([path], path) : new JournalAccess(false,
                $"directory {path} does not exist or is not accessible", "in a container, mount it from the host");
        return OfHost(Persistent, Runtime, MachineId());
    }

    /// <summary>libsystemd reads this machine's persistent journal, and the volatile journal under any machine
    /// id.</summary>
    /// <param name="machine">"": unknown.</param>
    internal static JournalAccess OfHost(string persistent, string runtime, string machine)
    {
        var both = $"{persistent} or {runtime}";
        if (!Directory.Exists(persistent) && !Directory.Exists(runtime))
            return new JournalAccess(false, $"no journal found in {both}",
                "in a container, mount the host's journal directory and /etc/machine-id read-only");
        var own = new[] { persistent, runtime }.Select(folder => Path.Combine(folder, machine))
            .Where(folder => machine.Length > 0 && Directory.Exists(folder)).ToList();
        var read = own.Union(ListMachines(runtime)).ToList();
        if (own.Count > 0 || (read.Count > 0 && ListMachines(persistent).Count == 0)) return OfDirectories(read, both);
        var canRead = OfDirectories(read, both).CanRead;
        return machine.Length == 0
            ? new JournalAccess(canRead, $"{MachineIdFile} cannot be read; it identifies this host's journal",
                "in a container, mount it read-only from the host")
            : new JournalAccess(canRead, $"no journal for this machine ({machine}) in {persistent}",
                $"in a container, also mount the host's {MachineIdFile}; for another machine's journal, set path");
    }

    /// <summary>Lists the folders that are named by a machine id. Those of namespaces have a suffix.</summary>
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

    private static JournalAccess OfDirectories(IEnumerable<string> directories, string name)
    {
        var (readable, refused) = (0, 0);
        foreach (var directory in directories) Count(directory, ref readable, ref refused);
        if (refused == 0 && readable == 0) return new JournalAccess(false, $"{name}: no journal file yet", "");
        if (refused == 0) return new JournalAccess(true, "", "");
        return readable > 0
            ? new JournalAccess(true, $"{name}: {refused} of {readable + refused} files are skipped, "
                + $"because user {Environment.UserName} lacks read permission", Group)
            : new JournalAccess(false, $"{name}: user {Environment.UserName} lacks read permission", Group);
    }

    private static void Count(string directory, ref int readable, ref int refused)
    {
        try
        {
            foreach (var file in Directory.EnumerateFiles(directory, "*.journal", SearchOption.AllDirectories))
            {
                if (CanOpen(file)) readable++;
                else refused++;
            }
        }
        catch (UnauthorizedAccessException)
        {
            refused++;
        }
        catch (IOException)
        {
            // It was removed while it was looked at: the next look sees.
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
            return true; // gone by now; nothing is refused
        }
    }

    private static string MachineId()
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
