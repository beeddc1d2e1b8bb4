namespace Weir.Node.Collect.Sources.Journal;

/// <summary>The journal of the units that have <c>LogNamespace=NAME</c>, in a folder <c>MACHINE.NAME</c>. libsystemd
/// leaves such folders out when it reads the folder above.</summary>
/// <remarks>journald never flushes a namespace's volatile journal into its persistent one. So the two folders have no
/// entry in common, and each is read as a journal of its own.</remarks>
internal sealed record JournalNamespace(string Name, string Folder)
{
    private const string Label = "journal_namespace";

    /// <summary>Lists the namespaces beside a journal.</summary>
    /// <param name="path">The directory; "" is this host's journal.</param>
    public static List<JournalNamespace> List(string path) =>
        path.Length > 0 ? ListIn(path, machine: null)
        : ListOfHost(JournalAccess.Persistent, JournalAccess.Runtime, JournalAccess.MachineId());

    /// <summary>Lists this host's namespaces. Persistent journals must match the machine id, because a host that was
    /// cloned from an image keeps the journals of the image's id.</summary>
    internal static List<JournalNamespace> ListOfHost(string persistent, string runtime, string machine) =>
        [.. ListIn(persistent, machine), .. ListIn(runtime, machine: null)];

    /// <summary>Derives the options that read this journal from those of the component.</summary>
    /// <remarks>The <c>journal_namespace</c> label gives each journal its own streams. Loki rejects lines that are an
    /// hour behind the newest of their stream, so one journal's backlog could not share a stream with another's live
    /// lines.</remarks>
    public JournalSourceOptions Apply(JournalSourceOptions options) => options with
    {
        Path = Folder,
        Labels = new Dictionary<string, string>(options.Labels) { [Label] = Name },
        LegacyPosition = null,
    };

    /// <param name="machine">The machine id to match, or null for any.</param>
    private static List<JournalNamespace> ListIn(string root, string? machine)
    {
        var found = new List<JournalNamespace>();
        try
        {
            foreach (var folder in Directory.GetDirectories(root).Order(StringComparer.Ordinal))
            {
                if (Path.GetFileName(folder).Split('.', 2) is not [var id, var name]) continue;
                if (Guid.TryParseExact(id, "N", out _) && (machine is null || id == machine))
                    found.Add(new JournalNamespace(name, Path.GetFullPath(folder)));
            }
        }
        catch (Exception unlisted) when (unlisted is IOException or UnauthorizedAccessException)
        {
            // Ignore a missing or denied folder. The reader of the main journal reports it.
        }

        return found;
    }
}
