using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Node.Watch.Alerting.Rules;

/// <summary>The lowest level of the problems that become alerts.</summary>
public enum AlertedProblems : byte { Warning, Error, None }

/// <summary><c>alerting</c> notifies receivers of the problems in <c>weir status</c>, and of log lines that match
/// rules.</summary>
[ConfigurationBlock(BlockName, IsRepeatable = true)]
public sealed record AlertingOptions : IValidated
{
    public const string BlockName = "alerting";

    /// <summary>Problems from this level on become alerts.</summary>
    [Argument("problems")]
    public AlertedProblems Problems { get; init; }

    /// <summary>How long a problem must last before its alert fires. The alert resolves once the problem has been gone
    /// for half of this time.</summary>
    [Argument("problems_for"), Range(Min = "0s", Max = "24h")]
    public TimeSpan ProblemsFor { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Files, globs or folders with rules in the format of Loki's ruler. They are read again every 10
    /// seconds.</summary>
    [Argument("rule_files")]
    public IReadOnlyList<string> RuleFiles { get; init; } = [];

    /// <summary>A folder with a subfolder of rule files for each tenant, as Loki's ruler has it. Each rule applies only
    /// to the tenant of its subfolder.</summary>
    [Argument("tenant_rules")]
    public string TenantRules { get; init; } = "";

    /// <summary>The tenants that a rule applies to if it names none itself. If the list is empty, such a rule applies
    /// to every tenant.</summary>
    [Argument("tenants")]
    public IReadOnlyList<string> Tenants { get; init; } = [];

    /// <summary>The component whose lines the rules count, such as <c>"loki.write.default"</c>. Needed only if there
    /// are several.</summary>
    [Argument("destination")]
    public string Destination { get; init; } = "";

    /// <summary>Whether a log alert includes one matching line.</summary>
    [Argument("example_lines")]
    public bool ExampleLines { get; init; } = true;

    /// <summary>Whether notifications have placeholders for the e-mail addresses, card numbers, password hashes and
    /// tokens in quoted text.</summary>
    [Argument("mask_personal_data")]
    public bool MasksPersonalData { get; init; } = true;

    /// <summary>The address of the web UI, for links in messages. The API accepts requests from its origin.
    /// </summary>
    [Argument("external_url")]
    public string ExternalUrl { get; init; } = "";

    /// <summary>Lets a host of a fleet report its own problems while it reaches no writer.</summary>
    [Argument("when_cut_off")]
    public bool WhenCutOff { get; init; }

    /// <summary>A rule in the short form, which uses a search filter instead of LogQL.</summary>
    [Block("rule")]
    public IReadOnlyList<AlertRuleOptions> Rules { get; init; } = [];

    /// <summary>Sends the findings of host checks to the receivers. Without it, they are only shown.</summary>
    [Block("host_checks")]
    public HostCheckOptions? HostChecks { get; init; }

    /// <summary>Where notifications go.</summary>
    [Block("receiver")]
    public IReadOnlyList<AlertReceiverOptions> Receivers { get; init; } = [];

    internal bool HasRuleFiles => RuleFiles.Count > 0 || TenantRules.Length > 0;

    public void Validate(OptionProblems problems)
    {
        if (ExternalUrl.Length > 0 && !HttpAddress.TryParse(ExternalUrl, out _, out var problem))
            problems.Add("external_url", problem);
    }
}

/// <summary>Fires when enough lines match a search filter, or for each new kind of error.</summary>
public sealed record AlertRuleOptions : IValidated
{
    private static readonly TimeSpan DefaultWindow = TimeSpan.FromMinutes(5);

    /// <summary>The name of the alert.</summary>
    [Argument("name", Required = true)]
    public string Name { get; init; } = "";

    /// <summary>A filter as in <c>weir logs</c>.</summary>
    [Argument("filter", Required = true)]
    public string Filter { get; init; } = "";

    /// <summary>Sends one message for each kind of error that is new among the matching entries of a service. It takes
    /// no <c>count</c>, <c>window</c> or <c>by</c>.</summary>
    [Argument("new")]
    public bool IsNew { get; init; }

    /// <summary>The alert fires at this many lines within the window.</summary>
    [Argument("count"), Range(Min = "1")]
    public int Count { get; init; } = 1;

    /// <summary>How long a line counts after it was read.</summary>
    [Argument("window"), Range(Min = "1s", Max = "744h")]
    public TimeSpan Window { get; init; } = DefaultWindow;

    /// <summary>Stream labels or structured metadata, such as <c>service</c>. Each combination of their values is
    /// counted separately, and is an alert of its own.</summary>
    [Argument("by")]
    public IReadOnlyList<string> By { get; init; } = [];

    /// <summary>Labels of the alert, such as <c>severity</c>.</summary>
    [Argument("labels")]
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>Overrides <c>tenants</c> of the enclosing block.</summary>
    [Argument("tenants")]
    public IReadOnlyList<string> Tenants { get; init; } = [];

    /// <summary>Overrides <c>destination</c> of the enclosing block.</summary>
    [Argument("destination")]
    public string Destination { get; init; } = "";

    public void Validate(OptionProblems problems)
    {
        if (Name.Length == 0) problems.Add("name", "must not be empty");
        foreach (var name in Labels.Keys.Where(name => !LabelText.IsName(name)))
            problems.Add("labels", $"\"{name}\" is not a valid label name", "use letters, digits and underscores");
        foreach (var name in By.Where(name => !LabelText.IsName(name)))
            problems.Add("by", $"\"{name}\" is not a valid label name", "use letters, digits and underscores");
    }

    /// <returns>The name of an argument that is set, and that only a rule without <c>new</c> can use.</returns>
    internal string? FindCountingArgument() => Count != 1 ? "count" : Window != DefaultWindow ? "window"
        : By.Any(name => name is not ("service" or "service_name")) ? "by" : null;
}

/// <summary>A service that gets notifications.</summary>
public sealed record AlertReceiverOptions : IValidated
{
    /// <summary>A unique name.</summary>
    [Argument("name", Required = true)]
    public string Name { get; init; } = "";

    /// <summary>One of the [receiver types](../alerts.md#receivers), such as <c>webhook</c>. The public addresses of
    /// Slack, Discord and ntfy need no type.</summary>
    [Argument("type")]
    public string Type { get; init; } = "";

    /// <summary>The webhook, the ntfy topic, or the base URL of Alertmanager.</summary>
    [Argument("url", Required = true)]
    public Secret Url { get; init; } = new("");

    /// <summary>For a <c>webhook</c>: a Go template of the request's body. Values are escaped for JSON strings.
    /// </summary>
    [Argument("body")]
    public Secret Body { get; init; } = new("");

    /// <summary>The receiver gets only the alerts with these labels. Each value is a regular expression that must match
    /// the label's whole value.</summary>
    [Argument("match")]
    public IReadOnlyDictionary<string, string> Match { get; init; } = new Dictionary<string, string>();

    /// <summary>If set, the receiver gets only the log alerts of these tenants, and no problems or findings.</summary>
    [Argument("tenants")]
    public IReadOnlyList<string> Tenants { get; init; } = [];

    /// <summary>After a message, further alerts with the same name and tenant are collected for this long. If
    /// it is not set, that is 5 minutes, but a critical finding of another service waits only 20 seconds.</summary>
    [Argument("group_interval"), Range(Min = "1s", Max = "24h")]
    public TimeSpan? GroupInterval { get; init; }

    /// <summary>How often firing alerts are sent again. Alertmanager gets them every minute.</summary>
    [Argument("repeat_interval"), Range(Min = "1s")]
    public TimeSpan RepeatInterval { get; init; } = TimeSpan.FromHours(4);

    /// <summary>Authentication, TLS and proxy.</summary>
    [Inline]
    public HttpClientOptions Http { get; init; } = new();

    public void Validate(OptionProblems problems)
    {
        foreach (var (name, pattern) in Match)
            if (!GoRegex.TryCompileAnchored(pattern, out _, out var error)) problems.Add("match", $"{name}: {error}");
    }
}
