using System.Buffers;
using System.Globalization;
using Tmds.DBus.Protocol;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects the state of systemd's units over D-Bus.</summary>
internal sealed class SystemdCollector(HostPaths host, SystemdOptions options, TimeProvider time) : ICollector
{
    private static readonly SearchValues<char> VersionCharacters = SearchValues.Create("0123456789.");

    private const string Service = "org.freedesktop.systemd1";
    private const string ManagerInterface = "org.freedesktop.systemd1.Manager";
    private const string ManagerPath = "/org/freedesktop/systemd1";
    private const string Socket = "/run/dbus/system_bus_socket";
    private const double Microsecond = 1e-6;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);
    private static readonly string[] States = ["active", "activating", "deactivating", "inactive", "failed"];
    private static readonly string[] OfManager = ["Version", "Virtualization", "SystemState"];

    private static readonly Family UnitState = Family.Gauge("node_systemd_unit_state", "Systemd unit");
    private static readonly Family Units = Family.Gauge("node_systemd_units", "Summary of systemd unit states");
    private static readonly Family Version = Family.Gauge("node_systemd_version", "Detected systemd version");

    private static readonly Family SystemRunning = Family.Gauge(
        "node_systemd_system_running", "Whether the system is operational (see 'systemctl is-system-running')");

    private static readonly Family Virtualization = Family.Gauge(
        "node_systemd_virtualization_info", "Detected virtualization technology");

    private static readonly UnitProperty Restarts = new(".service", "Service", "NRestarts", Family.Counter(
        "node_systemd_service_restart_total", "Service unit count of Restart triggers"));

    private static readonly UnitProperty StartTime = new("", "Unit", "ActiveEnterTimestamp", Family.Gauge(
        "node_systemd_unit_start_time_seconds", "Start time of the unit since unix epoch in seconds."), Microsecond);

    private static readonly UnitProperty[] Tasks =
    [
        new(".service", "Service", "TasksCurrent", Family.Gauge(
            "node_systemd_unit_tasks_current", "Current number of tasks per Systemd unit")),
        new(".service", "Service", "TasksMax", Family.Gauge(
            "node_systemd_unit_tasks_max", "Maximum number of tasks per Systemd unit")),
    ];

    private static readonly UnitProperty[] Always =
    [
        new(".service", "Service", "Type", null), new(".mount", "Mount", "Type", null),
        new(".timer", "Timer", "LastTriggerUSec", Family.Gauge(
            "node_systemd_timer_last_trigger_seconds", "Seconds since epoch of last trigger."), Microsecond),
        new(".socket", "Socket", "NAccepted", Family.Counter(
            "node_systemd_socket_accepted_connections_total", "Total number of accepted socket connections")),
        new(".socket", "Socket", "NConnections", Family.Gauge(
            "node_systemd_socket_current_connections", "Current number of socket connections")),
        new(".socket", "Socket", "NRefused", Family.Gauge(
            "node_systemd_socket_refused_connections_total", "Total number of refused socket connections")),
    ];

    private readonly NameFilter _filter = new($"^(?:{options.UnitInclude})$", $"^(?:{options.UnitExclude})$");
    private readonly UnitProperty[] _properties =
    [
        .. Always, .. options.EnableRestarts ? [Restarts] : Array.Empty<UnitProperty>(),
        .. options.StartTime ? [StartTime] : Array.Empty<UnitProperty>(), .. options.TaskMetrics ? Tasks : [],
    ];

    private List<Unit> _units = [];
    private List<(Unit Unit, UnitProperty Property)> _asked = [];
    private VariantValue[] _manager = [];
    private VariantValue[] _answers = [];
    private int[] _counts = [];

    public async ValueTask PrepareAsync(CancellationToken cancel)
    {
        using var limit = new CancellationTokenSource(Patience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancel);
        try
        {
            await AskAsync(either.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new IOException($"systemd did not respond within {Patience.TotalSeconds} s");
        }
    }

    public bool Collect(HostFiles files, FamilyPage page)
    {
        var version = TextOf(_manager[0]);
        var end = version.AsSpan().IndexOfAnyExcept(VersionCharacters);
        double.TryParse(end < 0 ? version : version[..end], CultureInfo.InvariantCulture, out var number);
        page.Add(Version, number, ("version", version));
        var virtualization = TextOf(_manager[1]);
        page.Add(Virtualization, 1, ("virtualization_type", virtualization.Length > 0 ? virtualization : "none"));
        page.Add(SystemRunning, TextOf(_manager[2]) == "running" ? 1 : 0);
        for (var i = 0; i < States.Length; i++) page.Add(Units, _counts[i], ("state", States[i]));

        var types = new Dictionary<string, string>(StringComparer.Ordinal);
        for (var i = 0; i < _asked.Count; i++)
        {
            var (unit, property) = (_asked[i].Unit.Name, _asked[i].Property);
            if (property.Family is null) types[unit] = TextOf(_answers[i]);
            else if (NumberOf(_answers[i]) is { } value)
                page.Add(property.Family, value * property.Scale, ("name", unit));
        }

        foreach (var (name, _, current, _) in _units)
        {
            var type = types.GetValueOrDefault(name, "");
            foreach (var state in States)
                page.Add(UnitState, state == current ? 1 : 0, ("name", name), ("state", state), ("type", type));
            if (options.StartTime && current != "active") page.Add(StartTime.Family!, 0, ("name", name));
        }

        return true;
    }

    private async Task AskAsync(CancellationToken cancel)
    {
        var inHost = host.Root + Socket;
        var address = Path.Exists(inHost) ? inHost : Socket;
        if (!Path.Exists(address)) throw new IOException($"{Socket} does not exist: in a container, mount it");
        using var bus = new SystemBus(address, Service);
        await bus.ConnectAsync(cancel);
        _manager = await Task.WhenAll(
            OfManager.Select(name => bus.GetAsync(ManagerPath, ManagerInterface, name, cancel)));
        Take(await bus.CallAsync(ManagerPath, ManagerInterface, "ListUnits", [], ReadUnits, cancel)
            ?? throw new IOException("systemd did not list its units"));
        _answers = await Task.WhenAll(_asked.Select(one =>
            bus.GetAsync(one.Unit.Path, $"{Service}.{one.Property.Interface}", one.Property.Name, cancel)));
    }

    /// <summary>Parses the response of <c>ListUnits</c>, an array with ten fields for each unit.</summary>
    private static List<Unit> ReadUnits(Message answer, object? state)
    {
        var units = new List<Unit>();
        var reader = answer.GetBodyReader();
        for (var end = reader.ReadArrayStart(DBusType.Struct); reader.HasNext(end);)
        {
            var name = reader.ReadString();
            reader.ReadString(); // description
            var (isLoaded, active) = (reader.ReadString() == "loaded", reader.ReadString());
            reader.ReadString(); // the substate
            reader.ReadString(); // the unit whose state this unit follows
            units.Add(new Unit(name, isLoaded, active, reader.ReadObjectPathAsString()));
            reader.ReadUInt32(); // the job's id, type and path
            reader.ReadString();
            reader.ReadObjectPathAsString();
        }

        return units;
    }

    /// <summary>Counts the units by state, and lists the properties to query for each.</summary>
    private void Take(List<Unit> units)
    {
        _counts = [.. States.Select(state => units.Count(unit => unit.State == state))];
        _units = units.FindAll(unit => unit.IsLoaded && _filter.Takes(unit.Name));
        _asked =
        [
            .. from unit in _units
            from property in _properties
            where unit.Name.EndsWith(property.Ending, StringComparison.Ordinal)
            // Skip the start time of an inactive unit, for which systemd would report its previous start.
            where property != StartTime || unit.State == "active"
            select (unit, property),
        ];
    }

    private static string TextOf(VariantValue value) => value.Type == VariantValueType.String ? value.GetString() : "";

    /// <returns>Null if the property is not set for the unit.</returns>
    private static double? NumberOf(VariantValue value) => value.Type switch
    {
        VariantValueType.UInt32 => value.GetUInt32(),
        VariantValueType.UInt64 when value.GetUInt64() != ulong.MaxValue => value.GetUInt64(),
        _ => null,
    };

    private sealed record Unit(string Name, bool IsLoaded, string State, string Path);

    /// <summary>A D-Bus property that is queried for each unit of one type.</summary>
    /// <param name="Ending">The suffix of the unit names that have the property, such as <c>.service</c>.</param>
    /// <param name="Interface">The D-Bus interface of the property, without its prefix.</param>
    /// <param name="Name">The property's name.</param>
    /// <param name="Family">The metric that it is exported as. Null for a unit's type, which becomes a label.</param>
    /// <param name="Scale">The factor that converts the value to the metric's unit.</param>
    private sealed record UnitProperty(string Ending, string Interface, string Name, Family? Family, double Scale = 1);
}
