namespace Weir.Node.HostChecks.Units;

/// <summary>systemd's <c>ActiveState</c>, with the two substates that matter.</summary>
internal enum UnitState { Inactive, Activating, Running, Exited, Deactivating, AutoRestart, Failed }

/// <summary>The properties of a service unit that systemd sends with each change.</summary>
/// <param name="Run">The id of its latest invocation; "" if it has not run since it was loaded.</param>
/// <param name="Result">systemd's word, such as <c>exit-code</c>.</param>
internal sealed record UnitFacts(UnitState State, string Run = "", string Result = UnitFacts.Success)
{
    public const string Success = "success";

    /// <summary>Added to the number of a signal, as in a shell.</summary>
    public const int SignalBase = 128;

    /// <summary>Of the main process.</summary>
    public int ExitCode { get; init; }

    public bool WasKilled { get; init; }

    /// <summary>A start, stop or reload is queued or in progress.</summary>
    public bool HasJob { get; init; }

    /// <summary>The unit was already stopping when its main process exited.</summary>
    public bool HasExitedWhileStopping { get; init; }

    /// <summary>Automatic restarts since it was last started on request.</summary>
    public long Restarts { get; init; }

    /// <summary>Milliseconds since the epoch; 0 if its state has not changed since it was loaded.</summary>
    public long ChangedAt { get; init; }

    /// <summary>Its <c>ExecCondition</c> was not met, which is neither a success nor a failure.</summary>
    public bool WasSkipped => Result == "exec-condition";
}

/// <summary>How a unit is installed. systemd sends these properties only on request.</summary>
internal sealed record UnitSetup
{
    public bool IsTransient { get; init; }

    /// <summary>Its file is gone, or it is masked.</summary>
    public bool IsRemoved { get; init; }

    public bool IsEnabled { get; init; }

    /// <summary>It is disabled, and no other unit and no bus name can activate it.</summary>
    public bool IsManual { get; init; }

    /// <summary>A timer starts it, and it is expected to end.</summary>
    public bool HasTimer { get; init; }

    public bool IsOneShot { get; init; }
}

internal sealed record UnitSnapshot(string Name, UnitFacts Status, UnitSetup Setup)
{
    /// <summary>It should have started in this boot, and a unit that it requires has failed.</summary>
    public bool IsBlocked { get; init; }
}

/// <summary>A signal of systemd.</summary>
internal abstract record UnitSignal
{
    public sealed record Changed(string Unit, UnitFacts Status) : UnitSignal;

    /// <param name="Result">systemd's word, such as <c>done</c>.</param>
    public sealed record JobEnded(string Unit, string Result) : UnitSignal;

    /// <summary>The <see cref="UnitSetup"/> of any unit may have changed.</summary>
    public sealed record Reconfigured : UnitSignal;
}
