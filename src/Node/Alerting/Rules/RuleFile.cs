using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Promtail;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Expressions.Time;

namespace Weir.Node.Alerting.Rules;

/// <summary>Reads a file in the format of Loki's ruler. A rule with an error is skipped, and the others load.</summary>
internal sealed class RuleFile
{
    private readonly DiagnosticBag _diagnostics = new();

    public RuleFile(SourceFile source, RuleScope scope)
    {
        (Source, Scope) = (source, scope);
        var root = YamlDocument.Read(ExpandedText.Unchanged(source), _diagnostics);
        var groups = ReadList(ReadMap(root, "groups", "namespace").GetValueOrDefault("groups"));
        IsParsed = groups.Count > 0 || !_diagnostics.HasErrors;
        foreach (var group in groups) ReadGroup(group);
    }

    public SourceFile Source { get; }

    public RuleScope Scope { get; }

    /// <summary>False if the file as a whole is invalid.</summary>
    public bool IsParsed { get; }

    public List<AlertRule> Rules { get; } = [];

    public List<SourcePlace> RecordingRules { get; } = [];

    public IReadOnlyList<Diagnostic> Errors => _diagnostics.Items;

    private void ReadGroup(YamlNode node)
    {
        var errors = _diagnostics.ErrorCount;
        var group = ReadMap(
            node, "name", "rules", "labels", "tenants", "destination", "interval", "limit", "query_offset");
        var scope = Scope.Override(
            [.. ReadList(group.GetValueOrDefault("tenants")).Select(ReadText)],
            ReadText(group.GetValueOrDefault("destination")));
        var labels = ReadTemplates(group.GetValueOrDefault("labels"));
        if (_diagnostics.ErrorCount > errors) return;
        foreach (var rule in ReadList(group.GetValueOrDefault("rules"))) ReadRule(rule, scope, labels);
    }

    private void ReadRule(YamlNode node, RuleScope scope, Dictionary<string, AlertTemplate> groupLabels)
    {
        var errors = _diagnostics.ErrorCount;
        var fields = ReadMap(node, "alert", "record", "expr", "for", "keep_firing_for", "labels", "annotations");
        var name = ReadText(fields.GetValueOrDefault("alert"));
        if (fields.ContainsKey("record")) RecordingRules.Add(node.Place);
        else if (name.Length == 0 || !fields.TryGetValue("expr", out var text))
            _diagnostics.Error(node.Place, "a rule needs the fields alert and expr");
        else if (ReadExpression(name, text, scope) is { } expression)
        {
            var rule = new AlertRule(name, expression)
            {
                For = ReadDuration(fields.GetValueOrDefault("for")),
                KeepFiringFor = ReadDuration(fields.GetValueOrDefault("keep_firing_for")),
                Labels = ReadTemplates(fields.GetValueOrDefault("labels")),
                Annotations = ReadTemplates(fields.GetValueOrDefault("annotations")),
            };
            foreach (var (label, template) in groupLabels) rule.Labels.TryAdd(label, template);
            if (_diagnostics.ErrorCount == errors) Rules.Add(rule);
        }
    }

    private RuleExpression? ReadExpression(string rule, YamlNode node, RuleScope scope)
    {
        try
        {
            return new RuleExpression(ReadText(node), scope);
        }
        catch (LogQlException invalid)
        {
            _diagnostics.Error(node.Place, $"rule {rule}: {invalid.Message}");
            return null;
        }
    }

    private Dictionary<string, AlertTemplate> ReadTemplates(YamlNode? node)
    {
        var templates = new Dictionary<string, AlertTemplate>();
        foreach (var (name, value) in ReadMap(node))
        {
            if (!LabelText.IsName(name))
                _diagnostics.Error(value.Place, $"invalid name \"{name}\"", "use letters, digits and underscores");
            else if (AlertTemplate.Compile(ReadText(value), out var error) is { } template) templates[name] = template;
            else _diagnostics.Error(value.Place, error);
        }

        return templates;
    }

    private TimeSpan ReadDuration(YamlNode? node)
    {
        if (ReadText(node) is not { Length: > 0 } text) return TimeSpan.Zero;
        if (!GoDuration.TryParse(PrometheusDuration.ToGo(text), out var duration, out _) || duration < TimeSpan.Zero)
            _diagnostics.Error(node!.Place, $"expected a duration such as 5m, found {text}");
        return duration;
    }

    /// <param name="known">The valid keys; none allows any.</param>
    private Dictionary<string, YamlNode> ReadMap(YamlNode? node, params string[] known)
    {
        var entries = Expect<YamlMap>(node, "a map")?.Entries ?? [];
        foreach (var (key, _) in entries.Where(entry => known.Length > 0 && !known.Contains(entry.Key.Text)))
            _diagnostics.Error(key.Place, $"unknown field \"{key.Text}\"", $"use one of {string.Join(", ", known)}");
        return entries.ToDictionary(entry => entry.Key.Text, entry => entry.Value);
    }

    private IReadOnlyList<YamlNode> ReadList(YamlNode? node) => Expect<YamlList>(node, "a list")?.Items ?? [];

    private string ReadText(YamlNode? node) => Expect<YamlScalar>(node, "a string")?.Text ?? "";

    private T? Expect<T>(YamlNode? node, string kind) where T : YamlNode
    {
        if (node is null or YamlScalar { IsNull: true }) return null;
        if (node is not T) _diagnostics.Error(node.Place, $"expected {kind}");
        return node as T;
    }
}
