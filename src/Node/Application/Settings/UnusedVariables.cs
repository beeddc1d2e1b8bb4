using System.Collections;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Application.Settings;

/// <summary>Finds the environment variables that are meant for Weir and have no effect. The faults never contain a
/// variable's value. Immutable.</summary>
/// <seealso href="docs/reference/environment.md"/>
internal sealed class UnusedVariables
{
    public const int FaultsMax = 32;

    private readonly Dictionary<string, string> _values = [];
    private readonly Dictionary<string, string> _meant = [];

    public UnusedVariables(IEnumerable<KeyValuePair<string, string>> environment)
    {
        foreach (var (name, value) in environment)
        {
            if (value.Length == 0 || !name.StartsWith(WeirVariables.Prefix, StringComparison.OrdinalIgnoreCase))
                continue;
            var meant = WeirVariables.Find(name)?.Name ?? VariableSpelling.FindMeant(name, value);
            if (meant is null) continue;
            _values[name] = value;
            _meant[name] = meant;
        }
    }

    public static UnusedVariables ReadProcess() => new(ReadEnvironment());

    public static Dictionary<string, string> ReadEnvironment() => Environment.GetEnvironmentVariables()
        .Cast<DictionaryEntry>().ToDictionary(variable => (string)variable.Key, variable => $"{variable.Value}");

    /// <returns>Warnings first, and then by name.</returns>
    public List<Fault> Find(VariableContext node)
    {
        var faults = new List<Fault>();
        foreach (var (name, meant) in _meant)
        {
            var fault = name == meant ? Check(WeirVariables.Find(name)!, node) : DescribeMisspelt(name, meant);
            if (fault is null || IsRead(name, node.Configuration)) continue;
            var isLoki = meant == WeirVariables.LokiUrl && (name == meant || VariableSpelling.IsUrl(_values[name]));
            if (isLoki && node.SendsOnlyToOwnStore)
                fault = fault.With("only_store", true) with { Level = FaultLevel.Warning };
            faults.Add(fault);
        }

        return
        [
            .. faults.OrderByDescending(fault => fault.Level).ThenBy(fault => fault.Subject, StringComparer.Ordinal)
                .DistinctBy(fault => fault.Subject).Take(FaultsMax),
        ];
    }

    private static Fault DescribeMisspelt(string name, string meant) => VariableFaults.Unknown
        .Create(VariableSpelling.IsSafeToShow(name, meant) ? name : $"{meant}…").With("meant", meant);

    private static bool IsRead(string name, ReadConfiguration? configuration)
    {
        if (configuration?.Variables is null) return false;

        // Also search the text for template calls, because a template reads its variables only when it runs.
        string[] calls = [$"env \"{name}\"", $"env \\\"{name}\\\"", $"env `{name}`"];
        return configuration.Variables.Contains(name) || configuration.Sources.Any(
            source => calls.Any(call => source.Text.Contains(call, StringComparison.Ordinal)));
    }

    private static bool AppliesTo(WeirVariable variable, VariableContext node) => variable.Scope switch
    {
        _ when node.Role == NodeRole.Unknown => true,
        VariableScope.BuiltIn => node.Role != NodeRole.Host,
        VariableScope.Alerting => node.Role != NodeRole.Host || node.Alerting?.WhenCutOff != false,
        VariableScope.Fleet => node.Role != NodeRole.Standalone,
        VariableScope.Host => node.Role == NodeRole.Host,
        VariableScope.Writer => node.Role == NodeRole.Writer,
        VariableScope.Broker => node.Role == NodeRole.Broker
            || (node.Role == NodeRole.Writer && variable.Name == WeirVariables.ClusterShards),
        _ => true,
    };

    private static string DescribeUsers(VariableScope scope) => scope switch
    {
        VariableScope.BuiltIn or VariableScope.Alerting => "writers and standalone nodes",
        VariableScope.Host => "the hosts of a fleet",
        VariableScope.Writer => "the writers of a fleet",
        VariableScope.Broker => "the nodes of a RabbitMQ fleet",
        _ => "the nodes of a fleet",
    };

    private static Fault DescribeUnread(string name) => VariableFaults.NotRead.Create(name)
        .With("in_auth", name is WeirVariables.LokiUser or WeirVariables.LokiPassword)
        .With("argument", name switch
        {
            WeirVariables.LokiUser => "username",
            WeirVariables.LokiPassword => "password",
            WeirVariables.LokiTenant => "tenant_id",
            _ => "url",
        });

    /// <returns>Null if Weir itself uses the variable.</returns>
    private Fault? Check(WeirVariable variable, VariableContext node)
    {
        var name = variable.Name;
        if (variable.Scope is VariableScope.Enrolment or VariableScope.Elsewhere) return null;
        if (!AppliesTo(variable, node))
            return VariableFaults.OtherRole.Create(name).With("users", DescribeUsers(variable.Scope));
        if (variable.Scope == VariableScope.BuiltIn && node.Configuration?.Export is null) return DescribeUnread(name);
        if (FindOverride(name, node) is { } setting) return VariableFaults.Overridden.Create(name).With("by", setting);
        var missing = FindMissing(name, node);
        return missing is null ? null : VariableFaults.Incomplete.Create(name).With("missing", missing);
    }

    /// <summary>Returns the setting that overrides a variable, or null. A setting with the same value, as in
    /// <c>--flag=$VARIABLE</c>, does not count.</summary>
    private string? FindOverride(string name, VariableContext node)
    {
        var value = _values[name];
        var externalUrl = node.Alerting?.ExternalUrl ?? "";
        if (name == WeirVariables.ExternalUrl && externalUrl.Length > 0 && externalUrl != value)
            return "external_url in the alerting block";
        if (name == WeirVariables.ClusterPassword && IsSet(WeirVariables.ClusterPasswordFile))
            return WeirVariables.ClusterPasswordFile;
        return node.Overrides.FirstOrDefault(other => other.Variable == name && other.Value != value)?.Setting;
    }

    /// <summary>Finds an unset variable that the variable <paramref name="name"/> needs in order to have an effect. For
    /// example, a Loki user name needs the Loki URL.</summary>
    /// <returns>Null if no needed variable is missing.</returns>
    private string? FindMissing(string name, VariableContext node)
    {
        var lacksReceivers = node.Alerting?.Receivers.Count == 0;
        var needed = name switch
        {
            WeirVariables.LokiUser or WeirVariables.LokiTenant => WeirVariables.LokiUrl,
            WeirVariables.LokiPassword => IsSet(WeirVariables.LokiUrl) ? WeirVariables.LokiUser : WeirVariables.LokiUrl,
            WeirVariables.NotifyType when node.Alerting is not null => WeirVariables.NotifyUrl,
            WeirVariables.ExternalUrl when lacksReceivers => WeirVariables.NotifyUrl,
            // If the value includes "errors", the variable has an effect even without a receiver: it adds an alert
            // rule, whose alerts are still listed.
            WeirVariables.NotifyOn when lacksReceivers
                && !NotifyOn.Parse(_values[name], []).HasFlag(NotifyTopics.Errors) => WeirVariables.NotifyUrl,
            WeirVariables.ClusterAttribute when node.Role == NodeRole.Host && node.IsManaged is null =>
                WeirVariables.ClusterManaged,
            _ => null,
        };
        return needed is null || IsSet(needed) ? null : needed;
    }

    private bool IsSet(string name) => _values.ContainsKey(name);
}
