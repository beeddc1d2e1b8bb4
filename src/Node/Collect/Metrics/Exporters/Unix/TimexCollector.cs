using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects the kernel's clock synchronization state with adjtimex(2).</summary>
internal sealed class TimexCollector : ICollector
{
    private const int NotSynchronized = 5; // TIME_ERROR
    private const int CountsNanoseconds = 0x2000; // STA_NANO
    private const double Micro = 1e-6;
    private const double Nano = 1e-9;
    // Converts adjtimex's frequencies to a ratio. They are in parts per million, as fixed point with 16 fraction bits.
    private const double Millionths = 1 / (1_000_000 * 65536d);

    private static readonly Family SyncStatus = Create(
        "sync_status", "Is clock synchronized to a reliable server (1 = yes, 0 = no).");

    private static readonly Family Offset = Create(
        "offset_seconds", "Time offset in between local system and reference clock.");

    private static readonly Family Frequency = Create(
        "frequency_adjustment_ratio", "Local clock frequency adjustment.");

    private static readonly Family MaximumError = Create("maxerror_seconds", "Maximum error in seconds.");
    private static readonly Family EstimatedError = Create("estimated_error_seconds", "Estimated error in seconds.");
    private static readonly Family Status = Create("status", "Value of the status array bits.");
    private static readonly Family Constant = Create("loop_time_constant", "Phase-locked loop time constant.");
    private static readonly Family Tick = Create("tick_seconds", "Seconds between clock ticks.");
    private static readonly Family PpsFrequency = Create("pps_frequency_hertz", "Pulse per second frequency.");
    private static readonly Family PpsJitter = Create("pps_jitter_seconds", "Pulse per second jitter.");
    private static readonly Family PpsShift = Create("pps_shift_seconds", "Pulse per second interval duration.");

    private static readonly Family PpsStability = Create(
        "pps_stability_hertz", "Pulse per second stability, average of recent frequency changes.");

    private static readonly Family PpsJitterExceeded = CreateCounter(
        "pps_jitter_total", "Pulse per second count of jitter limit exceeded events.");

    private static readonly Family PpsCalibrations = CreateCounter(
        "pps_calibration_total", "Pulse per second count of calibration intervals.");

    private static readonly Family PpsErrors = CreateCounter(
        "pps_error_total", "Pulse per second count of calibration errors.");

    private static readonly Family PpsStabilityExceeded = CreateCounter(
        "pps_stability_exceeded_total", "Pulse per second count of stability limit exceeded events.");

    private static readonly Family TaiOffset = Create("tai_offset_seconds", "International Atomic Time (TAI) offset.");

    private static readonly CollectorFailure Forbidden = new("the system call adjtimex is not permitted", false);

    /// <inheritdoc/>
    public CollectorFailure? Failure { get; private set; }

    public bool Collect(HostFiles files, FamilyPage page)
    {
        var state = LinuxHost.ReadClock(out var clock);
        // A seccomp filter can forbid adjtimex. The failure is not marked as IsDenied, because Weir would then report
        // it as a missing file permission.
        Failure = state < 0 ? Forbidden : null;
        if (state < 0) return false;
        var unit = (clock.Status & CountsNanoseconds) != 0 ? Nano : Micro;
        page.Add(SyncStatus, state == NotSynchronized ? 0 : 1);
        page.Add(Offset, clock.Offset * unit);
        page.Add(Frequency, 1 + (clock.Frequency * Millionths));
        page.Add(MaximumError, clock.MaximumError * Micro);
        page.Add(EstimatedError, clock.EstimatedError * Micro);
        page.Add(Status, clock.Status);
        page.Add(Constant, clock.Constant);
        page.Add(Tick, clock.Tick * Micro);
        page.Add(PpsFrequency, clock.PpsFrequency * Millionths);
        page.Add(PpsJitter, clock.PpsJitter * unit);
        page.Add(PpsShift, clock.PpsShift);
        page.Add(PpsStability, clock.PpsStability * Millionths);
        page.Add(PpsJitterExceeded, clock.PpsJitterExceeded);
        page.Add(PpsCalibrations, clock.PpsCalibrations);
        page.Add(PpsErrors, clock.PpsErrors);
        page.Add(PpsStabilityExceeded, clock.PpsStabilityExceeded);
        page.Add(TaiOffset, clock.TaiOffset);
        return true;
    }

    private static Family Create(string name, string help) => Family.Gauge($"node_timex_{name}", help);

    private static Family CreateCounter(string name, string help) => Family.Counter($"node_timex_{name}", help);
}
