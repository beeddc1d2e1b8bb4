using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Configuration.Recovery;

/// <summary>How to handle a statement that occurs in real configurations, but is not valid in Alloy.</summary>
internal enum ForeignVerdict
{
    /// <summary>The statement is dropped with a warning, because nothing depends on it.</summary>
    Ignored,

    /// <summary>The statement is accepted under its correct name, with a warning.</summary>
    Renamed,

    /// <summary>The statement is an error, because it cannot be translated on its own.</summary>
    Refused,
}

/// <summary>A known misplaced statement: a Promtail setting, an argument of another block, or one with a wrong
/// name.</summary>
/// <param name="Block">The name of the enclosing block; empty for the top level.</param>
/// <param name="Name">The statement's name; <c>*</c> for any name that the block does not have.</param>
/// <param name="Verdict">How the statement is handled.</param>
/// <param name="Message">The error text, which follows the statement's name.</param>
/// <param name="Hint">What to write instead. For a renamed statement, this is the new name.</param>
internal sealed record ForeignStatement(
    string Block, string Name, ForeignVerdict Verdict, string Message, string Hint)
{
    private const string Any = "*";
    private const string Promtail = "is a section of a Promtail configuration";

    private const string Convert =
        "run the Promtail file unchanged with --config.format=promtail, or convert it: weir convert --from promtail";

    private const string Positions = "has no effect: positions are stored together with the lines they cover";
    private const string PositionsHint = "remove it; --storage.path sets where the node stores them";
    private const string InEndpoint = "belongs to an endpoint";
    private const string StagesOfMatch = "is not needed: put the stages directly in stage.match";

    /// <summary>All known misplaced statements.</summary>
    public static IReadOnlyList<ForeignStatement> All { get; } =
    [
        new("", "clients", ForeignVerdict.Refused, Promtail, Convert),
        new("", "client", ForeignVerdict.Refused, Promtail, Convert),
        new("", "positions", ForeignVerdict.Refused, Promtail, Convert),
        new("", "scrape_configs", ForeignVerdict.Refused, Promtail, Convert),
        new("", "limits_config", ForeignVerdict.Refused, Promtail, Convert),
        new("", "target_config", ForeignVerdict.Refused, Promtail, Convert),

        new("loki.source.docker", "positions_path", ForeignVerdict.Ignored, Positions, PositionsHint),
        new("loki.source.docker", "positions_file", ForeignVerdict.Ignored, Positions, PositionsHint),
        new("loki.source.docker", "positions", ForeignVerdict.Ignored, Positions, PositionsHint),
        new("loki.source.journal", "positions_path", ForeignVerdict.Ignored, Positions, PositionsHint),
        new("loki.source.file", "positions_path", ForeignVerdict.Ignored, Positions,
            PositionsHint + "; legacy_positions_file imports a Promtail positions file"),
        new("loki.source.file", "positions_file", ForeignVerdict.Ignored, Positions,
            PositionsHint + "; legacy_positions_file imports a Promtail positions file"),

        new("endpoint", "batchwait", ForeignVerdict.Renamed, "is Promtail's name for batch_wait", "batch_wait"),
        new("endpoint", "batchsize", ForeignVerdict.Renamed, "is Promtail's name for batch_size", "batch_size"),
        new("endpoint", "timeout", ForeignVerdict.Renamed, "is Promtail's name for remote_timeout", "remote_timeout"),
        new("loki.write", "labels", ForeignVerdict.Renamed, "is called external_labels here", "external_labels"),
        new("loki.process", "stage.labeldrop", ForeignVerdict.Renamed, "is Promtail's name for stage.label_drop",
            "stage.label_drop"),
        new("loki.process", "stage.non_indexed_labels", ForeignVerdict.Renamed,
            "is the former name of stage.structured_metadata", "stage.structured_metadata"),
        new("loki.process", "stage.labelallow", ForeignVerdict.Renamed, "is Promtail's name for stage.label_keep",
            "stage.label_keep"),

        new("endpoint", "backoff_config", ForeignVerdict.Refused, "is a Promtail setting",
            "write min_backoff_period, max_backoff_period and max_backoff_retries"),
        new("endpoint", "external_labels", ForeignVerdict.Refused, "belongs to loki.write, not to an endpoint",
            "move it out of endpoint { … }: it applies to all endpoints"),
        new("loki.write", "url", ForeignVerdict.Refused, InEndpoint, "endpoint { url = … }"),
        new("loki.write", "basic_auth", ForeignVerdict.Refused, InEndpoint, "endpoint { basic_auth { … } }"),
        new("loki.write", "headers", ForeignVerdict.Refused, InEndpoint, "endpoint { headers = { … } }"),
        new("loki.source.file", "path", ForeignVerdict.Refused, "is a label of a target",
            "targets = [{__path__ = \"…\"}]"),
        new("loki.source.file", "__path__", ForeignVerdict.Refused, "is a label of a target",
            "targets = [{__path__ = \"…\"}]"),
        new("loki.source.file", "labels", ForeignVerdict.Refused, "belong in each target",
            "targets = [{__path__ = \"…\", job = \"…\"}]"),
        new("loki.source.docker", "relabel_configs", ForeignVerdict.Refused, "is a Promtail setting",
            "write the rules into a loki.relabel and refer to them: relabel_rules = loki.relabel.NAME.rules"),
        new("discovery.docker", "filters", ForeignVerdict.Refused, "is a Promtail setting",
            "write a block for each: filter { name = … then values = […] }"),
        new("loki.process", "pipeline_stages", ForeignVerdict.Refused, "is a Promtail setting",
            "write each stage as a block: stage.json { … }"),
        new("loki.process", "labels", ForeignVerdict.Refused, "is not an argument of a pipeline",
            "stage.static_labels { values = { … } }"),
        new("stage.match", "stages", ForeignVerdict.Refused, StagesOfMatch, "remove the wrapper around them"),
        new("stage.match", "pipeline_stages", ForeignVerdict.Refused, StagesOfMatch, "remove the wrapper around them"),
        new("stage.labels", Any, ForeignVerdict.Refused, "is not an argument of stage.labels",
            "put labels in values: values = {NAME = \"SOURCE\"}"),
        new("stage.static_labels", Any, ForeignVerdict.Refused, "is not an argument of stage.static_labels",
            "put labels in values: values = {NAME = \"VALUE\"}"),
        new("stage.structured_metadata", Any, ForeignVerdict.Refused, "is not an argument of stage.structured_metadata",
            "put names in values: values = {NAME = \"SOURCE\"}"),
    ];

    /// <returns>Null if the statement is not a known mistake.</returns>
    public static ForeignStatement? Find(string block, StatementSyntax statement) => All.FirstOrDefault(known =>
        known.Block == block
        && (known.Name == statement.Name || (known.Name == Any && !IsKnown(statement))));

    // Whether a "*" entry does not apply to the statement: it is a block, or its name is or resembles a real argument
    // of those stages. A similar name is a typo, and is later reported as one.
    private static bool IsKnown(StatementSyntax statement) => statement is not AttributeSyntax
        || Suggestion.Closest(statement.Name, ["values", "source_type", "regex", "keep_differing_labels"]) is not null;
}
