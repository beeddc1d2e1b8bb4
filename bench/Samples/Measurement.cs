using System.Globalization;
using Weir.Bench.Throughput;

namespace Weir.Bench.Samples;

/// <summary>Watches one process while it scrapes and sends.</summary>
internal sealed class Measurement(string name, MeasuredProcess process, Delivered delivered)
{
    private readonly List<long> _resident = [];
    private readonly List<long> _private = [];
    private (double CpuSeconds, long Samples) _half;
    private (double CpuSeconds, long Samples) _last;
    private long _peak;

    /// <summary>CPU seconds per million samples, the start of the process included.</summary>
    public double CpuPerMillion => _last.CpuSeconds * 1e6 / _last.Samples;

    /// <summary>The same without the first half of the run.</summary>
    public double CpuPerMillionLater =>
        (_last.CpuSeconds - _half.CpuSeconds) * 1e6 / (_last.Samples - _half.Samples);

    public double MeanMebibytes => _resident.Average();

    public long PeakMebibytes => _peak;

    /// <summary>Takes a reading: one a second.</summary>
    public void Read(bool isHalf)
    {
        var cost = process.Cost;
        _last = (cost.CpuSeconds, delivered.Samples);
        _peak = cost.PeakMebibytes;
        _resident.Add(cost.Mebibytes);
        _private.Add(cost.PrivateMebibytes);
        if (isHalf) _half = _last;
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture,
        $"| {name} | {CpuPerMillion:F2} | {CpuPerMillionLater:F2} | {PeakMebibytes} MB | {MeanMebibytes:F0} MB "
        + $"| {_private.Average():F0} MB | {_last.Samples} | {delivered.Bytes / 1e6:F0} MB | {delivered.Requests} |");
}
