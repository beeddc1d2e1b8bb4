using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Pipeline.Components;

public enum HealthState : byte
{
    Unknown,
    Healthy,
    Unhealthy,

    /// <summary>A source that waits, because the next component accepts no lines at the moment.</summary>
    Blocked,

    /// <summary>The component has finished its work.</summary>
    Exited,

    /// <summary>The component is configured but does not run, because it or one of its dependencies is not
    /// supported.</summary>
    Disabled,

    /// <summary>The component works, but probably not as intended, and needs attention.</summary>
    Degraded,
}

/// <summary>The state of a component, and since when.</summary>
public sealed record Health(HealthState State, string Message, DateTimeOffset Since)
{
    /// <summary>The faults, one for each code, worst first.</summary>
    internal IReadOnlyList<Fault> Faults { get; private init; } = [];

    /// <summary>Derives the state and the message from the worst fault.</summary>
    /// <param name="activity">The message if no fault affects the state.</param>
    internal static Health Create(IEnumerable<Fault> faults, string activity, DateTimeOffset now) =>
        new Health(HealthState.Healthy, activity, now).Add(faults, now);

    /// <param name="now">The start time for faults that have none.</param>
    internal Health Add(IEnumerable<Fault> faults, DateTimeOffset now)
    {
        var all = Fault.Merge(faults.Select(fault => fault with { Since = fault.Since ?? now }).Concat(Faults));
        if (all is not [var worst, ..]) return this;
        if (worst.Effect == HealthEffect.None) return this with { Faults = all };
        var state = worst.Effect switch
        {
            HealthEffect.Degraded => HealthState.Degraded,
            HealthEffect.Blocked => HealthState.Blocked,
            _ => HealthState.Unhealthy,
        };
        return new Health(state, worst.Message, worst.Since ?? now) { Faults = all };
    }

    /// <summary>Returns this health with remedies that fit the component, the syntax of its configuration, and the way
    /// in which the node is installed.</summary>
    internal Health FitTo(string component, bool isPromtail, Installation installation)
    {
        if (!Faults.Any(fault => fault.Kind.NamesOwnSettings || fault.Kind.DependsOnInstallation)) return this;
        var faults = Faults.Select(installation.Fit)
            .Select(fault => fault.Kind.NamesOwnSettings ? fault.FitTo(component, isPromtail) : fault);
        return (this with { Faults = [] }).Add(faults, Since) with { State = State, Since = Since };
    }

    public bool Equals(Health? other) =>
        other is not null && State == other.State && Message == other.Message && Since == other.Since;

    public override int GetHashCode() => (State, Message, Since).GetHashCode();
}
