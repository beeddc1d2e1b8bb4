using Tmds.DBus.Protocol;

namespace Weir.Node.HostChecks.Units;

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
        _ => GetText("SubState") == "exited" ? UnitState.Exited : UnitState.Running,
    };

    public bool HasJob => TryGet("Job", VariantValueType.Struct, out var job) && job.GetItem(0).GetUInt32() != 0;

    /// <summary>systemd has not tried to start it in this boot, and is not about to.</summary>
    public bool IsUntried => State == UnitState.Inactive && !HasJob
        && GetNumber("InactiveExitTimestampMonotonic") == 0 && GetNumber("ConditionTimestampMonotonic") == 0;

    /// <summary>The units without which it does not start.</summary>
    public IEnumerable<string> Requirements => ListUnits("Requires", "Requisite", "BindsTo");

    /// <summary>The units whose start also starts it.</summary>
    public IEnumerable<string> Dependents => ListUnits("WantedBy", "RequiredBy", "BoundBy", "UpheldBy");

    public UnitFacts ReadStatus()
    {
        var run = TryGet("InvocationID", VariantValueType.Array, out var id) ? id.GetArray<byte>() : [];
        var wasKilled = GetNumber("ExecMainCode") is Killed or Dumped;
        var stoppingAt = GetNumber("ActiveExitTimestampMonotonic");
        return new UnitFacts(State, Convert.ToHexStringLower(run), GetText("Result"))
        {
            ExitCode = (int)GetNumber("ExecMainStatus") + (wasKilled ? UnitFacts.SignalBase : 0),
            WasKilled = wasKilled,
            HasJob = HasJob,
            HasExitedWhileStopping = GetNumber("ExecMainStartTimestampMonotonic") < stoppingAt
                && stoppingAt < GetNumber("ExecMainExitTimestampMonotonic"),
            Restarts = GetNumber("NRestarts"),
            ChangedAt = GetNumber("StateChangeTimestamp") / TimeSpan.MicrosecondsPerMillisecond,
        };
    }

    public UnitSetup ReadSetup()
    {
        var triggers = ListUnits("TriggeredBy").ToList();
        var canBeActivated = triggers.Count > 0 || Dependents.Any() || GetText("BusName").Length > 0;
        // A timer can also delay the start of a server, which never ends with a success.
        var isServer = GetText("Restart") == "always" || GetText("Type") is "notify" or "notify-reload" or "dbus";
        return new UnitSetup
        {
            IsTransient = TryGet("Transient", VariantValueType.Bool, out var transient) && transient.GetBool(),
            IsRemoved = GetText("LoadState") is "not-found" or "masked",
            IsEnabled = GetText("UnitFileState") is "enabled" or "enabled-runtime" or "generated",
            IsManual = GetText("UnitFileState") == "disabled" && !canBeActivated,
            HasTimer = !isServer && triggers.Exists(unit => unit.EndsWith(".timer", StringComparison.Ordinal)),
            IsOneShot = GetText("Type") == "oneshot",
        };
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
