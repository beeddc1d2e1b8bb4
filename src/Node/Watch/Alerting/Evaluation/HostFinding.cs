using System.Globalization;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Node.Watch.HostChecks.Containers;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Node.Watch.HostChecks.Units;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Counting;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>Judges and describes one reading of a host check.</summary>
/// <param name="now">Milliseconds since the epoch.</param>
internal sealed class HostFinding(CheckedNode node, HostReading reading, HostCheckOptions options, long now)
{
    /// <summary>The annotation with the time at which a systemd unit failed, if that was before the last reboot. A
    /// silence can match it, and so covers that failure but not the next.</summary>
    public const string FailedAtAnnotation = "failed_at";

    private const int ClearPercentBelow = 10, CriticalPercent = 98;
    private const long CriticalFreeBytes = 5_000_000_000;

    /// <summary>The alert's link to the logs searches from this long before the first failure.</summary>
    private const long LeadMs = TimeSpan.MillisecondsPerMinute;

    /// <summary>A mount must hang this long before it is a finding, because a disk under load can miss one
    /// check.</summary>
    private const int HangSecondsMin = 30;

    /// <summary>A failing probe becomes a finding after this share of <c>probe_for</c>. A probe's duration varies, so
    /// two probes that start a minute apart can end slightly less than a minute apart.</summary>
    private const double ProbeTolerance = 0.9;

    /// <summary>An expiring certificate is critical only when less than this share of its lifetime is left.</summary>
    private const double CriticalShareMax = 0.1;

    private static readonly TimeSpan CriticalValidity = TimeSpan.FromDays(3);

    /// <summary><c>example_lines</c> is on.</summary>
    public bool KeepsExample { get; init; }

    /// <summary>A writer stores the lines of the hosts.</summary>
    public bool HasCentralStore { get; init; }

    /// <summary>Identifies the finding among those of the same check.</summary>
    public string Key => $"{node.Id}/{Cut(reading.Project)}/{Subject}";

    /// <summary>Identifies the measured object, so that nodes on the same machine get the same value; "" if the finding
    /// cannot be shared between nodes.</summary>
    public string Resource =>
        node.Report.BootId.Length == 0 || reading.Check is HostCheck.Probe or HostCheck.Certificate ? ""
        : Cut($"{node.Report.BootId}/{(reading.Device.Length > 0 ? reading.Device : $"{reading.Project}/{Subject}")}");

    public bool IsUnknown => reading.IsUnknown;

    /// <summary>Describes how full a file system is; null for other checks.</summary>
    public string? Usage => reading.Check switch
    {
        HostCheck.Disk => $"{Percent} full, with {Amount.Bytes(reading.Free)} free",
        HostCheck.Inodes => $"{Percent} of its inodes, with {Amount.Of(reading.Free, "inode")} free",
        _ => null,
    };

    public string Summary => reading.Deploy is not null && Deploys.IsValid(reading.Deploy)
        ? $"{Symptom} This was {Deploys.DescribeOnset(reading.Deploy, reading.CrashesBeganAt)}." : Symptom;

    private string Symptom => reading.Check switch
    {
        HostCheck.Disk => $"{Subject} on {node.Name} is {Usage}.",
        HostCheck.Inodes => $"{Subject} on {node.Name} uses {Usage}.",
        HostCheck.Hang => $"{Subject} on {node.Name} hangs: it has not responded for {Duration}.",
        HostCheck.Memory when Subject.Length == 0 =>
            $"The kernel on {node.Name} has killed {Amount.Of(reading.Value, "process", "processes")} for lack of "
            + $"memory in {Amount.Time(HostCheckLimits.KillWindow)}.",
        HostCheck.Memory => $"{Service} on {node.Name} has run out of memory {Amount.Of(reading.Value, "time")} in "
            + $"{Amount.Time(HostCheckLimits.KillWindow)}, and the kernel has killed a process.",
        HostCheck.Crashes => $"{Service} on {node.Name} has crashed {Amount.Of(reading.Value, "time")} in "
            + $"{Amount.Time(HostCheckLimits.CrashWindow)}, last with exit code {Cut(reading.Detail)}.",
        HostCheck.Down when IsUnstarted =>
            $"{Service} on {node.Name} is down: its new container {Cut(reading.Container)} was "
            + $"{Cut(reading.StartError)}.",
        HostCheck.Down or HostCheck.Health when reading.IsShortfall =>
            $"{Service} on {node.Name} has a container that has not worked for {ShortfallTime}: "
            + $"{Cut(reading.Container)}, {Cut(reading.StartError)}.",
        HostCheck.UnitFailed when reading.IsShortfall =>
            $"{Subject} on {node.Name} has not worked for {ShortfallTime}: {Cut(reading.StartError)}.",
        HostCheck.Absent => $"{Service} on {node.Name} has not come back after a restart of the host or the engine.",
        HostCheck.Down when reading.StartError.Length > 0 =>
            $"{Service} on {node.Name} is down: it failed to start: {Cut(reading.StartError)}",
        HostCheck.Down => $"{Service} on {node.Name} is down: it crashed with exit code {Cut(reading.Detail)}.",
        HostCheck.Health => $"{Service} on {node.Name} has {Amount.Of(reading.Value, "unhealthy container")}.",
        HostCheck.UnitFailed => $"{Subject} on {node.Name} has failed: {Cut(reading.StartError)}.",
        HostCheck.UnitCrashes =>
            $"{Subject} on {node.Name} has crashed {Amount.Of(reading.Value, "time")}: {Cut(reading.StartError)}.",
        // Omit the duration. A node that has restarted does not know when the failure began.
        HostCheck.Probe when reading.Value < Threshold =>
            $"The probe of {Subject} from {node.Name} still fails: {Cut(reading.Detail)}",
        HostCheck.Probe => $"The probe of {Subject} from {node.Name} has failed for {Duration}: {Cut(reading.Detail)}",
        _ => string.Create(CultureInfo.InvariantCulture,
            $"The certificate of {Subject}, probed from {node.Name}, {Expiry}, on {ExpiresAt:yyyy-MM-dd HH:mm} UTC."),
    };

    private static string ShortfallTime => Amount.Time(HostCheckLimits.ShortfallAfter);

    private string Subject => Cut(reading.Subject);

    private string Service => reading.Project.Length > 0 ? $"{Subject} (project {Cut(reading.Project)})" : Subject;

    /// <summary>The search filter for the container's lines; "" if no store has them.</summary>
    private string Filter => reading.Trace is { } trace && (trace.IsStored || HasCentralStore) ? Cut(trace.Filter) : "";

    private string StoredOn => reading.Trace?.IsStored == true ? node.Name : "";

    private string Percent => string.Create(CultureInfo.InvariantCulture, $"{reading.Value} %");

    private string Duration => Amount.Time(TimeSpan.FromSeconds(Math.Clamp(reading.Value, 0, int.MaxValue)));

    private DateTimeOffset ExpiresAt => DateTimeOffset.FromUnixTimeSeconds(Math.Clamp(reading.Value, 0, uint.MaxValue));

    private TimeSpan Validity => ExpiresAt - DateTimeOffset.FromUnixTimeMilliseconds(now);

    private double ShareLeft => reading.Lifetime > 0 ? Validity.TotalSeconds / reading.Lifetime : 0;

    private string Expiry => Validity > TimeSpan.Zero ? $"expires in {Amount.Time(Validity)}" : "has expired";

    private long Threshold => reading.Check switch
    {
        HostCheck.Disk => options.DiskPercent,
        HostCheck.Inodes => options.InodePercent,
        HostCheck.Hang => HangSecondsMin,
        HostCheck.Crashes => options.ContainerCrashes,
        HostCheck.Probe => (long)(ProbeTolerance * options.ProbeFor.TotalSeconds),
        HostCheck.Certificate => options.CertificateDays,
        _ => 1,
    };

    private bool IsCritical => reading.Check switch
    {
        HostCheck.Disk => reading.Value >= CriticalPercent && reading.Free < CriticalFreeBytes,
        HostCheck.Inodes => reading.Value >= CriticalPercent,
        HostCheck.Certificate => Validity < CriticalValidity && ShareLeft < CriticalShareMax,
        _ => FindingKind.Find(reading.Check)?.IsCritical ?? true,
    };

    private string LogsCommand => Filter.Length == 0 ? PlatformLogsCommand : SearchCommand.ToString();

    private string PlatformLogsCommand => FindingKind.IsOfUnit(reading.Check)
        ? $"`sudo journalctl -n 50 -u {ShellWord.Quote(Subject)}`"
        : $"`docker logs --tail 50 {ShellWord.Quote(Cut(reading.Container))}`";

    private SuggestedCommand SearchCommand =>
        new SuggestedCommand("weir logs").With(Filter, "--limit", "50").WithOption("--node", StoredOn);

    private bool IsOfEarlierBoot => reading.Check == HostCheck.UnitFailed && reading.Detail == UnitRemedy.EarlierBoot;

    private bool IsUnstarted => reading.Detail == Replacements.State;

    private string FailedAt =>
        (reading.LastAt / TimeSpan.MillisecondsPerSecond).ToString(CultureInfo.InvariantCulture);

    private SuggestedCommand DismissCommand => new SuggestedCommand("weir alerts")
        .With("silence", $"service={Subject}", $"{FailedAtAnnotation}={FailedAt}", "--for", "365d");

    private string Remedy
    {
        get
        {
            var subject = ShellWord.Quote(Subject);
            var container = ShellWord.Quote(Cut(reading.Container));
            var isSwarm = reading.Container.Length == 0;
            var du = reading.MountedIn.Length == 0
                ? "sudo du" : $"docker exec -u 0 {ShellWord.Quote(Cut(reading.MountedIn))} du";
            return reading.Check switch
            {
                HostCheck.Disk => $"Find the largest folders with `{du} -xh -d 2 {subject} | sort -h | tail`.",
                HostCheck.Inodes =>
                    $"Find the folders with the most files with `{du} -x --inodes -d 3 {subject} | sort -n | tail`.",
                HostCheck.Hang => "Check its device or its FUSE process, and `sudo journalctl -k -n 50`.",
                HostCheck.Memory when Subject.Length == 0 =>
                    "Find the process with `sudo journalctl -k | grep -i 'killed process'`. If that line says "
                    + "\"Memory cgroup\", a container or unit has reached its own limit, and the host may have enough.",
                HostCheck.Down or HostCheck.Absent when reading.IsPruned =>
                    "Its container was pruned, so deploy it again; otherwise this ends an hour after the prune.",
                HostCheck.Down when IsUnstarted =>
                    "Compose gives up on a container if a dependency fails or is not healthy in time. Deploy it again, "
                    + $"or run `docker start {container}` on {node.Name}; if it is no longer needed, remove it.",
                HostCheck.Down or HostCheck.Health when reading.IsShortfall =>
                    $"Read its last lines with {LogsCommand}; fix the cause, and run `docker restart {container}` on "
                    + $"{node.Name}; if it is no longer needed, remove the container.",
                HostCheck.Memory => "Raise its memory limit or the host's memory, or reduce what it uses.",
                HostCheck.Absent => $"Run `docker start {container}` on {node.Name}; to have it come back by itself, "
                    + "give it `restart: unless-stopped`; if it is no longer needed, remove the container.",
                HostCheck.Down when reading.StartError.Length > 0 => "Fix the cause, and deploy it again or run "
                    + $"`docker start {container}` on {node.Name}; if it is no longer needed, remove the container.",
                HostCheck.Down => $"Read its last lines with {LogsCommand}; fix the cause, and run "
                    + $"`docker start {container}` on {node.Name}; if it is no longer needed, remove the container.",
                HostCheck.Crashes when Filter.Length > 0 || !isSwarm => $"Read its last lines with {LogsCommand}.",
                HostCheck.Crashes or HostCheck.Health when isSwarm =>
                    $"Read its last lines with `docker service logs --tail 50 {subject}` on a manager.",
                HostCheck.Health =>
                    "Read the output of its health check with `docker inspect -f '{{json .State.Health}}' "
                    + $"{container}`.",
                HostCheck.UnitFailed when IsOfEarlierBoot =>
                    $"Read its last lines with {LogsCommand}. {UnitRemedy.ForFailure(Subject, reading.Detail)} "
                    + $"To dismiss only this failure, run {DismissCommand}.",
                HostCheck.UnitFailed =>
                    $"Read its last lines with {LogsCommand}. {UnitRemedy.ForFailure(Subject, reading.Detail)}",
                HostCheck.UnitCrashes => $"Read its last lines with {LogsCommand}. {UnitRemedy.ForCrashes(Subject)}",
                HostCheck.Probe => "Check the service, and the network between it and this node.",
                _ => "Renew the certificate, and reload the server that presents it.",
            };
        }
    }

    /// <summary>Returns the same finding as if the alert's node had reported it.</summary>
    public HostFinding StandIn(AlertRecord alert) => new(
        node with { Id = alert.HostId, Name = alert.Labels.GetValueOrDefault("node", node.Name) }, reading, options,
        now) { KeepsExample = KeepsExample, HasCentralStore = HasCentralStore };

    /// <param name="alert">The finding's alert, if any. With an alert, hysteresis applies unless the threshold has been
    /// edited: a disk or inode alert, for example, lasts until the reading is well below the threshold.</param>
    public bool Holds(AlertRecord? alert)
    {
        var threshold = Threshold;
        if (reading.Check == HostCheck.Certificate)
            return CertificateExpiry.IsDue(Validity, ShareLeft, threshold);
        if (reading.Check == HostCheck.Crashes)
            return CrashLoop.Holds(reading.Value, hasBegun: alert?.Threshold == threshold, threshold);
        if (alert?.Threshold != threshold) return reading.Value >= threshold;
        return reading.Check is not (HostCheck.Disk or HostCheck.Inodes)
            || reading.Value >= Math.Max(threshold - ClearPercentBelow, (threshold + 1) / 2);
    }

    /// <param name="before">The finding's current alert, if any. Its severity never falls, so that a recovery causes
    /// only one message.</param>
    public Condition CreateCondition(HostCheckKind kind, AlertRecord? before)
    {
        var isCritical = IsCritical || (before is not null && AlertTracker.GetSeverity(before) == "critical");
        return new Condition(Key, alert =>
        {
            alert.Labels[AlertTracker.SeverityLabel] = isCritical ? "critical" : "warning";
            alert.Labels["node"] = node.Name;
            alert.Labels["project"] = Cut(reading.Project);
            alert.Labels[kind.Label] = Subject;
            alert.Annotations["summary"] = Summary;
            alert.Annotations["remedy"] = Remedy;
            if (Filter.Length > 0) alert.Commands.Add(SearchCommand.Line);
            if (!IsOfEarlierBoot) return;
            alert.Annotations[FailedAtAnnotation] = FailedAt;
            alert.Commands.Add(DismissCommand.Line);
        })
        {
            Annotate = alert =>
            {
                alert.HostId = node.Id;
                alert.Resource = Resource;
                alert.Threshold = Threshold;
                alert.Filter = Filter;
                alert.StoredOn = StoredOn;
                var error = KeepsExample ? reading.Trace?.Error : null;
                alert.Example = FaultText.Cut(error ?? "", CountLimits.ExampleBytesMax);
                if (alert.WindowMs == 0 && reading.FirstAt > 0)
                    alert.WindowMs = Math.Max(0, alert.ActiveAt - reading.FirstAt) + LeadMs;
            },
        };
    }

    private static string Cut(string text) => FaultText.Cut(text, HostCheckLimits.TextLengthMax);
}
