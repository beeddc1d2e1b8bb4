namespace Weir.Routing.Foundation.Faults;

/// <summary>Faults of a node's configuration as a whole.</summary>
internal static class ConfigurationFaults
{
    public static readonly FaultKind LoadFailed = new("config.load_failed", FaultLevel.Error)
    {
        Meaning = "A reload failed. The previous configuration is still running.",
        Cause = "[[{subject} failed to load at {at}, so the configuration from {loaded} is still running: ]]{error}",
        Remedy = "fix the problems that `weir doctor` lists, then `weir reload`",
        Summary = "the latest configuration failed to load",
        Runbook = "WeirConfigurationRefused",
    };

    public static readonly FaultKind Suspect = new("config.suspect", FaultLevel.Warning)
    {
        Meaning = "The configuration is running, but a part of it is ignored or probably does not do what you intend.",
        Cause = "{error}",
        Remedy = "fix the problems that `weir doctor` lists, then `weir reload`",
        Summary = "the configuration has warnings",
        Runbook = "WeirConfigurationRefused",
    };

    public static readonly FaultKind Skipped = new("config.component_skipped", FaultLevel.Note)
    {
        Meaning = "`--skip-unsupported` disabled a component that Weir does not implement, or one that depends on it.",
        Cause = "{subject} does not run: {reason}",
        Remedy = "replace it with a supported component, or remove it",
        Runbook = "WeirConfigurationRefused",
    };

    public static readonly FaultKind SourcesSkipped = new("config.sources_skipped", FaultLevel.Note)
    {
        Meaning = "With `--skip-unsupported`, sources are disabled because Weir does not implement them, or a "
            + "component that they depend on.",
        Cause = "these sources collect nothing, because of a skipped component: {subject}",
        Remedy = "`weir validate CONFIG` names the unsupported components; replace them, or remove the sources",
        Runbook = "WeirConfigurationRefused",
    };

    public static readonly FaultKind NeedsRestart = new("config.needs_restart", FaultLevel.Error)
    {
        Meaning = "The `cluster` block changed, and a reload cannot apply it.",
        Cause = "changed since the node was started",
        Remedy = "to apply the change, {step_restart}",
        Runbook = "WeirConfigurationRefused",
    };

    public static readonly FaultKind RetentionHeld = new("config.retention_held", FaultLevel.Warning)
    {
        Meaning = "`--store.copy` was lowered to some minutes, which would delete lines that are older than a day. "
            + "It takes effect after a day, because `m` is easily mistaken for months.",
        Cause = "{subject}={value} means minutes, not months, so all stored lines that are older than {age:time} "
            + "will be deleted at {at}",
        Remedy = "for months, set {subject}={days}d and {step_apply_flags}; to delete the lines now, set "
            + "{subject}={age}s",
        Summary = "the stored history is about to be deleted",
        Effect = HealthEffect.None,
        Runbook = "WeirConfigurationRefused",
    };

    public static readonly FaultKind Finding = new("config.finding", FaultLevel.Warning)
    {
        Meaning = "Only in `weir doctor`: a [finding](config-doctor.md) in the file on disk. It is an error if the "
            + "file would not load.",
        Cause = "{error}",
        Remedy = "[[{hint}]][[{no_hint:if}correct the file, then `weir reload`]]",
        Runbook = "WeirConfigurationRefused",
    };

    public static readonly FaultKind NotReloaded = new("config.not_reloaded", FaultLevel.Warning)
    {
        Meaning = "Only in `weir doctor`: the file on disk differs from the running configuration.",
        Cause = "it has changed on disk, and the node still runs the previous version",
        Remedy = "`weir reload`",
        Runbook = "WeirConfigurationRefused",
    };
}
