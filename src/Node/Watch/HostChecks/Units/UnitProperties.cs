using Tmds.DBus.Protocol;

namespace Weir.Node.Watch.HostChecks.Units;

/// <summary>Interprets the D-Bus properties of one unit. A property that this systemd lacks is empty.</summary>
/// <seealso href="https://www.freedesktop.org/software/systemd/man/latest/org.freedesktop.systemd1.html"/>
internal sealed class UnitProperties(Dictionary<string, VariantValue> values)
{
    /// <summary>The values of <c>ExecMainCode</c> for a signal, as in waitid(2).</summary>
    private const int Killed = 2, Dumped = 3;

    public UnitState State => GetText("ActiveState") switch
    {
        "inactive" or "maintenance" => UnitState.Inactive,
        "failed" => UnitState.Failed,
        "deactivating" => UnitState.Deactivating,
        "activating" when GetText("SubState") is "auto-restart" or "auto-restart-queued" => UnitState.AutoRestart,
        "activating" => UnitState.Activating,
        "active" when GetText("SubState") == "exited" => UnitState.Exited,
        "active" when GetText("SubState").StartsWith("running", StringComparison.Ordinal) => UnitState.Running,
        "active" when GetText("SubState") == "mounted" => UnitState.Running,
        "reloading" or "refreshing" => UnitState.Running,
        _ => UnitState.Unknown,
    };

    /// <summary>Whether the unit is active. Unlike <see cref="State"/>, this also works for sockets and
    /// targets.</summary>
    public bool IsActive => GetText("ActiveState") is "active" or "reloading" or "refreshing";

    public string LoadError => LoadedUnit.IsLoadError(GetText("LoadState")) ? GetText("LoadState") : "";

    public string JobPath => HasJob ? values["Job"].GetItem(1).GetObjectPathAsString() : "";

    public IEnumerable<string> Triggers => ListUnits("TriggeredBy").Where(TriggerFacts.IsTrigger);

    public IEnumerable<string> Activated => ListUnits("Triggers");

    /// <summary>The units whose end stops this unit, whatever the reason.</summary>
    public IEnumerable<string> Bindings => ListUnits("BindsTo");

    /// <summary>The units whose stop also stops this unit.</summary>
    public IEnumerable<string> StoppedWith => Requirements.Union(ListUnits("PartOf"));

    /// <summary>The unit has been active in this boot, and no longer is.</summary>
    public bool HasLeftActive => !IsActive && LeftActiveAt > 0;

    public bool HasJob => TryGet("Job", VariantValueType.Struct, out var job) && job.GetItem(0).GetUInt32() != 0;

    /// <summary>systemd has not tried to start the unit in this boot, and is not about to.</summary>
    public bool IsUntried => State == UnitState.Inactive && !HasJob
        && GetNumber("InactiveExitTimestampMonotonic") == 0 && GetNumber("ConditionTimestampMonotonic") == 0;

    /// <summary>The units without which this unit does not start.</summary>
    public IEnumerable<string> Requirements => ListUnits("Requires", "Requisite", "BindsTo");

    /// <summary>The units whose start also starts this unit.</summary>
    public IEnumerable<string> Dependents => ListUnits("WantedBy", "RequiredBy", "BoundBy", "UpheldBy");

    /// <summary>The units that conflict with this unit, and so cannot run at the same time.</summary>
    public IEnumerable<string> Rivals => ListUnits("Conflicts", "ConflictedBy");

    /// <summary>The units that are ordered to start after this unit.</summary>
    public IEnumerable<string> Successors => ListUnits("Before");

    private long EnteredActiveAt => GetNumber("ActiveEnterTimestampMonotonic");

    private long LeftActiveAt => GetNumber("ActiveExitTimestampMonotonic");

    /// <summary>Whether this unit ended with a failure during the last run of the dependent unit.</summary>
    public bool HasFailedDuring(UnitProperties dependent)
    {
        if (LeftActiveAt < dependent.EnteredActiveAt || LeftActiveAt > dependent.LeftActiveAt) return false;
        var status = ReadStatus();
        // Count a unit that systemd has restarted automatically as failed, because the restart has already cleared its
        // result.
        if (status.Restarts > 0 && status.State is UnitState.Activating or UnitState.Running) return true;
        return status.Result is not ("" or UnitFacts.Success) && !status.MayHaveBeenStopped(ReadSetup());
    }

    public UnitFacts ReadStatus()
    {
        var run = TryGet("InvocationID", VariantValueType.Array, out var id) ? id.GetArray<byte>() : [];
        var wasKilled = GetNumber("ExecMainCode") is Killed or Dumped;
        var stoppingAt = LeftActiveAt;
        var wasActive = GetNumber("ExecMainStartTimestampMonotonic") < stoppingAt;
        return new UnitFacts(State, Convert.ToHexStringLower(run), GetText("Result"))
        {
            ExitCode = (int)GetNumber("ExecMainStatus") + (wasKilled ? UnitFacts.SignalBase : 0),
            WasKilled = wasKilled,
            HasJob = HasJob,
            HasExitedWhileStopping = wasActive && stoppingAt < GetNumber("ExecMainExitTimestampMonotonic"),
            IsStoppingUnasked = State == UnitState.Deactivating && !HasJob,
            StartedAt = FindRunStart() / TimeSpan.MicrosecondsPerMillisecond,
            StateText = $"{GetText("ActiveState")} ({GetText("SubState")})",
            LacksRun = !values.ContainsKey("InvocationID"),
            ActiveMs = wasActive ? Math.Max(0, stoppingAt - EnteredActiveAt) / TimeSpan.MicrosecondsPerMillisecond : 0,
            ActiveSince = GetNumber("ActiveEnterTimestamp") / TimeSpan.MicrosecondsPerMillisecond,
            Restarts = GetNumber("NRestarts"),
            ChangedAt = GetNumber("StateChangeTimestamp") / TimeSpan.MicrosecondsPerMillisecond,
        };
    }

    public UnitSetup ReadSetup()
    {
        var triggers = ListUnits("TriggeredBy").ToList();
        var isOnDemand = triggers.Count > 0 || GetText("BusName").Length > 0;
        var canBeActivated = isOnDemand || Dependents.Any();
        var runtimeMs = GetNumber("RuntimeMaxUSec") / TimeSpan.MicrosecondsPerMillisecond;
        // A unit with these settings is a server even if it has a timer. The timer then only delays its start, and it
        // never finishes.
        var isServer = GetText("Restart") == "always" || GetText("Type") is "notify" or "notify-reload" or "dbus";
        var isMount = LoadedUnit.IsMount(GetText("Id"));
        var fileState = isMount ? "" : GetText("UnitFileState");
        var isTransient = TryGet("Transient", VariantValueType.Bool, out var transient) && transient.GetBool();
        return new UnitSetup
        {
            // A mount without a unit file was made at run time, because systemd generates a file for each line of
            // fstab.
            IsTransient = isTransient || (isMount && GetText("FragmentPath").Length == 0),
            IsRemoved = GetText("LoadState") is "not-found" or "masked",
            LoadError = LoadError,
            IsEnabled = fileState is "enabled" or "enabled-runtime" or "generated",
            IsManual = fileState == "disabled" && !canBeActivated,
            MountPoint = isMount ? GetText("Where") : "",
            HasTimer = !isServer && triggers.Exists(unit => unit.EndsWith(".timer", StringComparison.Ordinal)),
            IsOneShot = GetText("Type") == "oneshot",
            IsOnDemand = isOnDemand,
            RuntimeMsMax = runtimeMs > 0 ? runtimeMs : long.MaxValue,
            RestartsAlways = GetText("Restart") == "always",
            Run = ReadStatus().Run,
            Names = [.. ListUnits("Names")],
            PartOf = [.. ListUnits("PartOf")],
            StartedBy = [.. Dependents],
            FailedProgram = FindFailedProgram("ExecStartPre") ?? FindFailedProgram("ExecStart") ?? "",
        };
    }

    /// <summary>Returns when the latest run began, in microseconds since the epoch. It takes the earlier of the start
    /// attempt and the start of the main process, because each can be too late. The main process starts only after
    /// <c>ExecStartPre</c>. The timestamps of the attempt also change after a run has ended: when a restart delay
    /// begins, and when the start limit rejects a start.</summary>
    private long FindRunStart()
    {
        var triedAt = Math.Max(GetNumber("InactiveExitTimestamp"), GetNumber("ConditionTimestamp"));
        var mainAt = GetNumber("ExecMainStartTimestamp");
        return mainAt > 0 ? Math.Min(triedAt, mainAt) : triedAt;
    }

    /// <summary>Returns the path of a command that systemd could not execute, or null. A command has the D-Bus
    /// signature "sasbttttuii": its path, its arguments, whether it may fail, and at the end its status.</summary>
    private string? FindFailedProgram(string name)
    {
        if (!TryGet(name, VariantValueType.Array, out var commands)) return null;
        for (var i = 0; i < commands.Count; i++)
        {
            var command = commands.GetItem(i);
            if (command.GetItem(command.Count - 1).GetInt32() == UnitFacts.ExecFailure && !command.GetItem(2).GetBool())
                return command.GetItem(0).GetString();
        }

        return null;
    }

    private bool TryGet(string name, VariantValueType type, out VariantValue value) =>
        values.TryGetValue(name, out value) && value.Type == type;

    private string GetText(string name) =>
        TryGet(name, VariantValueType.String, out var value) ? value.GetString() : "";

    private IEnumerable<string> ListUnits(params string[] names) =>
        names.SelectMany(name => TryGet(name, VariantValueType.Array, out var list) ? list.GetArray<string>() : []);

    private long GetNumber(string name)
    {
        var value = values.GetValueOrDefault(name);
        return value.Type switch
        {
            VariantValueType.Int32 => value.GetInt32(),
            VariantValueType.UInt32 => value.GetUInt32(),
            VariantValueType.UInt64 => long.CreateSaturating(value.GetUInt64()),
            _ => 0,
        };
    }
}
