namespace Weir.Routing.Foundation.Faults;

/// <summary>Faults about environment variables that have no effect. The subject is the variable's name. Its value is
/// never put into a fact.</summary>
internal static class VariableFaults
{
    private const string OnlyStore = "[[{only_store:if}, and lines go only to this node's own store]]";
    private const string NotSent = "lines are not sent to Loki";
    private const string Warning = "It is a warning if it has Loki's URL, and lines go only to the node's own store.";
    private const string Runbook = "WeirConfigurationRefused";

    public static readonly FaultKind Unknown = new("variable.unknown", FaultLevel.Note)
    {
        Meaning = "Nothing reads a variable whose name resembles [one of Weir's](environment.md). " + Warning,
        Cause = "Weir does not know the variable {subject}" + OnlyStore,
        Remedy = "if you mean {meant}, correct the name and {step_apply_variables}; otherwise remove the variable",
        Summary = NotSent,
        Effect = HealthEffect.None,
        Runbook = Runbook,
    };

    public static readonly FaultKind NotRead = new("variable.not_read", FaultLevel.Note)
    {
        Meaning = "A variable of the built-in configuration is set, but the node runs another one. " + Warning,
        Cause = "{subject} has no effect, because the configuration file does not read it" + OnlyStore,
        Remedy = "write {argument} = sys.env(\"{subject}\") in [[{in_auth:if}a basic_auth block of ]]the endpoint of "
            + "loki.write, then run `weir reload`; or remove the variable",
        PromtailRemedy = "put the value into the clients section, then run `weir reload`; remove the variable",
        Summary = NotSent,
        Effect = HealthEffect.None,
        Runbook = Runbook,
    };

    public static readonly FaultKind OtherRole = new("variable.other_role", FaultLevel.Note)
    {
        Meaning = "A variable does not apply to this node's role.",
        Cause = "{subject} has no effect on this node, because it is for {users}",
        Remedy = "remove the variable here, and set it on those nodes if you need it",
        Runbook = Runbook,
    };

    public static readonly FaultKind Overridden = new("variable.overridden", FaultLevel.Note)
    {
        Meaning = "A flag or another setting has a different value than a variable, and takes precedence.",
        Cause = "{subject} has no effect on this node, because {by} takes precedence",
        Remedy = "remove the variable, or change that setting",
        Runbook = Runbook,
    };

    public static readonly FaultKind Incomplete = new("variable.incomplete", FaultLevel.Note)
    {
        Meaning = "A variable depends on another one, which is not set.",
        Cause = "{subject} has no effect without {missing}",
        Remedy = "set {missing} and {step_apply_variables}, or remove {subject}",
        Runbook = Runbook,
    };
}
