using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Weir.Node.Collect.Metrics.Exporters.Unix;
using Weir.Node.Tests.Collect.Docker;
using Weir.Node.Tests.Collect.Metrics.Exporters.Unix;
using Weir.Node.Tests.Watch.Alerting;
using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.HostChecks;
using Weir.Protocol.Cluster;
using Weir.Support;

namespace Weir.Node.Tests.Watch.HostChecks;

/// <summary>From configuration text to findings and messages, in a whole node on a scripted host.</summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA2213", Justification = "DisposeAsync does.")]
[Trait("Kind", "Slow")]
public sealed class HostCheckTests : AlertTrial
{
    private readonly WebhookSink _sink = new();
    private readonly HostTree _host = new();
    private readonly ManualResetEventSlim _responds = new(initialState: true);
    private volatile int _usedPercent = 10, _inodePercent = 10;

    public HostCheckTests()
    {
        _host.With("proc/self/mountinfo", "1 0 8:1 / / ro - ext4 a rw\n2 1 8:2 / /data ro - ext4 b rw\n");
        SetKills(7);
        Machine = new HostMachine($"{_host.Root}/proc", $"{_host.Root}/proc", "", Measure);
        Step = TimeSpan.FromSeconds(2);
    }

    private string Receiver => $"receiver {{\n name = \"ops\"\n type = \"webhook\"\n url = \"{_sink.Url}\"\n }}";

    public override async Task DisposeAsync()
    {
        _responds.Set();
        await base.DisposeAsync();
        _sink.Dispose();
        _host.Dispose();
    }

    [Fact]
    public async Task A_full_disk_that_turns_read_only_keeps_firing()
    {
        _usedPercent = 95;
        await StartAsync("");
        await ExpectAsync("firing DiskSpaceLow");
        Assert.Matches(@"20(\.0)?\sKiB", await AlertsAsync(0));

        _host.With("proc/self/mountinfo", "1 0 8:2 / /data ro - ext4 b ro\n2 0 8:3 / /image ro - ext4 c ro\n");

        await UntilAsync("the next look", () => Running.Alerts!.State.List().Active.All(alert => alert.HeldAt > 0));
        await ExpectAsync("firing DiskSpaceLow");
    }

    [Fact]
    public async Task In_an_LXC_container_only_its_own_kills_count()
    {
        _usedPercent = 95;
        _host.With("proc/self/mountinfo",
            "1 0 8:2 / /data rw - zfs tank/a rw\n2 0 0:9 /proc/meminfo /proc/meminfo rw - fuse.lxcfs lxcfs rw\n");
        _host.With("sys/fs/cgroup/memory.events", "oom 0\noom_kill 0\n");
        await StartAsync("");
        await ExpectAsync("firing DiskSpaceLow");

        SetKills(99);
        _host.With("sys/fs/cgroup/memory.events", "oom 2\noom_kill 2\n");

        await ExpectAsync("firing DiskSpaceLow", "firing OutOfMemoryKill");
        Assert.Matches(@"(?s)\b2 processes.*ZFS pool tank", await AlertsAsync(0));
    }

    [Theory]
    [InlineData("prometheus.exporter.blackbox.b.targets", false)]
    [InlineData("[{__address__ = \"127.0.0.1:1\"}]", true)]
    public async Task Only_a_scrape_of_probes_may_forward_to_nothing(string targets, bool warns)
    {
        var said = await ValidateAsync(0, $$"""
            prometheus.exporter.blackbox "b" {
              config  = "{modules: {web: {prober: http} } }"
              targets = [{name = "a", address = "127.0.0.1:1", module = "web"}]
            }
            prometheus.scrape "b" {
              targets    = {{targets}}
              forward_to = []
            }
            """);

        Assert.Equal(warns, said.Contains("forward_to", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Findings_are_shown_without_configuration_are_no_problems_and_are_sent_only_on_request()
    {
        _usedPercent = 95;
        await StartAsync("");
        await ExpectAsync("firing DiskSpaceLow");
        Assert.Equal(0, await CheckAsync());
        Assert.Contains("mount=/data", await AlertsAsync(0), StringComparison.Ordinal);

        await ReloadAsync($"alerting {{\n{Receiver}\n}}");
        _inodePercent = 95;
        await ExpectAsync("firing DiskInodesLow", "firing DiskSpaceLow");
        await AlertsAsync(0, "silence", "DiskInodesLow");
        await StayHealthyAsync(TimeSpan.FromSeconds(5));
        Assert.Empty(_sink.Calls);

        await ReloadAsync($"alerting {{\nhost_checks {{ }}\n{Receiver}\n}}");
        await ExpectSentAsync("firing DiskSpaceLow");
        await ExpectAsync("firing DiskSpaceLow", "silenced DiskInodesLow");
    }

    [Fact]
    public async Task A_disk_that_fills_and_empties_is_one_message_each_way_across_a_restart()
    {
        var configuration = $"alerting {{\nhost_checks {{\n disk_percent = 70\n inode_percent = 99\n}}\n{Receiver}\n}}";
        _usedPercent = 70;
        _inodePercent = 98;
        await StartAsync(configuration);
        await ExpectSentAsync("firing DiskSpaceLow");
        await UntilAsync("the answer", () => Running.Alerts!.State.List().Active[0].Notified.Count > 0);
        await StopAsync();

        _usedPercent = 60;
        await StartAsync(configuration);
        await UntilAsync("60 %", async () => $"{await ReadAsync()}".Contains("60 %", StringComparison.Ordinal));
        await ExpectAsync("firing DiskSpaceLow");
        _usedPercent = 59;

        await ExpectSentAsync("firing DiskSpaceLow", "resolved DiskSpaceLow");
    }

    [Fact]
    public async Task A_finding_is_sent_although_its_state_cannot_be_saved()
    {
        Directory.CreateDirectory(Path.Combine(SpoolPath, "alerts", "in the way"));
        _usedPercent = 100;
        await StartAsync($"alerting {{\n{Receiver}\n}}");
        await ExpectAsync("firing DiskSpaceLow");
        await StayHealthyAsync(TimeSpan.FromSeconds(20));

        await ReloadAsync($"alerting {{\nproblems = \"none\"\nhost_checks {{ }}\n{Receiver}\n}}");

        await ExpectSentAsync("firing DiskSpaceLow");
        Assert.Equal("critical", $"{_sink.Calls[0].Json["commonLabels"]!["severity"]}");
    }

    [Fact]
    public async Task A_file_system_that_hangs_is_a_finding_and_the_other_checks_go_on()
    {
        _responds.Reset();
        _usedPercent = 95;
        await StartAsync("");
        await ExpectAsync("firing DiskSpaceLow", "firing FileSystemHangs");
        Assert.Contains((await ReadAsync())["unchecked"]!.AsArray(), part => $"{part!["subject"]}" == "/");

        SetKills(9);
        _responds.Set();

        await ExpectAsync("firing DiskSpaceLow", "firing OutOfMemoryKill");
        Assert.Contains("2 processes", $"{await ReadAsync()}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Containers_are_checked_without_events_from_before_the_start_and_beside_an_absent_engine()
    {
        await using var engine = await FakeEngine.StartAsync();
        engine.Put("db")["Status"] = "Up 2 hours (unhealthy)";
        for (var crash = 0; crash < 2; crash++) await engine.EventAsync("die", "mailer", exitCode: "1");
        Step = TimeSpan.FromSeconds(0.2);
        await StartAsync($$"""
            alerting {
              host_checks { container_crashes = 2 }
            }
            discovery.docker "d" { host = "{{engine.Host}}" }
            discovery.docker "absent" { host = "unix://{{_host.Root}}/docker.sock" }
            """);
        await ExpectAsync("firing ContainerCrashing", "firing ContainerUnhealthy");

        await engine.ListenedAsync(2);
        await engine.EventAsync("oom", "db");
        await ExpectAsync("firing ContainerCrashing", "firing ContainerUnhealthy", "firing OutOfMemoryKill");
        await engine.EventAsync("health_status: healthy", "db");
        Step = TimeSpan.FromSeconds(10);

        await ExpectAsync("firing OutOfMemoryKill");
        await StopAsync();
    }

    [Theory]
    [InlineData(70, "firing CertificateExpiring", "firing ProbeFailing")]
    [InlineData(1, "firing ProbeFailing")]
    public async Task Probes_report_failures_and_old_certificates_without_secrets(int ageDays, params string[] findings)
    {
        using var key = ECDsa.Create();
        using var certificate = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(Time.GetUtcNow().AddDays(-ageDays), Time.GetUtcNow().AddDays(20));
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        _ = ServeAsync(server, certificate);
        var closed = $"127.0.0.1:{LoopbackPort.Pick()}";
        await StartAsync($$"""
            alerting {
              host_checks {
                probe_for        = "0s"
                certificate_days = 30
              }
            }
            prometheus.exporter.blackbox "b" {
              config = `{modules: {web: {prober: http},
                tls: {prober: tcp, tcp: {tls: true, tls_config: {insecure_skip_verify: true} } } } }`
              targets = [
                {name = "up", address = "{{server.LocalEndpoint}}", module = "tls"},
                {name = "down", address = "http://me:hunter2@{{closed}}/?k=hunter2", module = "web"},
              ]
            }
            prometheus.scrape "b" {
              targets         = prometheus.exporter.blackbox.b.targets
              scrape_interval = "30s"
              scrape_timeout  = "30s"
              forward_to      = []
            }
            """);

        await ExpectAsync(findings);
        Assert.DoesNotContain("hunter2", $"{await ReadAsync()}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(600, true)]
    public void A_failing_probe_states_no_duration_just_after_a_restart(int seconds, bool hasDuration)
    {
        var reading = new HostReading { Check = HostCheck.Probe, Subject = "shop", Value = seconds };

        var finding = new HostFinding(new("a", "web", IsWriter: false, new()), reading, new(), now: 0);

        Assert.Equal(hasDuration, finding.Summary.Any(char.IsAsciiDigit));
    }

    private static async Task ServeAsync(TcpListener server, X509Certificate2 certificate)
    {
        while (true)
        {
            using var client = await server.AcceptTcpClientAsync();
            await using var stream = new SslStream(client.GetStream());
            try
            {
                await stream.AuthenticateAsServerAsync(certificate);
            }
            catch (Exception left) when (left is IOException or AuthenticationException)
            {
                // The probe has timed out by the skipping clock.
            }
        }
    }

    private int Measure(string path, out LinuxHost.FileSystemState state)
    {
        if (path == "/") _responds.Wait();
        var free = (ulong)(path == "/" ? 90 : 100 - _usedPercent);
        state = new()
        {
            BlockSize = 1 << 20, FragmentSize = 4096, Blocks = 100, FreeBlocks = free, AvailableBlocks = free,
            Files = path == "/" ? 0UL : 100UL, FreeFiles = (ulong)(100 - _inodePercent),
        };
        return 0;
    }

    private void SetKills(int total) => _host.With("proc/vmstat", $"pgfault 5\noom_kill {total}\n");

    private async Task<JsonNode> ReadAsync() => JsonNode.Parse(await AlertsAsync(0, "--json"))!;

    private Task ExpectAsync(params string[] findings) => UntilAsync(string.Join(", ", findings), async () =>
        (await ReadAsync())["alerts"]!.AsArray().Where(alert => alert!["check"] is not null)
            .Select(alert => $"{alert!["state"]} {alert["name"]}").SequenceEqual(findings));

    private async Task ExpectSentAsync(params string[] events)
    {
        Step = TimeSpan.FromSeconds(0.5); // well below the timeout of a receiver
        await UntilAsync($"{events.Length} messages", () => _sink.Calls.Count >= events.Length);
        Assert.Equal(events, _sink.Events);
    }
}
