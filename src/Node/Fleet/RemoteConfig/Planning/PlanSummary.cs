using Weir.Routing.Foundation.Text;

namespace Weir.Node.Fleet.RemoteConfig.Planning;

/// <summary>Merges the plans of hosts into one report, and derives the warnings about services.</summary>
internal sealed class PlanSummary
{
    private const int ValuesShownMax = 5;

    /// <summary>The number of values from which a label counts as high-cardinality. It is the default of
    /// <c>cardinality_guard</c>.</summary>
    private const int HighCardinalityMin = 100;

    /// <summary>In a small sample, a label counts as high-cardinality from this many values per host, if at least every
    /// second line has a new value.</summary>
    private const int UniqueValuesMin = 10;

    private readonly HostPlan _total = new();
    private readonly List<PlannedHost> _hosts = [];
    private readonly List<(string Host, PlanWarning Warning)> _warnings = [];
    private readonly List<(string Host, string Message)> _omissions = [];
    private int _sampledHosts;

    /// <summary>Lists a host that was not asked.</summary>
    public void Add(PlannedHost host) => _hosts.Add(host);

    public void Add(PlannedHost host, HostPlan plan, bool isSampled)
    {
        if (plan.Failure is not null || plan.Errors.Count > 0)
        {
            var outcome = plan.Failure is null ? PlanOutcome.Rejects : PlanOutcome.Failed;
            Add(host with { Outcome = outcome, Reason = plan.Failure ?? string.Join('\n', plan.Errors) });
            return;
        }
        Add(host);
        _warnings.AddRange(plan.Warnings.Select(warning => (host.Name, warning)));
        _omissions.AddRange(plan.NotEvaluated.Select(message => (host.Name, message)));
        if (!isSampled) return;
        _sampledHosts++;
        _total.LinesSampled += plan.LinesSampled;
        _total.LinesSeen += plan.LinesSeen;
        foreach (var (name, service) in plan.Services) _total.GetService(name).Add(service);
    }

    public PlanReport CreateReport(string diff, double sampleSeconds)
    {
        var services = _total.Services.Select(service => Compare(service.Key, service.Value))
            .OrderByDescending(service => service.Before.Lines).ThenBy(service => service.Name, StringComparer.Ordinal)
            .ToList();
        var warnings = _warnings.GroupBy(one => (one.Warning.Code, one.Warning.Message), one => one.Host)
            .Select(hosts => new PlanWarning(hosts.Key.Code, hosts.Key.Message, Sort(hosts)));
        var omissions = _omissions.GroupBy(one => one.Message, one => one.Host)
            .Select(hosts => new PlanOmission(hosts.Key, Sort(hosts)));
        return new PlanReport(
            diff, [.. _hosts.OrderBy(host => host.Outcome).ThenBy(host => host.Name, StringComparer.Ordinal)],
            new PlanSample(sampleSeconds, _sampledHosts, _total.LinesSampled, _total.LinesSeen), services,
            [.. services.SelectMany(Warn), .. warnings], [.. omissions], Errors: []);
    }

    private static ServiceChange Compare(string name, ServiceTally service)
    {
        var (before, after) = (service.Before, service.After);
        var labels = Sort(before.Labels.Keys.Union(after.Labels.Keys)).Select(label => Compare(
            OutputTally.GetText(label), before.Labels.GetValueOrDefault(label, []),
            after.Labels.GetValueOrDefault(label, [])));
        ValueChange[] routes =
        [
            Compare("tenant", before.Tenants, after.Tenants),
            Compare("destination", before.Destinations, after.Destinations),
        ];
        return new ServiceChange(
            name, GetVolumes(before), GetVolumes(after), Round(service.Dropped), Round(service.DroppedErrors),
            Sort(service.DroppedBy), [.. labels.Where(IsChanged)], [.. routes.Where(IsChanged)], service.Examples);

        bool IsChanged(ValueChange change) => after.Lines > 0 && change.Added.Count + change.Removed.Count > 0;
    }

    private static ValueChange Compare(string name, HashSet<string> before, HashSet<string> after)
    {
        return new ValueChange(name, before.Count, after.Count, Subtract(after, before), Subtract(before, after));

        // A set that has reached its size limit is incomplete, so it cannot show that a value is missing.
        static List<string> Subtract(HashSet<string> values, HashSet<string> others) =>
            others.Count >= PlanLimits.ValuesMax ? []
            : [.. Sort(values.Except(others).Select(OutputTally.GetText).Distinct()).Take(ValuesShownMax)];
    }

    private IEnumerable<PlanWarning> Warn(ServiceChange service)
    {
        var dropped = $"{service.NewlyDropped:N0} of {Amount.Of(service.Before.Lines, "line")} would be dropped by "
            + string.Join(", ", service.DroppedBy);
        if (service.NewlyDroppedErrors > 0)
        {
            yield return Create(
                PlanWarning.DropsErrors, $"{dropped}, including {Amount.Of(service.NewlyDroppedErrors, "error")}.");
        }
        else if (2 * service.NewlyDropped > service.Before.Lines)
            yield return Create(PlanWarning.DropsMost, $"{dropped}.");

        var sampled = _total.Services[service.Name].After.LinesSampled;
        foreach (var label in service.Labels)
        {
            var values = label.ValuesAfter;
            var isHigh = values >= Math.Max(HighCardinalityMin, 2 * _sampledHosts)
                || (values >= UniqueValuesMin * _sampledHosts && 2 * values >= sampled);
            if (isHigh && values > 2 * label.ValuesBefore)
            {
                yield return Create(PlanWarning.HighCardinality, $"the label {label.Name} would have at least "
                    + $"{values:N0} values, and each creates a stream. Use stage.structured_metadata for it instead.");
            }
            // A value that only disappears with its dropped lines is not a change of the label.
            if (label.Removed.Count > 0 && (label.Added.Count > 0 || values == 0 || service.NewlyDropped == 0))
            {
                yield return Create(PlanWarning.LabelChanged,
                    $"queries for {label.Name}=\"{label.Removed[0]}\" would no longer match its lines.");
            }
        }
        foreach (var route in service.Routes.Where(route => route.ValuesBefore > 0))
            yield return Create(PlanWarning.RouteChanged, $"the {route.Name} would change.");

        PlanWarning Create(string code, string message) => new(code, $"{service.Name}: {message}", []);
    }

    private static ServiceVolumes GetVolumes(OutputTally output) =>
        new(Round(output.Lines), Round(output.Bytes), output.Streams.Count);

    private static long Round(double count) => (long)Math.Round(count);

    private static List<string> Sort(IEnumerable<string> texts) => [.. texts.Order(StringComparer.Ordinal)];
}
