using System.Diagnostics;
using Weir.Node.Tests.Collect.Metrics.Exporters;
using Weir.Support;

namespace Weir.Node.Tests.Faults;

/// <summary>The fault matrix of exporters. Denied files need another user, and are in <c>OrdinaryUserTests</c>.
/// </summary>
public sealed class ExporterMatrixTests : InputTrial
{
    private ProcTree Proc { get; } = new();

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        Proc.Dispose();
    }

    [Theory]
    [InlineData("unix", "set_collectors = [\"time\"]")]
    [InlineData("process", "matcher { comm = [\"db\"] }")]
    public async Task An_absent_procfs_that_is_mounted_later(string kind, string body)
    {
        Directory.Move(Proc.Folder, Proc.Folder + ".away");
        await StartAsync(Exporter(kind, body));
        await ExpectProblemsAsync("exporter.procfs_missing");

        Directory.Move(Proc.Folder + ".away", Proc.Folder);
        await ExpectHealthyAsync();
    }

    [Fact]
    [Provokes("exporter.collector_failed")]
    public async Task A_collector_that_begins_to_fail_inside_a_successful_scrape()
    {
        Proc.Write("text/a.prom", "a 1\n");
        await StartAsync(
            Exporter("unix", $"set_collectors = [\"textfile\"]\ntextfile {{ directory = \"{Proc.Folder}/text\" }}"));
        EachStep = FinishScrapesAsync;
        await ExpectContactAsync();
        await StayHealthyAsync(Long);

        Proc.Write("text/a.prom", "a {\n");
        await ExpectProblemsAsync("exporter.collector_failed");

        Proc.Write("text/a.prom", "a 1\n");
        await ExpectHealthyAsync();
    }

    [Fact]
    public async Task A_collector_that_hangs_in_a_system_call()
    {
        var path = $"{Proc.Folder}/loadavg";
        using (var mkfifo = Process.Start("mkfifo", path)) await mkfifo.WaitForExitAsync();
        await StartAsync(Exporter("unix", "set_collectors = [\"loadavg\"]"));
        await ExpectProblemsAsync("scrape.hung"); // opening a pipe blocks until it has a writer

        using (File.OpenHandle(path, access: FileAccess.ReadWrite, share: FileShare.ReadWrite)) File.Delete(path);
        Proc.Write("loadavg", "0.1 0.2 0.3 1/2 3\n");
        await ExpectHealthyAsync();
    }

    [Fact]
    [Provokes("exporter.no_matcher")]
    public async Task No_matcher_is_a_problem_but_one_that_matches_nothing_is_not()
    {
        await StartAsync(Exporter("process", ""));
        await ExpectProblemsAsync("exporter.no_matcher");

        await ReloadAsync(Exporter("process", "matcher { comm = [\"db\"] }"));
        await ExpectContactAsync();
        await ExpectHealthyAsync();
    }

    private string Exporter(string kind, string body) => $$"""
        prometheus.exporter.{{kind}} "x" {
          procfs_path = "{{Proc.Folder}}"
          {{body}}
        }
        prometheus.scrape "s" {
          targets         = prometheus.exporter.{{kind}}.x.targets
          scrape_interval = "1m"
          scrape_timeout  = "1m"
          forward_to      = [prometheus.echo.e.receiver]
        }
        prometheus.echo "e" { }
        """;
}
