using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Node.Collect.Sources.Journal;

/// <summary><c>loki.source.journal</c> reads the systemd journal.</summary>
[Component("loki.source.journal")]
public sealed record JournalSourceOptions : IValidated
{
    /// <summary>Receivers of the lines.</summary>
    [Argument("forward_to", Required = true)]
    public IReadOnlyList<ILogsReceiver> ForwardTo { get; init; } = [];

    /// <summary>Whether a line is a JSON object with all fields. Otherwise it is the field <c>MESSAGE</c>.</summary>
    [Argument("format_as_json")]
    public bool FormatAsJson { get; init; }

    /// <summary>Entries that are older than this are not read at the first start.</summary>
    [Range(Min = "0s"), Clamped]
    [Argument("max_age")]
    public TimeSpan MaxAge { get; init; } = TimeSpan.FromHours(7);

    /// <summary>Directory with journal files. When it is empty, the journal of this host.</summary>
    [Argument("path")]
    public string Path { get; init; } = "";

    /// <summary>Journal namespaces to read besides the main journal; <c>"*"</c> selects all. Their lines get the label
    /// <c>journal_namespace</c>. <c>weir status</c> shows a note for namespaces that no component reads. Setting this
    /// argument to <c>[]</c> turns the note off.</summary>
    [Argument("namespaces")]
    public IReadOnlyList<string>? Namespaces { get; init; }

    /// <summary>Space-separated <c>FIELD=value</c> conditions. An entry must match at least one condition for each
    /// field.</summary>
    [Argument("matches")]
    public string Matches { get; init; } = "";

    /// <summary>Relabeling rules for each entry. Each field is available as <c>__journal_</c> followed by its lowercase
    /// name.</summary>
    [Argument("relabel_rules")]
    public RelabelRules RelabelRules { get; init; } = RelabelRules.Empty;

    /// <summary>Labels for every line. The label <c>job</c> is the id of the component if it is not set here.</summary>
    [Argument("labels")]
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>Continues where Promtail stopped, if the journal has no position in Weir.</summary>
    [Block("legacy_position")]
    public LegacyPositionOptions? LegacyPosition { get; init; }

    /// <summary>Whether the component reads this host's journal. Promtail configurations usually name its folder
    /// explicitly.</summary>
    internal bool IsLocal => Path.TrimEnd('/') is "" or "/var/log/journal" or "/run/log/journal"
        or "/var/run/log/journal" or "/rootfs/var/log/journal" or "/rootfs/run/log/journal";

    /// <summary>Whether both sets of options select the same entries.</summary>
    internal bool ReadsLike(JournalSourceOptions other) =>
        Path == other.Path && Matches == other.Matches && OptionEquality.AreEqual(Namespaces, other.Namespaces);

    internal bool Selects(string space) => Namespaces?.Any(name => name == "*" || name == space) == true;

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Path.Length > 0 && !Path.StartsWith('/'))
            problems.Warn("path", $"\"{Path}\" is not an absolute path", "specify a path that begins with /");
        foreach (var name in Namespaces ?? [])
        {
            if (name != "*" && (name.Length == 0 || name.AsSpan().ContainsAny("*/, ")))
                problems.Add("namespaces", $"\"{name}\" is not a namespace", "use a value of LogNamespace=, or \"*\"");
        }

        if (JournalMatches.ProblemOf(Matches) is { } problem)
            problems.Add("matches", problem, "use FIELD=value pairs separated by spaces, as with journalctl");
    }
}

/// <summary><c>legacy_position</c> names a position of Promtail.</summary>
public sealed record LegacyPositionOptions
{
    /// <summary>Promtail's positions file.</summary>
    [Argument("file", Required = true)]
    public string File { get; init; } = "";

    /// <summary>Name of the job that read the journal.</summary>
    [Argument("name", Required = true)]
    public string Name { get; init; } = "";
}
