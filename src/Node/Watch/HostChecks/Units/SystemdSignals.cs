using System.Threading.Channels;
using Tmds.DBus.Protocol;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Watch.HostChecks.Units;

/// <summary>Decodes and queues the signals of systemd about services and mounts, for one connection. The queue ends as
/// soon as a signal may be missing, so that its reader lists the units again.</summary>
internal sealed class SystemdSignals
{
    public const string Service = "org.freedesktop.systemd1";
    public const string ManagerInterface = Service + ".Manager";
    public const string PropertiesInterface = "org.freedesktop.DBus.Properties";

    /// <summary>The capacity of the signal queue. It must hold a reload of systemd, which can send two signals for each
    /// unit.</summary>
    private const int QueuedMax = 4 * UnitTable.UnitsMax;

    private readonly Channel<UnitSignal> _queue = Channel.CreateBounded<UnitSignal>(QueuedMax);
    private readonly Dictionary<string, UnitState> _triggers = [];

    // systemd sends one change as two signals in a row: the properties of its type, and then those of the unit.
    private string? _changedPath;
    private Dictionary<string, VariantValue>? _changed;

    public bool IsEmpty => _queue.Reader.Count == 0;

    public async Task ListenAsync(SystemBus bus, CancellationToken cancel)
    {
        _ = EndAfterAsync(bus.WaitForDisconnectAsync());
        // With daemon-reexec, systemd leaves the bus and returns under another unique name.
        var replaced = new MatchRule { Sender = SystemBus.BusName, Member = "NameOwnerChanged", Arg0 = Service };
        await bus.ListenAsync(replaced, _ => End(), cancel);
        var sender = await bus.FindOwnerAsync(cancel) ?? throw new IOException("systemd is not on the bus");
        await bus.ListenAsync(MatchChange("Service"), ReceiveTypeChange, cancel);
        await bus.ListenAsync(MatchChange("Mount"), ReceiveTypeChange, cancel);
        await bus.ListenAsync(MatchChange("Unit"), ReceiveUnitChange, cancel);
        await bus.ListenAsync(MatchManager("JobRemoved"), ReceiveJobEnd, cancel);
        await bus.ListenAsync(MatchManager("Reloading"), _ => Add(new UnitSignal.Reconfigured(IsReload: true)), cancel);
        await bus.ListenAsync(MatchManager("UnitFilesChanged"), _ => Add(new UnitSignal.Reconfigured()), cancel);

        MatchRule MatchManager(string member) =>
            new() { Sender = sender, Interface = ManagerInterface, Member = member };

        MatchRule MatchChange(string type) => new()
        {
            Sender = sender, Interface = PropertiesInterface, Member = "PropertiesChanged", Arg0 = $"{Service}.{type}",
        };
    }

    /// <summary>Waits for at least one signal.</summary>
    /// <exception cref="IOException">The queue has ended.</exception>
    public async Task<List<UnitSignal>> ReadAsync(CancellationToken cancel)
    {
        if (!await _queue.Reader.WaitToReadAsync(cancel)) throw new IOException("the connection to systemd was lost");
        var signals = new List<UnitSignal>();
        while (signals.Count < QueuedMax && _queue.Reader.TryRead(out var signal)) signals.Add(signal);
        return signals;
    }

    private static bool IsWatched(string unit) => UnitNames.IsService(unit) || LoadedUnit.IsMount(unit);

    private static Dictionary<string, VariantValue> ReadProperties(Message signal)
    {
        var reader = signal.GetBodyReader();
        reader.ReadStringAsSpan(); // skip the interface name
        return reader.ReadDictionaryOfStringToVariantValue();
    }

    private void ReceiveTypeChange(Message signal)
    {
        _changedPath = signal.PathAsString;
        _changed = ReadProperties(signal);
    }

    private void ReceiveUnitChange(Message signal)
    {
        var values = _changed;
        _changed = null;
        var unit = UnitPaths.Parse(signal.PathAsString ?? "");
        if (TriggerFacts.IsTrigger(unit)) ReceiveTriggerChange(unit, new UnitProperties(ReadProperties(signal)));
        if (values is null || signal.PathAsString != _changedPath || !IsWatched(unit)) return;
        foreach (var (name, value) in ReadProperties(signal)) values[name] = value;
        Add(new UnitSignal.Changed(unit, new UnitProperties(values).ReadStatus()));
    }

    /// <summary>Queues the change of a socket, timer or path unit only if its state differs from the last one. systemd
    /// also signals each connection of some sockets, each run of a timer, and each reload.</summary>
    private void ReceiveTriggerChange(string trigger, UnitProperties properties)
    {
        var state = properties.IsActive ? UnitState.Running : properties.State;
        if (_triggers.TryGetValue(trigger, out var before) && before == state) return;
        if (_triggers.Count >= UnitTable.UnitsMax) _triggers.Clear();
        _triggers[trigger] = state;
        Add(new UnitSignal.TriggerChanged(trigger, []));
    }

    private void ReceiveJobEnd(Message signal)
    {
        var reader = signal.GetBodyReader();
        reader.ReadUInt32(); // skip the job's number and path
        reader.ReadObjectPathAsString();
        var unit = reader.ReadString();
        if (IsWatched(unit)) Add(new UnitSignal.JobEnded(unit, reader.ReadString()));
        else if (unit.EndsWith(".timer", StringComparison.Ordinal)) Add(new UnitSignal.Reconfigured());
    }

    private void Add(UnitSignal signal)
    {
        if (!_queue.Writer.TryWrite(signal)) End();
    }

    private void End() => _queue.Writer.TryComplete();

    private async Task EndAfterAsync(Task disconnect)
    {
        await disconnect.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        End();
    }
}
