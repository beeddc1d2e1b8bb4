using Weir.Node.Collect.Metrics.Exporters;
using Weir.Node.Collect.Metrics.Exporters.Processes;
using Weir.Node.Tests.Operate.Configuration;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Metrics.Exporters.Processes;

/// <summary>Each argument of <c>prometheus.exporter.process</c> changes the page.</summary>
public sealed class ProcessArgumentTests
{
    private const string Web = "matcher { comm = [`web`, `job`] }";

    [Theory]
    [InlineData("", "matcher { comm = [`web`] }", "num_procs{groupname=\"nginx\"} 2")]
    [InlineData("", "matcher { exe = [`/usr/sbin/nginx`] }", "num_procs{groupname=\"nginx\"} 2")]
    [InlineData("", "matcher {\nname = `at-{{.Matches.Port}}`\ncmdline = [`-p (?P<Port>\\d+)`]\n}", "\"at-80\"} 2")]
    [InlineData(Web, "track_children = false", "num_procs{groupname=\"nginx\"} 1")]
    [InlineData(Web, "recheck_on_scrape = true", "num_procs{groupname=\"renamed\"} 1")]
    public async Task An_argument_adds_to_the_page(string beside, string argument, string part)
    {
        Assert.DoesNotContain(part, await ReadAsync(beside), StringComparison.Ordinal);
        Assert.Contains(part, await ReadAsync($"{beside}\n{argument}"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("track_threads = false", "threadname=\"pool\"")]
    [InlineData("gather_smaps = false", "memtype=\"proportionalResident\"} 10240")]
    [InlineData("remove_empty_groups = true", "num_procs{groupname=\"job\"} 0")]
    public async Task An_argument_takes_from_the_page(string argument, string part)
    {
        Assert.Contains(part, await ReadAsync(Web), StringComparison.Ordinal);
        Assert.DoesNotContain(part, await ReadAsync($"{Web}\n{argument}"), StringComparison.Ordinal);
    }

    /// <summary>The page after one process has ended and another has changed its name.</summary>
    private static async Task<string> ReadAsync(string arguments)
    {
        using var proc = new ProcTree();
        proc.Run(10, "web", "/usr/sbin/nginx -p 80", threads: 2);
        proc.RunThread(10, 10, "web", new FakeUse());
        proc.RunThread(10, 15, "pool", new FakeUse());
        proc.Run(11, "child", "child", parent: 10);
        proc.Run(20, "job", "job");
        proc.Run(30, "sh", "sh");
        var (host, pages) = (new RecordingHost("prometheus.exporter.process.t"), new ExporterPages());
        await using var running = await RunningComponent.StartAsync(
            new ProcessExporterComponent(host, pages), ComponentText.Read<ProcessExporterOptions>($$"""
                prometheus.exporter.process "t" {
                  procfs_path = "{{proc.Folder}}"
                  {{arguments}}
                }
                """));
        proc.End(20);
        proc.Run(30, "web", "renamed");
        return await Pages.ReadAsync(pages, host.Id);
    }
}
