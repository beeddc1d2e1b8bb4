using System.Diagnostics;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Exporters;

/// <summary>Debian's prometheus-process-exporter beside ours, on the same processes.</summary>
[Needs(Need.ProcessExporter)]
public sealed class ProcessExporterTests(ITestOutputHelper output)
{
    private const string Prefix = "namedprocess_";
    private const string Cpu = "namedprocess_namegroup_cpu_seconds_total";

    private static readonly (string, string) Load = ("groupname", "load");

    [Fact]
    public async Task It_writes_what_process_exporter_writes()
    {
        var mark = $"weir-load-{Guid.NewGuid():n}";
        using var busy = Process.Start("bash", ["-c", "while :; do :; done", mark]);
        using var idle = Process.Start("bash", ["-c", "read -r x < <(sleep 600)", mark]);
        await using var original = new OriginalExporter(mark);
        await using var trial = new ExporterTrial("prometheus.exporter.process", $$$"""
              matcher {
                name    = "load"
                cmdline = ["{{{mark}}}"]
              }
              matcher {
                name    = "{{.ExeBase}}"
                cmdline = [".+"]
              }
            """);
        try
        {
            await trial.ReadAsync();
            await original.ReadAsync();

            // Ours, theirs, ours … theirs, ours: what each counts must lie between what the other does.
            var first = await trial.ReadAsync();
            var theirsFirst = await original.ReadAsync();
            var second = await trial.ReadAsync();
            var third = await trial.UntilAsync("a second of CPU time", page =>
                page.Sum(Cpu, Load) - second.Sum(Cpu, Load) > 1);
            var theirsLast = await original.ReadAsync();
            var last = await trial.ReadAsync();

            AssertShapes(theirsLast, last);
            AssertValues(theirsLast, last);
            var growth = theirsLast.Sum(Cpu, Load) - theirsFirst.Sum(Cpu, Load);
            Assert.InRange(growth,
                third.Sum(Cpu, Load) - second.Sum(Cpu, Load) - 0.02, last.Sum(Cpu, Load) - first.Sum(Cpu, Load) + 0.02);
            Assert.Subset(await theirsLast.CheckAsync(), await last.CheckAsync());
        }
        finally
        {
            busy.Kill(entireProcessTree: true);
            idle.Kill(entireProcessTree: true);
        }
    }

    private void AssertShapes(MetricsPage theirs, MetricsPage ours)
    {
        var (wanted, written) = (theirs.Shapes(Prefix), ours.Shapes(Prefix));
        var missing = wanted.Except(written).ToList();
        var more = written.Except(wanted).ToList();
        output.WriteLine($"{wanted.Count} metrics with types and labels; missing: {string.Join("; ", missing)}; "
            + $"more: {string.Join("; ", more)}");
        Assert.True(wanted.Count > 20, $"too few to compare: {string.Join("; ", wanted)}");
        Assert.InRange(missing.Count + more.Count, 0, wanted.Count / 20);
    }

    private void AssertValues(MetricsPage theirs, MetricsPage ours)
    {
        // What stands still while the pages are read.
        foreach (var name in new[]
        {
            "num_procs", "num_threads", "open_filedesc", "worst_fd_ratio", "oldest_start_time_seconds", "memory_bytes",
            "states",
        })
        {
            var metric = "namedprocess_namegroup_" + name;
            var (wanted, written) = (theirs.Sum(metric, Load), ours.Sum(metric, Load));
            output.WriteLine($"{metric}: {wanted} and {written}");
            Assert.InRange(written, wanted * 0.95, wanted * 1.05);
        }
    }

    private sealed class OriginalExporter : IAsyncDisposable
    {
        private readonly string _configuration = Path.GetTempFileName();
        private readonly Process _process;
        private readonly HttpClient _client;

        public OriginalExporter(string mark)
        {
            File.WriteAllText(_configuration, $$$"""
                process_names:
                - name: load
                  cmdline: ['{{{mark}}}']
                - name: '{{.ExeBase}}'
                  cmdline: ['.+']
                """);
            var address = $"127.0.0.1:{LoopbackPort.Pick()}";
            _client = new HttpClient { BaseAddress = new Uri($"http://{address}") };
            _process = Process.Start(new ProcessStartInfo(
                "prometheus-process-exporter", ["-config.path", _configuration, "-web.listen-address", address])
            {
                RedirectStandardError = true,
            })!;
        }

        public async Task<MetricsPage> ReadAsync()
        {
            using var late = new CancellationTokenSource(TimeSpan.FromSeconds(60));
            while (true)
            {
                try
                {
                    return new MetricsPage(await _client.GetStringAsync("metrics", late.Token));
                }
                catch (HttpRequestException notYet)
                {
                    Assert.False(_process.HasExited, $"it ended: {notYet.Message}");
                    await Task.Delay(100, late.Token);
                }
            }
        }

        public async ValueTask DisposeAsync()
        {
            _client.Dispose();
            _process.Kill();
            await _process.WaitForExitAsync();
            _process.Dispose();
            File.Delete(_configuration);
        }
    }
}
