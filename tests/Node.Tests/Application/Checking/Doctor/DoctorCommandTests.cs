using Weir.Node.Application.Checking.Doctor;
using Weir.Node.Operate.Configuration;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Node.Tests.Fleet.Cluster;
using Weir.Node.Tests.Operate;
using Weir.Node.Tests.OperatingSystem.Http.Server;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Application.Checking.Doctor;

/// <summary><c>weir doctor</c> and <c>weir status --check</c>: what they find, and their exit codes.</summary>
[Trait("Kind", "Slow")]
public sealed class DoctorCommandTests : OperatorTrial
{
    private const string Endpoint = """endpoint { url = "http://loki:3100/loki/api/v1/push" }""";

    [Theory]
    [InlineData(HealthState.Healthy, "--check", 0)]
    [InlineData(HealthState.Degraded, "--check", 1)]
    [InlineData(HealthState.Degraded, "--check=error", 0)]
    [InlineData(HealthState.Unhealthy, "--check=error", 1)]
    public async Task A_check_ends_with_1_where_there_is_a_problem(HealthState state, string option, int expected)
    {
        await using var rig = await StartAsync(state);

        var code = await RunAsync(rig, "status", option);

        Assert.Equal((expected, ""), (code, Errors.ToString()));
        Assert.Equal(state != HealthState.Healthy, Output.ToString().Contains("[component.crashed]"));
        Assert.DoesNotContain("uptime", Output.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("status", "--check")]
    [InlineData("doctor")]
    public async Task A_node_that_cannot_be_asked_is_neither_well_nor_ill(params string[] command)
    {
        await using var other = await AdminRig.StartAsync();

        var code = await InvokeAsync(WeirCommand.Create(), [.. command, "--addr", other.Address.Authority]);

        Assert.Equal((ExitCodes.Undecided, ""), (code, Output.ToString()));
        Assert.Contains("or is not a Weir node", Errors.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_doctor_finds_nothing_in_a_node_that_is_well()
    {
        await using var rig = await StartAsync(HealthState.Healthy);
        var path = WriteReading(Write("app.log", ""));
        await using var node = await ServeAsync(rig, path);

        var code = await InvokeAsync(WeirCommand.Create(), "doctor", "--addr", node.Address.Authority);

        Assert.Equal((0, ""), (code, Errors.ToString()));
        Assert.EndsWith($"{path}, is valid.\n", Output.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    [Provokes("config.finding", "config.not_reloaded")]
    public async Task The_doctor_lists_problems_of_the_node_and_of_its_configuration_worst_first()
    {
        await using var rig = await StartAsync(HealthState.Unhealthy);
        var path = WriteReading(Write("app.log", ""));
        await using var node = await ServeAsync(rig, path);
        WriteReading($"{Folder.FullName}/none.log");

        var code = await InvokeAsync(WeirCommand.Create(), "doctor", "--addr", node.Address.Authority);

        Assert.Equal((1, ""), (code, Errors.ToString()));
        Assert.Matches(
            @"(?s)^3 problems:\n.*\[component.crashed\].*a\.alloy:3:\d+ \[path-matches-nothing\] "
            + @"\[config.finding\].*\[config.not_reloaded\]", Output.ToString());
    }

    [Theory]
    [InlineData("a.alloy", 1)]
    [InlineData("copy.alloy", 0)]
    public async Task The_doctor_asks_the_node_that_runs_a_file_what_it_can_read(string name, int expected)
    {
        await using var rig = await StartAsync(HealthState.Unhealthy);
        var path = WriteReading(Write("hidden-from-the-service.log", ""));
        Write("copy.alloy", await File.ReadAllTextAsync(path));
        await using var node = await ServeAsync(rig, path, new BrokenConfigurationTests.ScriptedHost());

        var code = await InvokeAsync(
            WeirCommand.Create(), "doctor", Path.Combine(Folder.FullName, name), "--addr", node.Address.Authority);

        Assert.Equal((expected, expected == 1), (code, Output.ToString().Contains("[path-matches-nothing]")));
    }

    [Fact]
    [Provokes("node.other_version")]
    public async Task The_doctor_notices_a_node_that_was_not_restarted_after_an_upgrade()
    {
        await using var rig = await StartAsync(HealthState.Healthy);
        var cluster = await new AdminClient(rig.Admin.Client, Screen.Of(Output), Errors)
            .GetAsync<ClusterAnswer>("/api/v1/cluster", default);
        var older = cluster with { Members = [cluster.Members[0] with { Version = "0.3.0" }] };

        Assert.Empty(DoctorCommand.FindOtherVersion("a", cluster));
        Assert.Equal("node.other_version", Assert.Single(DoctorCommand.FindOtherVersion("a", older)).Code);
    }

    [Theory]
    [InlineData("app.log", 0)]
    [InlineData("none.log", 1)]
    public async Task The_doctor_checks_a_file_without_a_node_and_counts_warnings(string log, int expected)
    {
        Write("app.log", "");

        var code = await InvokeAsync(WeirCommand.Create(), "doctor", WriteReading($"{Folder.FullName}/{log}"));

        Assert.Equal(expected, code);
        Assert.Equal(expected == 1, Errors.ToString().Contains("path-matches-nothing", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("/tmp", true)]
    [InlineData("/var/tmp", true)]
    [InlineData("/tmpfs", false)]
    public async Task A_missing_file_in_a_temporary_folder_gets_its_own_hint(string folder, bool isTemporary)
    {
        await InvokeAsync(WeirCommand.Create(), "doctor", WriteReading($"{folder}/{Folder.Name}/none.log"));

        Assert.Equal(isTemporary, Errors.ToString().Contains("their own /tmp", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("compose/fleet/agent-files.alloy", "host")]
    [InlineData("compose/fleet/agent-containers.alloy", "host")]
    [InlineData("kubernetes/fleet/agent.alloy", "host")]
    [InlineData("compose/tenants/host.alloy", "host")]
    [InlineData("compose/fleet/writer.alloy", "writer")]
    [InlineData("kubernetes/fleet/writer.alloy", "writer")]
    public async Task The_doctor_recognises_the_files_of_the_documented_fleets(string file, string role)
    {
        await InvokeAsync(WeirCommand.Create(), "doctor", Path.Combine(Repository.Root, "deploy", file));

        Assert.Contains($"Checked as a {role}", Output.ToString());
        Assert.DoesNotContain("dead-end", Errors.ToString());
    }

    [Theory]
    [InlineData("", "", null, 0)]
    [InlineData("", "", "standalone", 1)]
    [InlineData("external_labels = { a = \"b\" }", "", null, 0)]
    [InlineData("external_labels = { a = \"b\" }", "", "standalone", 1)]
    [InlineData("", Endpoint, "writer", 1)]
    [InlineData("", Endpoint, null, 1)]
    [InlineData(Endpoint, Endpoint, null, 1)]
    [InlineData(Endpoint, Endpoint, "writer", 0)]
    public async Task The_doctor_still_finds_the_dead_ends_of_a_standalone_node(
        string used, string unused, string? role, int expected)
    {
        var path = Write("a.alloy", $$"""
            loki.source.file "f" {
              targets    = [{ __path__ = "{{Write("app.log", "")}}" }]
              forward_to = [loki.write.used.receiver]
            }
            loki.write "used" { {{used}} }
            {{(unused.Length > 0 ? $"loki.write \"unused\" {{ {unused} }}" : "")}}
            """);

        var code = await InvokeAsync(
            WeirCommand.Create(), role is null ? ["doctor", path] : ["doctor", path, "--role", role]);

        Assert.Equal(expected, code);
        Assert.Equal(expected == 1, Errors.ToString().Contains("dead-end", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("--format=text", false)]
    [InlineData("--offline", false)]
    [InlineData("--role=standalone", true)]
    public async Task Validate_advises_only_a_standalone_node_to_add_an_endpoint(string option, bool isAdvised)
    {
        var path = Write("a.alloy", """
            logging { write_to = [loki.write.w.receiver] }
            loki.write "w" { external_labels = { a = "b" } }
            """);

        Assert.Equal(0, await InvokeAsync(WeirCommand.Create(), "validate", path, option));

        Assert.Equal(isAdvised, Errors.ToString().Contains("dead-end", StringComparison.Ordinal));
    }

    private string WriteReading(string log) => Write("a.alloy", $$"""
        loki.echo "e" { }
        loki.source.file "f" {
          targets    = [{ __path__ = "{{log}}" }]
          forward_to = [loki.echo.e.receiver]
        }
        """);

    private static async Task<ClusterRig> StartAsync(HealthState state)
    {
        var rig = await ClusterRig.StartAsync();
        var level = state == HealthState.Degraded ? FaultLevel.Warning : FaultLevel.Error;
        Fault[] faults = state == HealthState.Healthy ? [] : [ComponentFaults.Crashed.Create() with { Level = level }];
        var health = Health.Create(faults, "", DateTimeOffset.UnixEpoch);
        rig.Beside.Add(new ComponentState("loki.echo.e", "loki.echo", health, [], null, null, null));
        rig.Part.Participation.Presence.Changed();
        await rig.UntilAsync("/api/v1/nodes", nodes => nodes[0].GetProperty("components").GetInt32() == 1);
        return rig;
    }

    /// <summary>The node with a configuration in force.</summary>
    private static Task<AdminRig> ServeAsync(ClusterRig rig, string path, IHostInspection? host = null)
    {
        var state = new ConfigurationState(path, new MetricRegistry(), TimeProvider.System);
        state.Taken(CreateReader().ReadPath(path));
        return AdminRig.StartAsync([.. rig.Part.Routes, new ConfigurationRoutes(state, path, CreateReader)]);

        ConfigurationReader CreateReader() => new(
            Stability.GenerallyAvailable, new ConfigurationFormat(), host ?? new HostInspection());
    }
}
