using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Promtail;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Expressions.Time;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Watch.Alerting.Rules;

/// <summary>Reads a file in the format of Loki's ruler: one or more documents, each plain or a Kubernetes object. A
/// rule with an error is skipped, and the others load.</summary>
internal sealed class RuleFile
{
    private static readonly string[] RuleKeys = ["groups", "rules", "alert", "expr", "spec"];

    private readonly DiagnosticBag _diagnostics = new();
    private int _groupLists, _ruleErrors;

    public RuleFile(SourceFile source, RuleScope scope)
    {
        (Source, Scope) = (source, scope);
        var documents = ReadDocuments(source);
        documents.ForEach(ReadObject);
        var isKustomization = Path.GetFileNameWithoutExtension(source.Name) is "kustomization" or "Kustomization";
        if (_groupLists == 0 && !isKustomization && !_diagnostics.HasErrors && documents is [var first, ..])
            _diagnostics.Warning(first.Place, "the file has no rule groups", "add groups, or spec.groups in an object");
        if (_diagnostics.ErrorCount > _ruleErrors) InvalidRules.Add("");
    }

    public SourceFile Source { get; }

    public RuleScope Scope { get; }

    public List<AlertRule> Rules { get; } = [];

    /// <summary>The names of the rules that were skipped; "" if an error can affect any rule.</summary>
    public HashSet<string> InvalidRules { get; } = [];

    /// <summary>The place of each rule, by its expression.</summary>
    public Dictionary<RuleExpression, SourcePlace> Places { get; } = [];

    public List<SourcePlace> RecordingRules { get; } = [];

    public IReadOnlyList<Diagnostic> Errors =>
        [.. _diagnostics.Items.Where(one => one.Severity == DiagnosticSeverity.Error)];

    public IEnumerable<Diagnostic> Warnings =>
        _diagnostics.Items.Where(one => one.Severity == DiagnosticSeverity.Warning);

    private List<YamlNode> ReadDocuments(SourceFile source) => PromtailYaml
        .ReadAll(ExpandedText.Unchanged(source), _diagnostics).FindAll(root => root is not YamlScalar { IsNull: true });

    /// <summary>Reads a plain rule document or a Kubernetes object. Objects without rules are skipped, because a
    /// manifest can contain other objects.</summary>
    private void ReadObject(YamlNode root)
    {
        var fields = root is YamlMap ? ReadMap(root) : [];
        var kind = ReadText(fields.GetValueOrDefault("kind"));
        if (kind.Length == 0) ReadPlain(root);
        else if (kind == "ConfigMap") ReadConfigMap(fields.GetValueOrDefault("data"));
        else if (kind.EndsWith("List", StringComparison.Ordinal))
        {
            foreach (var item in ReadList(fields.GetValueOrDefault("items"))) ReadObject(item);
        }
        else if (kind.EndsWith("Rule", StringComparison.Ordinal))
        {
            // PrometheusRule, and the Loki operator's AlertingRule and RecordingRule.
            var spec = ReadMap(fields.GetValueOrDefault("spec"));
            if (!spec.ContainsKey("groups") && kind is "PrometheusRule" or "AlertingRule" && spec.Keys.Any(IsRuleKey))
                _diagnostics.Error(root.Place, $"the {kind} has no rule groups", "add spec.groups");
            var tenant = ReadText(spec.GetValueOrDefault("tenantID"));
            ReadGroups(spec.GetValueOrDefault("groups"), tenant.Length > 0 ? Scope.Override([tenant], "") : Scope);
        }
    }

    private void ReadConfigMap(YamlNode? data)
    {
        var files = ReadMap(data).Values;
        if (files.Count > AlertLimits.RulesMax)
        {
            _diagnostics.Error(data!.Place, $"the ConfigMap has more than {AlertLimits.RulesMax} files");
            return;
        }

        foreach (var file in files)
        {
            if (!ReadText(file).Contains("rules", StringComparison.Ordinal)
                && !ReadText(file).Contains("groups", StringComparison.Ordinal)) continue;
            // Prepend empty lines, so that the embedded rule file has the line numbers of the ConfigMap.
            var lines = file.Place.Line - (file.Place.Text is ['|' or '>', ..] ? 0 : 1);
            ReadDocuments(new SourceFile(Source.Name, new string('\n', lines) + ReadText(file))).ForEach(ReadPlain);
        }
    }

    /// <summary>Whether a key belongs to a rule file. A misspelt <c>groups</c> counts too, so that its rules are not
    /// skipped silently.</summary>
    private static bool IsRuleKey(string key) =>
        RuleKeys.Contains(key) || Suggestion.Closest(key, ["groups"]) is not null;

    private static bool IsUnrelated(YamlNode node) =>
        node is YamlMap map && !map.Entries.Any(entry => IsRuleKey(entry.Key.Text));

    private void ReadPlain(YamlNode root)
    {
        if (root is YamlList list ? list.Items.All(IsUnrelated) : IsUnrelated(root)) return;
        ReadGroups(ReadMap(root, "groups", "namespace").GetValueOrDefault("groups"), Scope);
    }

    private void ReadGroups(YamlNode? groups, RuleScope scope)
    {
        if (groups is YamlList or YamlScalar { IsNull: true }) _groupLists++;
        foreach (var group in ReadList(groups)) ReadGroup(group, scope);
    }

    private void ReadGroup(YamlNode node, RuleScope outer)
    {
        var errors = _diagnostics.ErrorCount;
        var group = ReadMap(
            node, "name", "rules", "labels", "tenants", "destination", "interval", "limit", "query_offset");
        var scope = outer.Override(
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
                File = Source.Name,
                For = ReadDuration(fields.GetValueOrDefault("for")),
                KeepFiringFor = ReadDuration(fields.GetValueOrDefault("keep_firing_for")),
                Labels = ReadTemplates(fields.GetValueOrDefault("labels")),
                Annotations = ReadTemplates(fields.GetValueOrDefault("annotations")),
            };
            foreach (var (label, template) in groupLabels) rule.Labels.TryAdd(label, template);
            if (rule.Annotations.Count == 0)
                rule.Annotations[AlertRule.ConditionAnnotation] = AlertTemplate.Quote(expression.Text.Trim());
            Places[expression] = node.Place;
            if (_diagnostics.ErrorCount == errors) Rules.Add(rule);
        }

        if (_diagnostics.ErrorCount == errors) return;
        InvalidRules.Add(name);
        _ruleErrors += _diagnostics.ErrorCount - errors;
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
            else if (AlertTemplate.Compile(ReadText(value), out var error) is not { } template)
                _diagnostics.Error(value.Place, error);
            else
            {
                templates[name] = template;
                if (template.UsesQuery)
                    _diagnostics.Warning(value.Place, PrometheusFunctions.NoQuery, "use $value and $labels");
            }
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

    /// <param name="known">The valid keys. If it is empty, any key is valid.</param>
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
