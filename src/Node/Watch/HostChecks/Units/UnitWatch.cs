using Google.Protobuf;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Watch.HostChecks.Units;

/// <summary>Watches the services and mounts of the host's systemd. It lists them once for each connection, and then
/// sleeps until systemd signals a change.</summary>
/// <seealso href="docs/formats/records.md"/>
internal sealed class UnitWatch : IServicePlatform
{
    public const string Socket = "/run/dbus/system_bus_socket";

    private const string Subject = "systemd units";
    private const int Format = 1;

    private static readonly TimeSpan RetryDelayMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SaveGapMin = TimeSpan.FromSeconds(1);

    /// <summary>At shutdown, the node waits this long for systemd to say whether the host is shutting down
    /// too.</summary>
    private static readonly TimeSpan LeaveTimeMax = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Signal _unsaved = new();
    private readonly string _socket;
    private readonly PlatformContext _context;
    private readonly ChecksumFile _file;
    private readonly UnitTable _table;

    /// <summary>Completes when the table reflects every signal that systemd has sent, or when the connection has
    /// failed.</summary>
    private volatile TaskCompletionSource _caughtUp = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Why the units are not checked; null while they are.</summary>
    private volatile string? _disconnection = "Weir is connecting to systemd";

    private volatile string? _unreadableUnit;
    private volatile bool _hasConnected;

    public UnitWatch(string socket, PlatformContext context)
    {
        _socket = socket;
        _context = context;
        _file = new ChecksumFile(context.Folder, "units");
        var stored = _file.Load(SystemdRecord.Parser, record => record.Format == Format);
        _table = new UnitTable(stored ?? new SystemdRecord { Format = Format })
        {
            NodeStartedAt = context.StartedAt.ToUnixTimeMilliseconds(),
        };
    }

    public PlatformKind Kind => PlatformKind.Systemd;

    public bool HasConnected => _hasConnected;

    private long Now => _context.Time.GetUtcNow().ToUnixTimeMilliseconds();

    public async Task RunAsync(CancellationToken cancel)
    {
        using var stop = new CancellationTokenSource();
        var saving = SaveAsync(stop.Token);
        try
        {
            await ReconnectAsync(cancel);
        }
        finally
        {
            NoteConnection("the watch has stopped");
            await stop.CancelAsync();
            await saving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (HasConnected) Save();
        }
    }

    public HostReport Read()
    {
        var report = new HostReport();
        var disconnection = _disconnection;
        report.Readings.Add(ListOutages().Select(unit => ServiceJudge.CreateReading(unit, Now, disconnection is null)));
        if (disconnection is null) report.CheckedPlatforms.Add(Kind);
        else report.Unsettled.Add([HostCheck.UnitFailed, HostCheck.UnitCrashes]);
        report.Gaps.Add(ListGaps(disconnection).Select(reason => new HostGap { Subject = Subject, Reason = reason }));
        return report;
    }

    public DateTimeOffset? FindNextChange(DateTimeOffset after) => ServiceJudge.FindNextAlert(ListOutages(), after);

    public async Task<List<InstancePart>?> ListAsync(Func<InstancePart, bool> needsDetails)
    {
        // A check right after `systemctl restart` must not judge the state before it.
        var caughtUp = _caughtUp.Task.WaitAsync(HostCheckLimits.ListTimeMax, _context.Time);
        await caughtUp.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!caughtUp.IsCompletedSuccessfully || _disconnection is not null) return null;
        lock (_gate) return _table.Describe(Now);
    }

    private IEnumerable<string> ListGaps(string? disconnection)
    {
        if (disconnection is not null) yield return disconnection;
        if (_unreadableUnit is not null) yield return $"systemd did not describe {_unreadableUnit}";
        if (_table.IsIncomplete) yield return $"a node watches at most {UnitTable.UnitsMax} units";
        if (_file.WasUnreadable) yield return "their record was unreadable, so earlier failures are not announced";
        if (_file.Error is not null) yield return $"their record cannot be saved: {_file.Error}";
    }

    private List<Outage> ListOutages()
    {
        lock (_gate) return [.. _table.Judge(Now).Select(unit => unit.FindOutage()).OfType<Outage>()];
    }

    private async Task ReconnectAsync(CancellationToken cancel)
    {
        var delay = RetryDelayMin;
        while (true)
        {
            try
            {
                if (Path.Exists(_socket)) await WatchAsync(cancel);
                else NoteConnection($"{Socket} does not exist: install dbus or, in a container, mount /run/dbus");
            }
            catch (Exception failure) when (failure is IOException or TimeoutException)
            {
                if (_disconnection is null) delay = RetryDelayMin;
                NoteConnection(failure is TimeoutException ? "systemd does not respond" : failure.Message);
            }

            var isLasting = delay >= HostCheckLimits.Interval;
            var rest = isLasting ? CommonPeriod.Rest(HostCheckLimits.Interval, _context.Time) : delay;
            await Task.Delay(rest, _context.Time, cancel);
            if (!isLasting) delay *= 2;
        }
    }

    private async Task WatchAsync(CancellationToken cancel)
    {
        using var systemd = new SystemdClient(_socket, _context.Time);
        await systemd.SubscribeAsync(cancel);
        await ListUnitsAsync(systemd, cancel);
        _hasConnected = true;
        NoteConnection(null);
        try
        {
            while (true)
            {
                var signals = await systemd.Signals.ReadAsync(cancel);
                if (_caughtUp.Task.IsCompleted) _caughtUp = new(TaskCreationOptions.RunContinuationsAsynchronously);
                await ApplyAsync(systemd, signals, cancel);
                if (systemd.Signals.IsEmpty) _caughtUp.TrySetResult();
            }
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            var running = systemd.EnsureRunningAsync(CancellationToken.None)
                .WaitAsync(LeaveTimeMax, _context.Time, CancellationToken.None);
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lock (_gate) _table.Record.HasLeftEarly = running.IsCompletedSuccessfully;
            throw;
        }
    }

    private async Task ListUnitsAsync(SystemdClient systemd, CancellationToken cancel)
    {
        await systemd.EnsureRunningAsync(cancel);
        var names = await systemd.ListAsync(cancel);
        lock (_gate) names.AddRange(_table.ListExpected());
        _unreadableUnit = null;
        var units = new List<UnitSnapshot>();
        foreach (var name in names.Distinct())
        {
            var unit = await systemd.ReadAsync(name, cancel);
            if (unit is null) _unreadableUnit = name;
            else units.Add(unit);
        }

        // The boot id combines the kernel's id with systemd's start time. The kernel's id alone misses a soft reboot,
        // and the reboot of a system container.
        var kernel = (await File.ReadAllTextAsync("/proc/sys/kernel/random/boot_id", cancel)).Trim();
        var bootedAt = await systemd.GetBootTimeAsync(cancel);
        await systemd.EnsureRunningAsync(cancel);
        lock (_gate) _table.ApplyList(units, $"{kernel} {bootedAt}", bootedAt, Now);
        _unsaved.Set();
    }

    private async Task ApplyAsync(SystemdClient systemd, List<UnitSignal> signals, CancellationToken cancel)
    {
        foreach (var changed in signals.OfType<UnitSignal.TriggerChanged>())
            changed.Services.AddRange(await systemd.ListActivatedAsync(changed.Trigger, cancel));
        var reload = signals.OfType<UnitSignal.Reconfigured>().LastOrDefault(signal => signal.IsReload);
        if (reload is not null) reload.Unloadable.AddRange(await systemd.ListUnloadableAsync(cancel));
        List<string> names;
        lock (_gate) names = _table.ListAffected(signals);
        if (names.Count == 0) return;
        await systemd.EnsureRunningAsync(cancel);
        var setups = new Dictionary<string, UnitSetup>();
        foreach (var name in names)
        {
            var setup = await systemd.ReadSetupAsync(name, cancel);
            if (setup is null) _unreadableUnit = name;
            else setups[name] = setup;
        }

        var before = ListOutages();
        lock (_gate)
            foreach (var signal in signals) _table.Apply(signal, setups, Now);
        _unsaved.Set();
        if (!before.SequenceEqual(ListOutages())) _context.Changed.Set();
    }

    /// <param name="reason">Why the connection has failed; null if it works.</param>
    private void NoteConnection(string? reason)
    {
        var hasChanged = reason != _disconnection;
        _disconnection = reason;
        _caughtUp.TrySetResult();
        if (hasChanged) _context.Changed.Set();
    }

    private async Task SaveAsync(CancellationToken cancel)
    {
        while (true)
        {
            // A failed write is repeated, even if nothing changes.
            var rest = _file.Error is null ? Timeout.InfiniteTimeSpan : HostCheckLimits.Interval;
            await _unsaved.WaitAsync(rest, _context.Time, cancel);
            Save();
            await Task.Delay(SaveGapMin, _context.Time, cancel);
        }
    }

    private void Save()
    {
        byte[] content;
        lock (_gate) content = _table.Record.ToByteArray();
        _file.Save(content);
    }
}
