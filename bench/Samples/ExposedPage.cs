using System.Buffers;
using System.Globalization;
using System.Text;

namespace Weir.Bench.Samples;

/// <summary>A page of 1,000 series of a host and its service. Three of four values change each second.</summary>
internal sealed class ExposedPage
{
    /// <summary>Series that the first relabelling rule drops.</summary>
    public const int Dropped = 20;

    public const int Series = 1000;

    private static readonly string[] Modes =
        ["idle", "iowait", "irq", "nice", "softirq", "steal", "system", "user"];

    private static readonly string[] Directions = ["receive", "transmit"];
    private static readonly string[] Counted = ["bytes", "packets", "errs", "drop", "multicast"];

    private static readonly string[] Bounds =
        ["0.005", "0.01", "0.025", "0.05", "0.1", "0.25", "0.5", "1", "2.5", "5", "10", "+Inf"];

    private readonly List<(byte[] Text, double Start, double PerSecond)> _series = [];
    private string _comment = "";

    /// <param name="mark">Is appended to a label value of each series.</param>
    public ExposedPage(string mark)
    {
        Begin("node_cpu_seconds_total", "counter", "Seconds the CPUs spent in each mode.");
        for (var i = 0; i < 320; i++)
            Add($"node_cpu_seconds_total{{cpu=\"{i / 8}{mark}\",mode=\"{Modes[i % 8]}\"}}", 1234.56 * i, 0.13);
        foreach (var direction in Directions)
            foreach (var counted in Counted)
            {
                var name = $"node_network_{direction}_{counted}_total";
                Begin(name, "counter", $"Network device statistic {direction}_{counted}.");
                for (var i = 0; i < 24; i++) Add($"{name}{{device=\"eth{i}{mark}\"}}", 123_456_789.0 * i, 12_345);
            }

        Begin("http_request_duration_seconds", "histogram", "Time until a request was answered.");
        for (var i = 0; i < 30; i++)
        {
            var labels = $"handler=\"/api/v1/resource{i}{mark}\",method=\"GET\",code=\"200\"";
            foreach (var bound in Bounds)
                Add($"http_request_duration_seconds_bucket{{{labels},le=\"{bound}\"}}", 1000 * i, 17);
            Add($"http_request_duration_seconds_sum{{{labels}}}", 98.7654321 * i, 1.2345678);
            Add($"http_request_duration_seconds_count{{{labels}}}", 1000 * i, 17);
        }

        Begin("go_gc_duration_seconds", "gauge", "Pauses of the garbage collector.");
        for (var i = 0; i < Dropped; i++) Add($"go_gc_duration_seconds{{quantile=\"{i / 20.0}\"}}", 0.000123, 1e-6);
        if (_series.Count != Series) throw new InvalidOperationException($"the page has {_series.Count} series");
    }

    /// <param name="target">Number of the target: no two have the same values.</param>
    public void Write(IBufferWriter<byte> page, int target, long seconds)
    {
        foreach (var (text, start, perSecond) in _series)
        {
            page.Write(text);
            var value = start + perSecond * (seconds + target);
            // As Go writes them: with an exponent from a million on.
            var format = value < 1e6 ? "0.########" : "0.############e+00";
            value.TryFormat(page.GetSpan(32), out var written, format, CultureInfo.InvariantCulture);
            page.Advance(written);
            page.Write("\n"u8);
        }
    }

    private void Begin(string name, string type, string help) =>
        _comment = $"# HELP {name} {help}\n# TYPE {name} {type}\n";

    private void Add(string series, double start, double perSecond)
    {
        _series.Add((Encoding.UTF8.GetBytes($"{_comment}{series} "), start, _series.Count % 4 == 0 ? 0 : perSecond));
        _comment = "";
    }
}
