using Google.Protobuf;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Watch.HostChecks;

/// <summary>Checks the host once a minute, and keeps the results as a <see cref="HostReport"/>. It derives the
/// platforms and probes to check from the running components.</summary>
internal sealed class HostChecker
{
    /// <summary>The delay of the second check. Components that wait for the exports of others have started by
    /// then.</summary>
    private static readonly TimeSpan SecondLookAfter = TimeSpan.FromSeconds(10);

    /// <summary>How long to wait after a platform reports a change, so that related events share one report: those of
    /// one container exit, or the past events that an engine replays.</summary>
    private static readonly TimeSpan EventsGap = TimeSpan.FromSeconds(2);

    /// <summary>For this long after the node's start, the checks are reported as unsettled, which means that a missing
    /// reading does not resolve a finding. After a boot, file systems can be mounted and components configured
    /// late.</summary>
    private static readonly TimeSpan WarmUp = TimeSpan.FromMinutes(2);

    /// <summary>A report includes deploys up to this age. It is twice the time within which an error is attributed to a
    /// deploy, because the error can reach the evaluator late.</summary>
    private const long DeployAgeMsMax = 2 * Deploys.MentionedMs;

    private readonly Lock _publishing = new();
    private readonly Dictionary<string, RunningWatch> _running = [];
    private readonly Signal _changed = new();
    private readonly TimeProvider _time;
    private readonly DiskCheck _disks;
    private readonly MemoryCheck _memory;
    private readonly Action _reported;
    private readonly string _bootId;
    private readonly string? _recordFolder;
    private readonly long _startedAt;
    private HostReport? _published;
    private volatile ByteString _report = ByteString.Empty;
    private volatile IServicePlatform[] _watches = [];
    private volatile bool _knowsPlatforms;
    private DateTimeOffset _publishedAt;

    /// <param name="reported">Called after each check and each change of the report.</param>
    public HostChecker(HostMachine machine, TimeProvider time, Action reported)
    {
        var files = new HostFiles();
        _time = time;
        _disks = new DiskCheck(machine, files, time);
        _memory = new MemoryCheck(machine, files, time);
        _reported = reported;
        _recordFolder = machine.RecordFolder;
        _bootId = files.TryReadText($"{machine.Proc}/sys/kernel/random/boot_id", out var id) ? id : "";
        _startedAt = time.GetTimestamp();
    }

    /// <summary>An encoded <see cref="HostReport"/>; empty before the first check.</summary>
    public ByteString Report => _report;

    /// <summary>The platforms that are being watched. Safe to read from any thread.</summary>
    public IReadOnlyList<IServicePlatform> Platforms => _watches;

    public ContainerTraces? Traces { get; init; }

    /// <summary>Called when the report has a new deploy, or its set of services has changed.</summary>
    public Action? Deployed { get; init; }

    /// <summary>Lists the services from which this node's lines originate.</summary>
    public Func<List<ServiceOrigin>> ListOrigins { get; init; } = () => [];

    private TimeSpan Uptime => _time.GetElapsedTime(_startedAt);

    /// <param name="supervisor">The supervisor of this loop, under which the platform watches also run.</param>
    public async Task RunAsync(
        Supervisor supervisor, Func<IReadOnlyList<ComponentState>> listComponents, CancellationToken cancel)
    {
        try
        {
            for (var rest = SecondLookAfter; ; rest = CommonPeriod.Rest(HostCheckLimits.Interval, _time))
            {
                var next = new Deadline(_time, rest);
                var components = listComponents();
                await FollowPlatformsAsync(supervisor, components);
                _knowsPlatforms = components.Any(component => component.Options is not null) || _published is not null;
                // Buffer recent lines if a platform is watched, and also in a pod. An agent on Kubernetes watches no
                // platform, but is asked for the last errors of its node's pods.
                Traces?.Recent.SetEnabled(_running.Count > 0 || OwnPod.Exists);
                HostReport[] look =
                [
                    _memory.Look(FindLastKill()), ProbeCheck.Look(components, _time.GetUtcNow(), Uptime),
                    await _disks.LookAsync(cancel),
                ];
                await PublishAsync(look);
                while (next.Left is { Ticks: > 0 } left && await WaitForChangeAsync(left, cancel))
                {
                    await Task.Delay(EventsGap, _time, cancel);
                    await PublishAsync(look);
                }
            }
        }
        finally
        {
            await FollowPlatformsAsync(supervisor, []);
        }
    }

    private static string Cut(string text) => FaultText.Cut(text, HostCheckLimits.TextLengthMax);

    /// <summary>Adds the worst readings of one check, up to the limit. Each subject is added once, because two
    /// addresses can lead to the same engine.</summary>
    private static void AddWorst(HostReport report, IGrouping<HostCheck, HostReading> readings)
    {
        var sorted = readings.OrderBy(one => one.IsUnknown)
            .ThenBy(one => readings.Key == HostCheck.Certificate ? one.Value : -one.Value)
            .ThenBy(one => one.Subject, StringComparer.Ordinal).DistinctBy(one => (one.Project, one.Subject)).ToList();
        report.Readings.Add(sorted.Take(HostCheckLimits.ReadingsMax).Select(one => new HostReading(one)
        {
            Subject = Cut(one.Subject), Project = Cut(one.Project), Container = Cut(one.Container),
            Detail = Cut(one.Detail),
        }));
        if (sorted.Count <= HostCheckLimits.ReadingsMax) return;
        if (sorted[^1].IsUnknown) report.Unsettled.Add(readings.Key);
        var first = sorted[HostCheckLimits.ReadingsMax];
        if (first.IsUnknown) return;
        report.Gaps.Add(new HostGap
        {
            Subject = Cut(first.Subject),
            Reason = $"a check reports only its {HostCheckLimits.ReadingsMax} worst results",
        });
    }

    private async Task FollowPlatformsAsync(Supervisor supervisor, IReadOnlyList<ComponentState> components)
    {
        var wanted = components.Select(PlatformList.Find).OfType<PlatformSource>()
            .DistinctBy(source => source.Address).ToDictionary(source => source.Address);
        foreach (var (address, running) in _running.ToList())
        {
            var source = wanted.GetValueOrDefault(address);
            if (source is not null && OptionEquality.AreEqual(source.Options, running.Options)) continue;
            _running.Remove(address);
            await running.Stop.CancelAsync();
            await running.Loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            running.Stop.Dispose();
        }

        foreach (var (address, source) in wanted.Where(platform => !_running.ContainsKey(platform.Key)))
        {
            var watch = source.Create(new PlatformContext(_changed, _time, _recordFolder, () => Publish())
            {
                StartedAt = _time.GetUtcNow() - Uptime,
            });
            var stop = new CancellationTokenSource();
            var loop = supervisor.CreateChild(new DisplayUrl(address).Bare, "stream", "host checks/engine")
                .RunAsync(watch.RunAsync, RestartPolicy.Forever, stop.Token);
            _running[address] = new RunningWatch(watch, source.Options, stop, loop);
        }

        _watches = [.. _running.Values.Select(running => running.Watch)];
    }

    /// <returns>False if nothing has changed within that time.</returns>
    private async Task<bool> WaitForChangeAsync(TimeSpan within, CancellationToken cancel)
    {
        var due = _watches.Min(watch => watch.FindNextChange(_publishedAt)) - _time.GetUtcNow();
        if (due is null || due >= within) return await _changed.WaitAsync(within, _time, cancel);
        if (due > TimeSpan.Zero) await _changed.WaitAsync(due.Value, _time, cancel);
        return true;
    }

    /// <returns>The time of the latest out-of-memory kill that a platform has reported.</returns>
    private DateTimeOffset FindLastKill()
    {
        var kills = ReadPlatforms().SelectMany(part => part.Readings).Where(kill => kill.Check == HostCheck.Memory);
        return kills.Select(kill => DateTimeOffset.FromUnixTimeMilliseconds(kill.LastAt)).DefaultIfEmpty().Max();
    }

    /// <summary>Reads the platforms' reports. If a platform has never responded while another of its kind has, its
    /// checks are not reported as unsettled. That would keep the findings of the working platform from
    /// resolving.</summary>
    private IEnumerable<HostReport> ReadPlatforms()
    {
        foreach (var watch in _watches)
        {
            var report = watch.Read();
            if (PlatformList.IsUnused(watch, _watches)) report.Unsettled.Clear();
            yield return report;
        }
    }

    private async Task PublishAsync(HostReport[] look)
    {
        _publishedAt = _time.GetUtcNow();
        var parts = look.Concat(ReadPlatforms()).ToList();
        var report = new HostReport { BootId = _bootId };
        report.Unsettled.Add(
            Uptime < WarmUp ? Enum.GetValues<HostCheck>() : parts.SelectMany(part => part.Unsettled).Distinct());
        // The checks for stopped containers and for systemd units are settled after SecondLookAfter already, not after
        // WarmUp, because the first list from an engine or from systemd is complete.
        var knowsContainers = _watches.Any(watch => watch.Kind == PlatformKind.Containers)
            && !parts.Exists(part => part.Unsettled.Contains(HostCheck.Down));
        if (knowsContainers && Uptime >= SecondLookAfter) report.Unsettled.Remove(HostCheck.Down);
        report.CheckedPlatforms.Add(parts.SelectMany(part => part.CheckedPlatforms).Distinct());
        if (report.CheckedPlatforms.Contains(PlatformKind.Systemd) && Uptime >= SecondLookAfter)
        {
            report.Unsettled.Remove(HostCheck.UnitFailed);
            report.Unsettled.Remove(HostCheck.UnitCrashes);
        }

        report.RemovedServices.Add(
            parts.SelectMany(part => part.RemovedServices).Distinct().TakeLast(HostCheckLimits.ReadingsMax));
        report.Clusters.Add(parts.SelectMany(part => part.Clusters));
        report.KnowsContainerKills = parts.Exists(part => part.KnowsContainerKills);
        if (Uptime < HostCheckLimits.KillWindow) report.Unsettled.Add(HostCheck.Memory);
        foreach (var readings in parts.SelectMany(part => part.Readings).GroupBy(reading => reading.Check))
            AddWorst(report, readings);
        report.Gaps.Add(parts.SelectMany(part => part.Gaps).Take(HostCheckLimits.GapsMax)
            .Select(gap => new HostGap { Subject = Cut(gap.Subject), Reason = Cut(gap.Reason) }));
        if (Traces is not null) await Traces.AddToAsync(report);
        foreach (var reading in report.Readings.Where(IsAheadOfItsLines).ToList()) report.Readings.Remove(reading);
        Publish(report);
        _reported();
    }

    /// <summary>Publishes the report with the current deploys. A deploy does not wait for the next readings, because it
    /// has to reach the evaluator before the new version's first error. Thread-safe.</summary>
    /// <param name="report">The new report; null keeps the previous readings.</param>
    private void Publish(HostReport? report = null)
    {
        lock (_publishing)
        {
            var before = _published?.LastDeployAt;
            var servicesBefore = _published?.Services;
            _published = report ?? _published;
            if (_published is null) return;
            var from = _time.GetUtcNow().ToUnixTimeMilliseconds() - DeployAgeMsMax;
            var all = _watches.SelectMany(watch => watch.ListDeploys()).OrderByDescending(deploy => deploy.At).ToList();
            _published.LastDeployAt = all.FirstOrDefault()?.At ?? 0;
            _published.Deploys.Clear();
            // Kubernetes rollouts are left out. The evaluator matches deploys with this node's errors, and this node
            // has no lines of a rollout's pods.
            _published.Deploys.Add(
                all.Where(deploy => deploy.At > from && !deploy.IsRollout).Take(HostCheckLimits.ReadingsMax));
            if (_knowsPlatforms) _published.Services = OwnServices.CreateDigest(_watches, ListOrigins());
            _report = _published.ToByteString();
            if (_published.LastDeployAt == (before ?? 0) && Equals(_published.Services, servicesBefore)) return;
        }

        Deployed?.Invoke();
    }

    /// <summary>Whether to leave a reading about a crash out of the report for now, because the error line to quote may
    /// not have been read yet. Just after Weir starts, an engine replays past exits before the sources have read the
    /// errors that preceded them.</summary>
    private bool IsAheadOfItsLines(HostReading reading) =>
        reading.Check is HostCheck.Crashes or HostCheck.Down or HostCheck.UnitFailed
        && reading.Trace is null or { Error: "" }
        && Uptime < SecondLookAfter / 2
        && reading.LastAt < (_time.GetUtcNow() - Uptime).ToUnixTimeMilliseconds();

    private sealed record RunningWatch(
        IServicePlatform Watch, object? Options, CancellationTokenSource Stop, Task Loop);
}
