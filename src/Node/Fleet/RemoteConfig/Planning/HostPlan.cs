using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Fleet.RemoteConfig.Planning;

/// <summary>One host's part of a plan, as it is sent to the writer. It contains no raw lines.</summary>
internal sealed class HostPlan
{
    public static HostPlan Busy => new() { Failure = "too many plans are running; try again in a minute" };

    /// <summary>Why the host could not evaluate the candidate; null if it could.</summary>
    public string? Failure { get; set; }

    /// <summary>Why the host would reject the candidate.</summary>
    public List<string> Errors { get; set; } = [];

    public List<PlanWarning> Warnings { get; set; } = [];

    public HashSet<string> NotEvaluated { get; set; } = [];

    public long LinesSampled { get; set; }

    public long LinesSeen { get; set; }

    /// <summary>The tallies, by each service's name in the running configuration.</summary>
    public Dictionary<string, ServiceTally> Services { get; set; } = [];

    /// <summary>Why the host would decline the candidate unless it is applied with <c>--yes</c>, for example because it
    /// would deliver no lines; null if there is no such reason. Not serialized.</summary>
    internal Fault? Objection { get; set; }

    /// <summary>Whether more lines could not change <see cref="Objection"/>. Not serialized.</summary>
    internal bool IsConclusive { get; set; } = true;

    public void Warn(string code, string message) => Warnings.Add(new PlanWarning(code, message, []));

    /// <summary>Returns the tally of a service, and adds one if the service is new.</summary>
    public ServiceTally GetService(string name)
    {
        name = TextTable.Shorten(name, PlanLimits.ValueLengthMax);
        if (Services.Count >= PlanLimits.ServicesMax && !Services.ContainsKey(name)) name = "(other services)";
        return Services.TryGetValue(name, out var known) ? known : Services[name] = new ServiceTally();
    }
}

/// <summary>The output of one service under the running configuration and under the candidate. Counts are scaled from
/// the sampled lines to all lines seen.</summary>
internal sealed class ServiceTally
{
    public OutputTally Before { get; set; } = new();

    public OutputTally After { get; set; } = new();

    /// <summary>Lines that only the candidate drops.</summary>
    public double Dropped { get; set; }

    public double DroppedErrors { get; set; }

    public HashSet<string> DroppedBy { get; set; } = [];

    /// <summary>Example lines, at most one of each kind.</summary>
    public List<PlanExample> Examples { get; set; } = [];

    public void Add(ServiceTally other)
    {
        Before.Add(other.Before);
        After.Add(other.After);
        Dropped += other.Dropped;
        DroppedErrors += other.DroppedErrors;
        DroppedBy.UnionWith(other.DroppedBy);
        Examples = [.. Examples.UnionBy(other.Examples, example => example.Kind)];
    }
}
