using Weir.EndToEnd.Tests.Docker;
using Weir.EndToEnd.Tests.Journal;
using Weir.EndToEnd.Tests.Prometheus;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Setups;

/// <summary>All that a host has, in one file: its lines go to Loki and its metrics to a real Prometheus.</summary>
[Collection(EngineCollection.Name)]
[Needs(Need.Docker, Need.Journald, Need.JournalRemote, Need.Prometheus, Need.RabbitMq)]
public sealed class HostTests(EngineFixture engine, JournaldFixture journald, QueriedLoki loki)
    : SetupTrial(engine, loki), IClassFixture<JournaldFixture>
{
    private const string Host = """environment="lab", hostname="puck", """;

    private static readonly string[] SyslogServices = ["angelia", "jupyterlab", "kairos", "spelunker"];

    private static readonly (string Stream, string Line)[] Lines =
    [
        ($$"""{component="app", container="athena-app-1", {{Host}}service="athena"}""", "of compose"),
        ($$"""{container="single", {{Host}}service="single"}""", "alone"),
        .. SyslogServices.Select(service => ($$"""{{{Host}}job="{{service}}"}""", $"of {service}")),
        ($$"""{{{Host}}job="loki.source.journal.systemd_logs"}""", "of no unit"),
        ($$"""{{{Host}}job="systemd", service="pallas"}""", "of kottos"),
        ($$"""{{{Host}}job="systemd"}""", "of nginx"),
    ];

    private readonly Dictionary<string, int> _syslogPorts =
        SyslogServices.ToDictionary(service => service, _ => LoopbackPort.Pick());

    [Fact]
    public async Task A_host_with_Alloy_as_its_service_passes_every_check_of_its_manual()
    {
        await using var prometheus = await PrometheusServer.StartAsync();
        await WriteAsync();
        // The command of Debian's unit.
        var command = $"alloy run --server.http.listen-addr=127.0.0.1:{Port} --storage.path={Data} "
            + await CopyAsync("host.alloy", prometheus);
        // Docker's syslog driver needs the listener before the container starts.
        Assert.NotEqual(0, await RunWithSyslogDriverAsync("kairos"));
        await using var weir = await StartAsAsync(command);

        await AssertProbeAsync("/-/ready", "Alloy is ready.");
        await DeliverAsync(weir, prometheus, () => weir.Log);
        await AssertProbeAsync("/-/healthy", "All Alloy components are healthy.");
        await AssertQueryAsync("""{service="athena", component="app"}""", "of compose");
        await AssertQueryAsync("""{job="kairos"}""", "of kairos");
        await AssertQueryAsync("""{service="pallas"}""", "of kottos");

        // What should not come would have come before the end of an orderly stop.
        Assert.Equal(0, await weir.StopAsync());
        Assert.Equal(Lines.Order(), Delivered());

        await LogAsync("athena-app-1", "event=superuser_login");
        await using var restarted = await StartAsAsync(command);
        await StartContainerAsync("daedalus-web-1", "echo ERROR in a new project", Project, "daedalus", Service, "web");

        await AssertQueryAsync("""{service="athena"} |= "event=superuser_login" """, "event=superuser_login");
        await AssertQueryAsync(
            """{hostname="puck", service="daedalus", component="web"} |~ "(?i)error" """, "ERROR in a new project");
        Assert.Equal(0, await restarted.StopAsync());
        Assert.Equal(Lines.Length + 2, Delivered().Count);
    }

    [Fact]
    public async Task An_agent_with_the_same_file_delivers_them_over_a_broker_and_a_writer()
    {
        await using var prometheus = await PrometheusServer.StartAsync();
        var broker = await SharedBroker.AddVirtualHostAsync();
        await WriteAsync();
        await using var writer = await StartAsync("writer", "writer.alloy", broker, prometheus);
        await using var agent = await StartAsync("agent", "host.alloy", broker, prometheus);

        await DeliverAsync(agent, prometheus, () => $"{agent.Log}\n----\n{writer.Log}");

        Assert.Equal(0, await agent.StopAsync());
        Assert.Equal(0, await writer.StopAsync());
        Assert.Equal(Lines.Order(), Delivered());
    }

    private async Task<WeirProcess> StartAsync(
        string role, string setup, string broker, PrometheusServer prometheus) =>
        WeirProcess.Start(await CopyAsync(setup, prometheus), Path.Combine(Folder, role),
            $"--cluster.broker={broker}", $"--cluster.roles={role}", $"--cluster.node-name={role}",
            "--cluster.shards=2");

    private Task<string> CopyAsync(string setup, PrometheusServer prometheus) => CopyAsync(
        setup,
        ("http://prometheus:9090/", $"{prometheus.Address}"), ("\"15s\"", "\"3s\""),
        ("loki.source.journal \"systemd_logs\" {",
            $"loki.source.journal \"systemd_logs\" {{\n\tpath = \"{journald.Folder}\""),
        (":51401\"", $":{_syslogPorts["kairos"]}\""), (":51402\"", $":{_syslogPorts["angelia"]}\""),
        (":51403\"", $":{_syslogPorts["spelunker"]}\""), (":51404\"", $":{_syslogPorts["jupyterlab"]}\""));

    /// <summary>What is there before a node starts.</summary>
    private async Task WriteAsync()
    {
        await StartContainerAsync("athena-app-1", "echo of compose", Project, "athena", Service, "app");
        await StartContainerAsync("single", "echo alone");
        // The journal is that of all tests of this class, and is filled once.
        if ((await journald.CursorsAsync("SYSLOG_IDENTIFIER=shell")).Count == 0) await FillJournalAsync();
    }

    private async Task FillJournalAsync()
    {
        // Only systemd itself, or a file from another host, can have entries of units.
        var export = Path.Combine(Folder, "units.export");
        await File.WriteAllTextAsync(export,
            JournalExport.Entry(1, TimeSpan.FromHours(1), "MESSAGE=of nginx", "_SYSTEMD_UNIT=nginx.service")
            + JournalExport.Entry(2, TimeSpan.FromMinutes(1), "MESSAGE=of kottos", "_SYSTEMD_UNIT=kottos.service",
                "SYSLOG_IDENTIFIER=kottos"));
        await JournalExport.StoreAsync(export, Path.Combine(journald.Folder, "units.journal"));
        await journald.WriteAsync("MESSAGE=of no unit", "SYSLOG_IDENTIFIER=shell");
    }

    /// <summary>Waits for all lines and for whole scrapes of all exporters.</summary>
    private async Task DeliverAsync(WeirProcess collector, PrometheusServer prometheus, Func<string> log)
    {
        foreach (var service in SyslogServices)
        {
            await collector.ListenerAsync($"loki.source.syslog.{service}_logs");
            Assert.Equal(0, await RunWithSyslogDriverAsync(service));
        }

        await ArrivedAsync(Lines.Length, log);
        // A scrape counts its samples, and sends five of its own with them.
        const string Whole = """
            count(count by (job) ({instance="puck"}) == sum by (job) (scrape_samples_post_metric_relabeling) + 5)
            """;
        await prometheus.UntilAsync(Whole, 3, Patience, log);
        string[] expected =
        [
            """node_uname_info{instance="puck", job="integrations/unix"}""",
            """namedprocess_namegroup_num_procs{instance="puck", job="integrations/process", groupname="dockerd"}""",
            """container_last_seen{instance="puck", job="integrations/cadvisor", name="athena-app-1"}""",
        ];
        // On a busy machine, a scrape can time out, which makes its series stale until the next one.
        foreach (var query in expected) await prometheus.UntilAsync($"count({query})", 1, Patience, log);
    }

    /// <summary>Runs a container that logs one line through Docker's syslog driver.</summary>
    /// <returns>The exit code.</returns>
    private async Task<int> RunWithSyslogDriverAsync(string service) => (await RunDockerAsync(
        "run", "--rm", "--network=none", "--log-driver=syslog", "--log-opt=syslog-format=rfc3164",
        $"--log-opt=syslog-address=tcp://127.0.0.1:{_syslogPorts[service]}", "--log-opt=cache-disabled=true",
        EngineFixture.Image, "echo", $"of {service}")).ExitCode;
}
