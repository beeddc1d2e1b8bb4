using System.Diagnostics;
using System.Text.RegularExpressions;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.RabbitMq;

/// <summary>What real nodes show at <c>/metrics</c>, read by Prometheus' own tool.</summary>
[Needs(Need.RabbitMq, Need.Prometheus)]
public sealed partial class MetricsFormatTests : IDisposable
{
    private static readonly string[] Tenants = ["t0", "t1"];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weir-metrics-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Promtool_finds_nothing_in_the_metrics_of_an_agent_a_writer_and_a_node_alone()
    {
        const int lines = 100;
        await using var fleet = await FleetFixture.StartOnSharedBrokerAsync(endpoints: 1);
        var writer = fleet.StartWriter("w0");
        fleet.WriteLogs("h0", Tenants, lines);
        var agent = fleet.StartAgent("h0", Tenants);
        await using var alone = WeirProcess.Start(null, _folder.FullName);
        await fleet.DeliveredAsync(lines * Tenants.Length, TimeSpan.FromMinutes(1));
        await alone.SaidAsync("delivered the first lines");

        foreach (var node in new[] { agent, writer, alone })
        {
            var metrics = await node.MetricsAsync();
            Assert.Contains("\nweir_lane_state{", metrics, StringComparison.Ordinal);
            Assert.Equal((0, ""), await CheckAsync(TypedAsInAlloy().Replace(metrics, "")));
        }
    }

    private static async Task<(int ExitCode, string Findings)> CheckAsync(string metrics)
    {
        using var promtool = Process.Start(new ProcessStartInfo("promtool", ["check", "metrics"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var output = promtool.StandardOutput.ReadToEndAsync();
        var errors = promtool.StandardError.ReadToEndAsync();
        await promtool.StandardInput.WriteAsync(metrics);
        promtool.StandardInput.Close();
        await promtool.WaitForExitAsync();
        return (promtool.ExitCode, await output + await errors);
    }

    /// <summary>Gauges whose names end in <c>_total</c>, and counters whose names do not.</summary>
    [GeneratedRegex(
        "^# TYPE loki_(source_file_(file_bytes|read_bytes|files_active)_total|relabel_(entries|cache)_[a-z]+) .*\n",
        RegexOptions.Multiline)]
    private static partial Regex TypedAsInAlloy();
}
