namespace Weir.Node.Watch.HostChecks.Units;

/// <summary>systemd's <c>ActiveState</c>, with the two substates that matter.</summary>
internal enum UnitState { Inactive, Activating, Running, Exited, Deactivating, AutoRestart, Failed, Unknown }

/// <summary>The properties of a service unit that systemd sends with each change.</summary>
/// <param name="Run">The id of the unit's latest invocation; "" if it has not run since it was loaded.</param>
/// <param name="Result">systemd's <c>Result</c> property, such as <c>exit-code</c>.</param>
internal sealed record UnitFacts(UnitState State, string Run = "", string Result = UnitFacts.Success)
{
    public const string Success = "success";

    /// <summary>Added to a signal's number to form an exit code, as in a shell.</summary>
    public const int SignalBase = 128;

    /// <summary>systemd's exit code for a program that it could not execute.</summary>
    public const int ExecFailure = 203;

    /// <summary>The JVM and many scripts answer SIGTERM with this exit code.</summary>
    public const int Terminated = SignalBase + 15;

    /// <summary>The state as <c>systemctl status</c> shows it, such as <c>activating (start-pre)</c>.</summary>
    public string StateText { get; init; } = "";

    /// <summary>Whether the invocation id is missing, as in the signals of systemd 239.</summary>
    public bool LacksRun { get; init; }

    /// <summary>How long the unit was active before it last left that state; 0 if its latest run was never
    /// active.</summary>
    public long ActiveMs { get; init; }

    /// <summary>When the unit last became active, in milliseconds since the epoch.</summary>
    public long ActiveSince { get; init; }

    /// <summary>When its latest run began, in milliseconds since the epoch; 0 if that is unknown.</summary>
    public long StartedAt { get; init; }

    /// <summary>The exit code of the main process.</summary>
    public int ExitCode { get; init; }

    public bool WasKilled { get; init; }

    /// <summary>A start, stop or reload is queued or in progress.</summary>
    public bool HasJob { get; init; }

    /// <summary>The unit was already stopping when its main process exited.</summary>
    public bool HasExitedWhileStopping { get; init; }

    /// <summary>The unit is stopping without a job, as after its program has sent <c>STOPPING=1</c>.</summary>
    public bool IsStoppingUnasked { get; init; }

    /// <summary>The number of automatic restarts since the unit was last started on request.</summary>
    public long Restarts { get; init; }

    /// <summary>When the state last changed, in milliseconds since the epoch; 0 if it has not changed since the unit
    /// was loaded.</summary>
    public long ChangedAt { get; init; }

    /// <summary>Its <c>ExecCondition</c> was not met, which is neither a success nor a failure.</summary>
    public bool WasSkipped => Result == "exec-condition";

    public bool IsActive => State is UnitState.Running or UnitState.Exited;

    public bool IsDown => State is UnitState.Inactive or UnitState.Failed;

    public UnitFacts CompleteRun(string run) => LacksRun ? this with { Run = run, LacksRun = false } : this;

    public bool HasReachedTimeLimit(UnitSetup setup) => Result == "timeout" && ActiveMs >= setup.RuntimeMsMax;

    /// <summary>Whether the unit's bad result may come from a requested stop. systemd also stops units for its own
    /// reasons, such as a watchdog or a limit, but then the result names that reason.</summary>
    public bool MayHaveBeenStopped(UnitSetup setup) =>
        HasExitedWhileStopping && Result is "exit-code" or "signal" or "timeout" && !HasReachedTimeLimit(setup);
}

/// <summary>How a unit is installed, and the state of related units. systemd sends these only on request.</summary>
internal sealed record UnitSetup
{
    /// <summary>The unit was created at run time, as by <c>systemd-run</c> or <c>mount</c>.</summary>
    public bool IsTransient { get; init; }

    /// <summary>The unit's file is gone, or the unit is masked.</summary>
    public bool IsRemoved { get; init; }

    /// <summary>The load state of a unit file that systemd rejects, such as <c>bad-setting</c>; otherwise "".</summary>
    public string LoadError { get; init; } = "";

    /// <summary>The unit has a load error, and is wanted by a unit that systemd has started in this boot.</summary>
    public bool IsWantedButUnloadable { get; init; }

    /// <summary>Whether the unit is enabled. Always false for a mount, which is reported only when systemd shows it as
    /// failed.</summary>
    public bool IsEnabled { get; init; }

    /// <summary>The mount point; "" unless the unit is a mount.</summary>
    public string MountPoint { get; init; } = "";

    public bool IsMount => MountPoint.Length > 0;

    /// <summary>The unit is disabled, and no other unit and no bus name can activate it.</summary>
    public bool IsManual { get; init; }

    /// <summary>A timer starts the unit, which is expected to run to completion.</summary>
    public bool HasTimer { get; init; }

    public bool IsOneShot { get; init; }

    /// <summary>The unit is expected to run to completion.</summary>
    public bool IsJob => IsOneShot || HasTimer;

    /// <summary>Another unit or a bus name starts the unit when it is needed.</summary>
    public bool IsOnDemand { get; init; }

    /// <summary>The unit is expected to keep running.</summary>
    public bool IsServer => !IsJob && !IsOnDemand && !IsMount;

    public long RuntimeMsMax { get; init; } = long.MaxValue;

    public bool RestartsAlways { get; init; }

    /// <summary>The id of the unit's latest invocation, for a signal that lacks it: see
    /// <see cref="UnitFacts.LacksRun"/>.</summary>
    public string Run { get; init; } = "";

    /// <summary>The unit's name and its aliases.</summary>
    public IReadOnlyList<string> Names { get; init; } = [];

    public IReadOnlyList<string> PartOf { get; init; } = [];

    /// <summary>The units whose start also starts this one.</summary>
    public IReadOnlyList<string> StartedBy { get; init; } = [];

    /// <summary>The path that systemd could not execute, without arguments; "" if there is none.</summary>
    public string FailedProgram { get; init; } = "";

    /// <summary>A failed trigger that should activate this unit, or else a listening socket; null if there is
    /// neither.</summary>
    public TriggerFacts? Trigger { get; init; }

    /// <summary>A unit that this one is bound to failed while this one ran.</summary>
    public bool HasLostDependency { get; init; }

    /// <summary>The unit is stopping as the first half of a restart.</summary>
    public bool IsRestarting { get; init; }
}

/// <summary>A socket, timer or path unit that activates a service.</summary>
/// <param name="LoadError">As in <see cref="UnitSetup"/>.</param>
internal sealed record TriggerFacts(string Name, UnitFacts Status, string LoadError = "")
{
    public bool HasFailed => Status.State == UnitState.Failed || LoadError.Length > 0;

    public string Cause =>
        LoadError.Length > 0 ? $"systemd cannot load {Name}: {LoadError}" : $"{Name} has the result {Status.Result}";

    public static bool IsTrigger(string unit) => Path.GetExtension(unit) is ".socket" or ".timer" or ".path";
}

/// <summary>An entry in systemd's list of loaded units.</summary>
internal sealed record LoadedUnit(string Name, string LoadState, string ActiveState)
{
    public static bool IsMount(string unit) => unit.EndsWith(".mount", StringComparison.Ordinal);

    public static bool IsLoadError(string loadState) => loadState is "bad-setting" or "error";
}

internal sealed record UnitSnapshot(string Name, UnitFacts Status, UnitSetup Setup)
{
    /// <summary>The unit should have started in this boot, but a unit that it requires has failed.</summary>
    public bool IsBlocked { get; init; }

    /// <summary>Why the unit has not started in this boot although it should have; null if it has started, or is
    /// blocked.</summary>
    public string? Omission { get; init; }
}

/// <summary>A signal of systemd.</summary>
internal abstract record UnitSignal
{
    public sealed record Changed(string Unit, UnitFacts Status) : UnitSignal;

    /// <param name="Result">systemd's job result, such as <c>done</c>.</param>
    public sealed record JobEnded(string Unit, string Result) : UnitSignal;

    /// <param name="Services">The services that the trigger activates. The signal does not name them, so they are read
    /// later.</param>
    public sealed record TriggerChanged(string Trigger, List<string> Services) : UnitSignal;

    /// <summary>The <see cref="UnitSetup"/> of any unit may have changed.</summary>
    /// <param name="IsReload">systemd reads all unit files again, which can also break a working unit.</param>
    public sealed record Reconfigured(bool IsReload = false) : UnitSignal
    {
        /// <summary>The services whose files systemd rejects. The signal does not name them, so they are read later.
        /// </summary>
        public List<string> Unloadable { get; } = [];
    }
}
