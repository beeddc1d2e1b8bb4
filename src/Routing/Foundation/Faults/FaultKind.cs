namespace Weir.Routing.Foundation.Faults;

/// <summary>The severity of a fault, by its effect on the data. The numbers are sent between nodes.</summary>
internal enum FaultLevel : byte
{
    /// <summary>A fault that may need no action, such as an unreadable file that only a wildcard found. It does not
    /// affect <c>weir status --check</c>.</summary>
    Note = 0,

    /// <summary>Data flows, but the fault needs attention.</summary>
    Warning = 1,

    /// <summary>Data is delayed, rejected or not read.</summary>
    Error = 2,
}

/// <summary>The health that a fault gives its component, which <c>/-/healthy</c> reports. The highest wins.</summary>
internal enum HealthEffect : byte
{
    None,
    Degraded,
    Blocked,
    Unhealthy,
}

/// <summary>An entry of the <see cref="FaultCatalogue"/>. Its cause, remedy and summary are templates of
/// <see cref="FaultText"/>.</summary>
/// <param name="code">The stable code. It never changes after a release, and neither do the names of its facts.</param>
internal sealed class FaultKind(string code, FaultLevel level)
{
    public string Code => code;

    public FaultLevel Level => level;

    /// <summary>One or two sentences for the reference page.</summary>
    public required string Meaning { get; init; }

    public required string Cause { get; init; }

    public required string Remedy { get; init; }

    /// <summary>Replaces a remedy that names settings which a Promtail file spells differently or lacks.</summary>
    public string? PromtailRemedy { get; init; }

    /// <summary>What <c>{step_grant}</c> in the remedy grants.</summary>
    public Privilege? Privilege { get; init; }

    /// <summary>Replaces a remedy that cannot be followed in a Kubernetes pod.</summary>
    public string? PodRemedy { get; init; }

    /// <summary>The remedy depends on the component or on the syntax of its configuration.</summary>
    public bool NamesOwnSettings =>
        PromtailRemedy is not null || Remedy.Contains("{" + SettingNames.Prefix, StringComparison.Ordinal);

    public bool DependsOnInstallation =>
        PodRemedy is not null || Remedy.Contains("{" + InstallationSteps.Prefix, StringComparison.Ordinal);

    /// <summary>The heading of this fault's section in <c>docs/runbook.md</c>.</summary>
    public string Runbook { get; init; } = "WeirComponentUnhealthy";

    /// <summary>The headline of <c>weir status</c> for <c>{count}</c> faults of this kind on components. If null, the
    /// headline counts the unhealthy components.</summary>
    public string? Summary { get; init; }

    /// <summary>The effect on the component's health. If null, errors make it unhealthy and warnings make it
    /// degraded.</summary>
    public HealthEffect? Effect { get; init; }

    /// <summary>For a note: data is probably missing, so the log has a warning although no check fails.</summary>
    public bool WarnsInLog { get; init; }

    /// <summary>Whether the fault is a consequence of another problem. <c>weir status</c> then lists only that
    /// problem.</summary>
    public bool IsConsequence { get; init; }

    /// <param name="subject">The path, container, address or target; "" for the component as a whole.</param>
    public Fault Create(string subject = "") => new(this, subject);

    public override string ToString() => code;
}
