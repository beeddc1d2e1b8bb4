using Tmds.DBus.Protocol;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Watch.HostChecks.Units;

/// <summary>One connection to systemd. It only reads, which needs no privileges. Its methods throw
/// <see cref="IOException"/> or <see cref="TimeoutException"/> if systemd is unreachable.</summary>
internal sealed class SystemdClient(string socket, TimeProvider time) : IDisposable
{
    private const string ManagerPath = "/org/freedesktop/systemd1";

    /// <summary>The call timeout, which is the default of systemd's own clients. systemd does not respond during a
    /// reload.</summary>
    private static readonly TimeSpan CallTimeMax = TimeSpan.FromSeconds(25);

    private readonly SystemBus _bus = new(socket, SystemdSignals.Service);

    public SystemdSignals Signals { get; } = new();

    public async Task SubscribeAsync(CancellationToken cancel)
    {
        await _bus.ConnectAsync(cancel).WaitAsync(CallTimeMax, time, cancel);
        await Signals.ListenAsync(_bus, cancel).WaitAsync(CallTimeMax, time, cancel);
        var isSubscribed = await CallManagerAsync("Subscribe", (_, _) => true, cancel);
        if (!isSubscribed) throw new IOException("systemd rejected the subscription to its signals");
    }

    /// <summary>Throws if the host is shutting down. A shutdown stops all units, and some fail on the way. Treating it
    /// as a lost connection keeps those failures out of Weir's stored record of the units.</summary>
    public async Task EnsureRunningAsync(CancellationToken cancel)
    {
        var state = await GetAsync("SystemState", VariantValueType.String, cancel);
        if (state.GetString() == "stopping") throw new IOException("the host is shutting down");
    }

    /// <returns>Milliseconds since the epoch.</returns>
    public async Task<long> GetBootTimeAsync(CancellationToken cancel)
    {
        var value = await GetAsync("UserspaceTimestamp", VariantValueType.UInt64, cancel);
        return (long)(value.GetUInt64() / TimeSpan.MicrosecondsPerMillisecond);
    }

    /// <returns>The names of the loaded services, and of the failed mounts.</returns>
    public async Task<List<string>> ListAsync(CancellationToken cancel) =>
    [
        .. from unit in await ListLoadedAsync(cancel)
        where UnitNames.IsService(unit.Name) || (LoadedUnit.IsMount(unit.Name) && unit.ActiveState == "failed")
        select unit.Name,
    ];

    /// <returns>The names of the services whose files systemd rejects.</returns>
    public async Task<List<string>> ListUnloadableAsync(CancellationToken cancel) =>
    [
        .. from unit in await ListLoadedAsync(cancel)
        where UnitNames.IsService(unit.Name) && LoadedUnit.IsLoadError(unit.LoadState)
        select unit.Name,
    ];

    /// <returns>Null if systemd rejects the request.</returns>
    public async Task<UnitSetup?> ReadSetupAsync(string unit, CancellationToken cancel)
    {
        var properties = await ReadPropertiesAsync(unit, cancel);
        return properties is null ? null : await CompleteSetupAsync(properties, cancel);
    }

    /// <returns>The services that a socket, timer or path unit activates.</returns>
    public async Task<List<string>> ListActivatedAsync(string unit, CancellationToken cancel)
    {
        var properties = await ReadPropertiesAsync(unit, cancel);
        return [.. properties?.Activated.Where(UnitNames.IsService) ?? []];
    }

    /// <inheritdoc cref="ReadSetupAsync"/>
    public async Task<UnitSnapshot?> ReadAsync(string unit, CancellationToken cancel)
    {
        var properties = await ReadPropertiesAsync(unit, cancel);
        if (properties is null) return null;
        var snapshot = new UnitSnapshot(unit, properties.ReadStatus(), await CompleteSetupAsync(properties, cancel));
        if (!snapshot.Setup.IsEnabled || !properties.IsUntried) return snapshot;
        return await CreateObstacles(properties, cancel).ExplainAsync(snapshot);
    }

    public void Dispose() => _bus.Dispose();

    private static List<LoadedUnit> ReadList(Message answer, object? state)
    {
        var units = new List<LoadedUnit>();
        var reader = answer.GetBodyReader();
        for (var end = reader.ReadArrayStart(DBusType.Struct); reader.HasNext(end);)
        {
            var name = reader.ReadString();
            reader.ReadStringAsSpan(); // skip the unit's description
            units.Add(new LoadedUnit(name, LoadState: reader.ReadString(), ActiveState: reader.ReadString()));
            // Skip the remaining fields of the D-Bus signature "ssssssouso". An object path is encoded like a string.
            for (var i = 0; i < 3; i++) reader.ReadStringAsSpan();
            reader.ReadUInt32();
            reader.ReadStringAsSpan();
            reader.ReadStringAsSpan();
        }

        return units;
    }

    private async Task<List<LoadedUnit>> ListLoadedAsync(CancellationToken cancel) =>
        await CallManagerAsync("ListUnits", ReadList, cancel)
        ?? throw new IOException("systemd did not list its units");

    private StartObstacles CreateObstacles(UnitProperties unit, CancellationToken cancel) =>
        new(unit, name => ReadPropertiesAsync(name, cancel));

    private async Task<UnitSetup> CompleteSetupAsync(UnitProperties unit, CancellationToken cancel)
    {
        var setup = unit.ReadSetup() with { Trigger = await FindTriggerAsync(unit, cancel) };
        if (setup.IsEnabled && setup.LoadError.Length > 0)
            setup = setup with { IsWantedButUnloadable = await CreateObstacles(unit, cancel).IsWantedAsync() };
        if (setup.IsEnabled && unit.HasLeftActive)
            setup = setup with { HasLostDependency = await HasLostBindingAsync(unit, cancel) };
        if (unit.State != UnitState.Deactivating || !unit.HasJob) return setup;
        var job = await _bus.GetAsync(unit.JobPath, $"{SystemdSignals.Service}.Job", "JobType", cancel)
            .WaitAsync(CallTimeMax, time, cancel);
        return setup with { IsRestarting = job.Type == VariantValueType.String && job.GetString() != "stop" };
    }

    private async Task<TriggerFacts?> FindTriggerAsync(UnitProperties unit, CancellationToken cancel)
    {
        TriggerFacts? listening = null;
        foreach (var name in unit.Triggers.Take(StartObstacles.RequirementsMax))
        {
            var properties = await ReadPropertiesAsync(name, cancel);
            if (properties is null) continue;
            var trigger = new TriggerFacts(name, properties.ReadStatus(), properties.LoadError);
            if (trigger.HasFailed) return trigger;
            if (properties.IsActive && name.EndsWith(".socket", StringComparison.Ordinal)) listening = trigger;
        }

        return listening;
    }

    /// <summary>Whether the unit was stopped because a unit that it is bound to failed. systemd stops bound units, and
    /// those that require them, with jobs that look like an operator's.</summary>
    private async Task<bool> HasLostBindingAsync(UnitProperties stopped, CancellationToken cancel)
    {
        var pending = new Queue<UnitProperties>([stopped]);
        var reads = 0;
        while (pending.TryDequeue(out var unit))
        {
            foreach (var name in unit.StoppedWith)
            {
                if (++reads > StartObstacles.RequirementsMax) return false;
                var required = await ReadPropertiesAsync(name, cancel);
                if (required is null) continue;
                if (unit.Bindings.Contains(name) && required.HasFailedDuring(stopped)) return true;
                if (!required.IsActive || required.HasJob) pending.Enqueue(required);
            }
        }

        return false;
    }

    /// <summary>Reads all properties of a unit in one call, so that they are consistent. The empty interface name
    /// selects all interfaces.</summary>
    private Task<UnitProperties?> ReadPropertiesAsync(string unit, CancellationToken cancel) => _bus.CallAsync(
            UnitPaths.Format(unit), SystemdSignals.PropertiesInterface, "GetAll", [""],
            (answer, _) => new UnitProperties(answer.GetBodyReader().ReadDictionaryOfStringToVariantValue()), cancel)
        .WaitAsync(CallTimeMax, time, cancel);

    private Task<T?> CallManagerAsync<T>(string method, MessageValueReader<T> read, CancellationToken cancel) =>
        _bus.CallAsync(ManagerPath, SystemdSignals.ManagerInterface, method, [], read, cancel)
            .WaitAsync(CallTimeMax, time, cancel);

    private async Task<VariantValue> GetAsync(string name, VariantValueType type, CancellationToken cancel)
    {
        var value = await _bus.GetAsync(ManagerPath, SystemdSignals.ManagerInterface, name, cancel)
            .WaitAsync(CallTimeMax, time, cancel);
        return value.Type == type ? value : throw new IOException($"systemd did not report its {name}");
    }
}
