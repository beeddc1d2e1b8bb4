using Weir.Node.Platform.Linux;
using Weir.Node.Sources.Files.Globbing;
using Weir.Protocol.Cluster;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Delivery.Counting;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Alerting.Rules;

/// <summary>The <c>alerting</c> block with its rule files and <c>WEIR_NOTIFY_URL</c>, compiled. Invalid parts are
/// left out and become faults, because they must not stop collection. Immutable.</summary>
internal sealed class AlertSettings
{
    public const string UrlVariable = "WEIR_NOTIFY_URL", TypeVariable = "WEIR_NOTIFY_TYPE";

    public static readonly AlertSettings None = new(null, _ => null, null);

    private readonly Dictionary<string, RuleFile> _files = [];
    private readonly RuleScope _scope;

    /// <param name="previous">Supplies the rules of the files that are unchanged, or have become invalid.</param>
    public AlertSettings(AlertingOptions? block, Func<string, string?> getVariable, AlertSettings? previous)
    {
        Options = block ?? new AlertingOptions();
        _scope = new RuleScope(Options.Tenants, Options.Destination, Options.ExampleLines);
        var url = new Secret(getVariable(UrlVariable) ?? "");
        if (block is null && url.IsEmpty) return;

        if (!url.IsEmpty) AddReceiver(new() { Name = UrlVariable, Url = url, Type = getVariable(TypeVariable) ?? "" });
        foreach (var receiver in Options.Receivers) AddReceiver(receiver);
        foreach (var rule in Options.Rules) AddShortRule(rule);
        foreach (var path in Options.RuleFiles.SelectMany(FindFiles).Distinct())
            AddFile(path, previous?._files.GetValueOrDefault(path));

        CounterList.Specs.Add(Counters.Values.Select(counter => counter.Spec));
        if (Counters.Count > 0) CounterList.Digest = AlertRule.Hash(Counters.Keys);
        Digest = AlertRule.Hash([
            $"{Options.Problems} {Options.ProblemsFor}", .. Rules.Select(rule => rule.Digest),
            .. Receivers.Select(one => $"{one.Name} {one.Type} {one.Url} {string.Join(',', one.Options.Match)} "
                + $"{string.Join(',', one.Options.Tenants)} {one.Options.GroupInterval} {one.Options.RepeatInterval}")
        ]);
    }

    public AlertingOptions Options { get; }

    /// <summary>Writers compare it. "" if alerting is not configured.</summary>
    public string Digest { get; } = "";

    public bool IsConfigured => Digest.Length > 0;

    public List<AlertRule> Rules { get; } = [];

    public List<AlertReceiver> Receivers { get; } = [];

    /// <summary>By id. Rules share equal counters.</summary>
    public Dictionary<string, LineCounter> Counters { get; } = [];

    public CounterList CounterList { get; } = new();

    public List<Fault> Faults { get; } = [];

    public IEnumerable<Fault> InvalidReceivers => Faults.Where(fault => fault.Kind == AlertFaults.ReceiverInvalid);

    /// <summary>The details of those faults that have a place in a rule file.</summary>
    public Dictionary<Fault, Diagnostic> Diagnostics { get; } = [];

    private void AddReceiver(AlertReceiverOptions options)
    {
        if (Receivers.Exists(receiver => receiver.Name == options.Name))
            Faults.Add(AlertFaults.ReceiverInvalid.Create(options.Name).With("duplicate", true));
        else if (AlertReceiver.Create(options, Faults) is { } receiver) Receivers.Add(receiver);
    }

    private void AddShortRule(AlertRuleOptions rule)
    {
        try
        {
            var summary = """{{ printf "%.0f" $value }} matching line{{ if ne $value 1.0 }}s{{ end }} in """;
            AddRule(new(rule.Name, new RuleExpression(rule, _scope.Override(rule.Tenants, rule.Destination)))
            {
                Labels = rule.Labels.ToDictionary(label => label.Key, one => AlertTemplate.CreateLiteral(one.Value)),
                Annotations =
                {
                    ["summary"] = AlertTemplate.Compile(summary + Amount.Time(rule.Window), out _)!,
                    ["filter"] = AlertTemplate.CreateLiteral(rule.Filter),
                },
            });
        }
        catch (LogQlException invalid)
        {
            Reject(rule.Name, invalid.Message);
        }
    }

    private IReadOnlyCollection<string> FindFiles(string pattern)
    {
        if (!pattern.AsSpan().ContainsAny("*?[{")) return [pattern];
        try
        {
            var (files, walk) = GlobWalker.Find(GlobPattern.Parse(pattern));
            foreach (var (folder, fault) in walk.Unreadable) Reject(folder, fault.Cause);
            if (files.Count == 0) Faults.Add(AlertFaults.NoRuleFiles.Create(pattern));
            return files;
        }
        catch (GlobException invalid)
        {
            Reject(pattern, invalid.Message);
            return [];
        }
    }

    private void AddFile(string path, RuleFile? file)
    {
        try
        {
            var source = TextFile.Read(path);
            var read = file?.Source.Text == source.Text && file.Scope == _scope ? file : new RuleFile(source, _scope);
            foreach (var error in read.Errors) Diagnostics[Reject($"{path}:{error.Place.Line}", error.Message)] = error;
            if (read.IsParsed) file = read;
        }
        catch (Exception unreadable)
            when (unreadable is IOException or UnauthorizedAccessException or ArgumentException)
        {
            Reject(path, unreadable.Message);
        }

        if (file is null) return;
        _files[path] = file;
        Faults.AddRange(file.RecordingRules.Select(place => AlertFaults.RecordingRule.Create($"{path}:{place.Line}")));
        file.Rules.ForEach(AddRule);
    }

    private void AddRule(AlertRule rule)
    {
        var length = Counters.Values.Concat(rule.Expression.Counters).Sum(counter => counter.Spec.Text.Length);
        if (Rules.Count >= AlertLimits.RulesMax || length > AlertLimits.CounterTextMax)
        {
            Reject(rule.Name, $"the limit is {AlertLimits.RulesMax} rules of {AlertLimits.CounterTextMax} characters");
            return;
        }

        var id = AlertRule.Hash([rule.Name, .. rule.Labels.Select(label => $"{label.Key}={label.Value.Text}")]);
        while (Rules.Exists(other => other.Id == id)) id = AlertRule.Hash(id);
        Rules.Add(rule with { Id = id });
        foreach (var counter in rule.Expression.Counters) Counters.TryAdd(counter.Id, counter);
    }

    private Fault Reject(string subject, string error)
    {
        Faults.Add(AlertFaults.RuleInvalid.Create(subject).With("error", error));
        return Faults[^1];
    }
}
