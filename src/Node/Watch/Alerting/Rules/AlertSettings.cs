using Weir.Node.OperatingSystem;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Cluster;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Delivery.Counting;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Watch.Alerting.Rules;

/// <summary>The <c>alerting</c> block with its rule files and <c>WEIR_NOTIFY_URL</c>, compiled. Invalid parts are
/// left out and become faults, because they must not stop collection. Immutable.</summary>
internal sealed class AlertSettings
{
    public const string UrlVariable = WeirVariables.NotifyUrl, TypeVariable = WeirVariables.NotifyType;
    public const string ExternalUrlVariable = WeirVariables.ExternalUrl;

    public static readonly AlertSettings None = new(null, _ => null, null);

    private readonly Dictionary<string, RuleFile> _files = [];
    private readonly HashSet<string> _ids = [];
    private readonly RuleScope _scope;

    /// <param name="previous">Supplies the rules of the files that are unchanged.</param>
    public AlertSettings(AlertingOptions? block, Func<string, string?> getVariable, AlertSettings? previous)
    {
        Topics = NotifyOn.Parse(getVariable(NotifyOn.Variable), Faults);
        Options = block ?? new AlertingOptions();
        if (Options.ExternalUrl.Length == 0)
            Options = Options with { ExternalUrl = CheckExternalUrl(getVariable(ExternalUrlVariable) ?? "") };
        // If WEIR_NOTIFY_ON omits "problems", turn off problem alerts, unless the block has receivers of its own, which
        // have not opted out.
        if (!Topics.HasFlag(NotifyTopics.Problems) && Options.Receivers.Count == 0)
            Options = Options with { Problems = AlertedProblems.None };
        HostChecks = Options.HostChecks ?? (Topics.HasFlag(NotifyTopics.Host) ? new HostCheckOptions() : null);
        if (Topics.HasFlag(NotifyTopics.Units)) HostChecks = (HostChecks ?? new()) with { Units = true };
        _scope = new RuleScope(Options.Tenants, Options.Destination, Options.ExampleLines);
        var url = new Secret(getVariable(UrlVariable) ?? "");
        if (Options.Receivers.Count == 0 && LacksOnlyUrl(getVariable))
            Faults.Add(NotificationFaults.UrlMissing.Create());
        if (block is null && url.IsEmpty && Topics == NotifyTopics.Problems) return;

        if (!url.IsEmpty) AddReceiverOfVariables(url, getVariable(TypeVariable) ?? "");
        foreach (var receiver in Options.Receivers) AddReceiver(receiver);
        foreach (var rule in Options.Rules) AddShortRule(rule);
        if (Topics.HasFlag(NotifyTopics.Errors) && !Options.Rules.Any(NotifyOn.Replaces))
            AddShortRule(NotifyOn.ErrorRule);
        foreach (var (path, tenant) in RuleFileFinder.Find(Options, Faults))
            AddFile(path, tenant, previous?._files.GetValueOrDefault(path));
        ApplyLimits();
        Rules.ForEach(Check);
        if (Receivers.Count == 0 && Rules.Count > 0) Faults.Add(NotificationFaults.Unrouted.Create().With("all", true));

        Digest = AlertRule.Hash([
            $"{Options.Problems} {Options.ProblemsFor}{HostChecks?.Digest}{(SendsWorkloads ? " workloads" : "")}",
            .. Rules.Select(rule => rule.Digest),
            .. Receivers.Select(one => $"{one.Name} {one.TypeId} {one.Url} {string.Join(',', one.Options.Match)} "
                + $"{string.Join(',', one.Options.Tenants)} {one.GroupInterval} {one.Options.RepeatInterval}"
                + one.Options.Body.Reveal())
        ]);
    }

    public AlertingOptions Options { get; }

    public NotifyTopics Topics { get; }

    /// <summary>Null unless the findings of host checks are to be sent.</summary>
    public HostCheckOptions? HostChecks { get; }

    /// <summary>Whether findings about Kubernetes workloads are sent. They have to be requested separately from host
    /// findings.</summary>
    public bool SendsWorkloads => Topics.HasFlag(NotifyTopics.Workloads) || HostChecks?.Workloads == true;

    /// <summary>A hash of the settings, which writers compare to detect differences; "" if alerting is not
    /// configured.</summary>
    public string Digest { get; } = "";

    public bool IsConfigured => Digest.Length > 0;

    public List<AlertRule> Rules { get; } = [];

    public List<AlertReceiver> Receivers { get; } = [];

    /// <summary>The counters of all rules, by id. Rules share equal counters.</summary>
    public Dictionary<string, LineCounter> Counters { get; } = [];

    public List<Fault> Faults { get; } = [];

    /// <summary>The rule files that exist, valid or not. An empty file is being replaced, and is left out.</summary>
    public HashSet<string> Files { get; } = [];

    /// <summary>The rules that were skipped. The name is "" if any rule of the file can be affected.</summary>
    public HashSet<(string File, string Name)> InvalidRules { get; } = [];

    public IEnumerable<Fault> InvalidReceivers => Faults.Where(fault =>
        fault.Kind == AlertFaults.ReceiverInvalid || fault.Kind == NotificationFaults.BodyInvalid
        || fault.Kind == NotificationFaults.SecretMissing);

    /// <summary>The details of those faults that have a place in a rule file.</summary>
    public Dictionary<Fault, Diagnostic> Diagnostics { get; } = [];

    /// <summary>The warnings about rule files. Only validation shows them.</summary>
    public IEnumerable<Diagnostic> Warnings => _files.Values.SelectMany(file => file.Warnings);

    /// <returns>The rule's position in its file; null for a rule in the short form.</returns>
    public SourcePlace? FindPlace(AlertRule rule) =>
        _files.TryGetValue(rule.File, out var file) && file.Places.TryGetValue(rule.Expression, out var place)
            ? place : null;

    /// <summary>Checks the routing of actual alerts, because labels from lines and templates are known only once an
    /// alert exists.</summary>
    /// <returns>The names of the log alerts that fire and that no receiver accepts.</returns>
    public IEnumerable<string> FindUnrouted(IEnumerable<AlertRecord> alerts) => alerts
        .Where(alert => alert.FiredAt > 0 && alert.Tenant.Length > 0 && !Receivers.Exists(one => one.Accepts(alert)))
        .Select(alert => alert.Name).Distinct();

    /// <summary>Whether the notification variables are set except for the URL, which usually means a missing secret. An
    /// empty URL is different: it turns notifications off on purpose.</summary>
    private static bool LacksOnlyUrl(Func<string, string?> getVariable) => getVariable(UrlVariable) is null
        && !string.IsNullOrEmpty(getVariable(TypeVariable)) && !string.IsNullOrEmpty(getVariable(NotifyOn.Variable));

    /// <returns>The URL, or "" if it is invalid.</returns>
    private string CheckExternalUrl(string url)
    {
        if (url.Length == 0 || HttpAddress.TryParse(url, out _, out _)) return url;
        Faults.Add(NotificationFaults.ExternalUrlInvalid.Create());
        return "";
    }

    private void AddReceiverOfVariables(Secret url, string type)
    {
        // The kubelet leaves $(NAME) as it is if NAME comes from an optional Secret that does not exist.
        if (url.Reveal() == "$(NOTIFY_URL_SECRET)") Faults.Add(NotificationFaults.SecretMissing.Create(UrlVariable));
        else AddReceiver(new() { Name = UrlVariable, Url = url, Type = type });
    }

    private void AddReceiver(AlertReceiverOptions options)
    {
        if (Receivers.Exists(receiver => receiver.Name == options.Name))
            Faults.Add(AlertFaults.ReceiverInvalid.Create(options.Name).With("duplicate", true));
        else if (AlertReceiver.Create(options, Faults) is { } receiver)
        {
            receiver.TakesFindings = HostChecks is not null;
            receiver.TakesWorkloads = SendsWorkloads;
            receiver.GetsPersonalData = !Options.MasksPersonalData;
            Receivers.Add(receiver);
        }
    }

    private void AddShortRule(AlertRuleOptions rule)
    {
        if (rule.IsNew && rule.FindCountingArgument() is { } argument)
        {
            Reject(rule.Name, $"{argument} does not apply with new = true, which sends each kind of a service once");
            InvalidRules.Add(("", rule.Name));
            return;
        }

        try
        {
            var summary = """{{ printf "%.0f" $value }} matching line{{ if ne $value 1.0 }}s{{ end }} in """;
            var form = rule.IsNew ? ShortForm.CreateNew(rule.Filter)
                : new ShortForm(rule.Filter, rule.Count, rule.Window, rule.By);
            AddRule(new(rule.Name, new RuleExpression(form, _scope.Override(rule.Tenants, rule.Destination)))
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
            InvalidRules.Add(("", rule.Name));
        }
    }

    /// <param name="tenant">The tenant that the file's folder names; "" if there is none.</param>
    private void AddFile(string path, string tenant, RuleFile? file)
    {
        var scope = tenant.Length > 0 ? _scope.Override([tenant], "") : _scope;
        try
        {
            var source = TextFile.Read(path);
            var isKnown = file?.Source.Text == source.Text && file.Scope.Tenants.SequenceEqual(scope.Tenants)
                && file.Scope with { Tenants = scope.Tenants } == scope;
            var read = isKnown ? file! : new RuleFile(source, scope);
            foreach (var error in read.Errors) Diagnostics[Reject($"{path}:{error.Place.Line}", error.Message)] = error;
            if (!string.IsNullOrWhiteSpace(source.Text)) Files.Add(path);
            InvalidRules.UnionWith(read.InvalidRules.Select(name => (path, name)));
            file = read;
        }
        catch (Exception unreadable)
            when (unreadable is IOException or UnauthorizedAccessException or ArgumentException)
        {
            Reject(path, unreadable.Message);
            if (unreadable is not (FileNotFoundException or DirectoryNotFoundException))
            {
                Files.Add(path);
                InvalidRules.Add((path, ""));
            }

            return;
        }

        _files[path] = file;
        Faults.AddRange(file.RecordingRules.Select(place => AlertFaults.RecordingRule.Create($"{path}:{place.Line}")));
        foreach (var rule in file.Rules) AddRule(rule, tenant);
    }

    /// <param name="tenant">The tenant of the rule's folder. It is part of the id, because several tenants can have the
    /// same rule.</param>
    private void AddRule(AlertRule rule, string tenant = "")
    {
        var id = AlertRule.Hash([rule.Name, .. rule.Labels.Select(label => $"{label.Key}={label.Value.Text}")]);
        if (tenant.Length > 0) id = AlertRule.Hash(id, tenant);
        while (!_ids.Add(id)) id = AlertRule.Hash(id);
        Rules.Add(rule with { Id = id });
    }

    /// <summary>Rejects the rules beyond the limits. Rules are admitted round-robin by tenant, so that one tenant's
    /// rules cannot displace another's.</summary>
    private void ApplyLimits()
    {
        var inTurn = Rules.GroupBy(rule => string.Join('\n', rule.Expression.Scope.Tenants))
            .SelectMany(tenant => tenant.Index()).OrderBy(one => one.Index).Select(one => one.Item).ToList();
        var (kept, length) = (new HashSet<string>(), 0);
        foreach (var rule in inTurn)
        {
            var added = rule.Expression.Counters.Where(counter => !Counters.ContainsKey(counter.Id)).ToList();
            var addedLength = added.Sum(counter => counter.Spec.Text.Length);
            if (kept.Count >= AlertLimits.RulesMax || length + addedLength > AlertLimits.CounterTextMax)
            {
                Reject(
                    rule.Name, $"the limit is {AlertLimits.RulesMax} rules of {AlertLimits.CounterTextMax} characters");
                continue;
            }

            kept.Add(rule.Id);
            length += addedLength;
            foreach (var counter in added) Counters[counter.Id] = counter;
        }

        Rules.RemoveAll(rule => !kept.Contains(rule.Id));
    }

    /// <summary>Adds warnings for a valid rule that would never notify anyone.</summary>
    private void Check(AlertRule rule)
    {
        var doubts = RuleLevels.Check(rule).ToList();
        if (Receivers.Count > 0 && !Receivers.Exists(receiver => receiver.MayAccept(rule)))
            doubts.Add(NotificationFaults.Unrouted.Create(rule.Name));
        Faults.AddRange(doubts);
        if (FindPlace(rule) is not { } place) return;
        foreach (var doubt in doubts)
            Diagnostics[doubt] = new Diagnostic(DiagnosticSeverity.Warning, place, doubt.Cause, doubt.Remedy);
    }

    private Fault Reject(string subject, string error)
    {
        Faults.Add(AlertFaults.RuleInvalid.Create(subject).With("error", error));
        return Faults[^1];
    }
}
