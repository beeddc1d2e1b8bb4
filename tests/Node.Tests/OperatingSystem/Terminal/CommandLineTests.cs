using System.CommandLine;
using Weir.Node.Application.Checking.Doctor;
using Weir.Node.Application.Hosting;
using Weir.Node.Application.Settings;
using Weir.Node.Application.Switching.Takeover;
using Weir.Node.Operate.Configuration;
using Weir.Node.Operate.DeadLetters;
using Weir.Node.Operate.Nodes;
using Weir.Node.Operate.Search;
using Weir.Node.Operate.Status;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Node.Watch.Services;

namespace Weir.Node.Tests.OperatingSystem.Terminal;

/// <summary>What the shell says of a command line that is wrong, or of another program.</summary>
public sealed class CommandLineTests : CommandTrial
{
    private const string Valid = "loki.echo \"e\" { }\n";

    [Theory]
    [InlineData("weir run has no option --bogus", "run", "--bogus")]
    [InlineData("weir run has no option --bogus", "run", "a.alloy", "--bogus=x", "--store.enabled")]
    [InlineData("weir run has no option --storage.pth: did you mean --storage.path?", "run", "--storage.pth=/x")]
    [InlineData("weir run has no option -x", "run", "--storage.path", "-x")]
    [InlineData("weir run has no option --bogus", "run", "--cluster.roles", "--bogus", "a.alloy")]
    [InlineData("weir validate has no option --strict", "validate", "--strict", "ok.alloy")]
    [InlineData("weir validate has no option --strict", "validate", "ok.alloy", "--strict")]
    [InlineData("weir fmt has no option --chek", "fmt", "--chek", "a.alloy")]
    [InlineData("weir deadletters resend has no option --al: did you mean --all?", "deadletters", "resend", "--al")]
    [InlineData("weir status has no option --josn: did you mean --json?", "status", "--josn")]
    [InlineData("weir has no option --bogus", "--bogus")]
    [InlineData("weir has no command ps: did you mean services?", "ps")]
    [InlineData("weir has no command ls: did you mean services?", "ls")]
    [InlineData("weir has no command search: did you mean logs?", "search")]
    [InlineData("weir has no command stauts: did you mean status?", "stauts")]
    [InlineData("weir has no command log: did you mean logs?", "log", "--since", "1h")]
    [InlineData("weir lanes has no command puase: did you mean pause?", "lanes", "puase", "a", "--bogus")]
    [InlineData("weir logs has no option --tail: use --limit 50", "logs", "--tail", "50")]
    [InlineData("weir logs has no option --tail: use --limit 100", "logs", "--tail")]
    [InlineData("weir logs has no option --level: use the filter 'level>=warn'", "logs", "--level=warn")]
    [InlineData("weir logs has no option --service: use the filter service=api", "logs", "--service", "api", "-f")]
    [InlineData("weir logs has no option --service: use the filter service=NAME", "logs", "--service", "a; b")]
    [InlineData("weir status has no option --service", "status", "--service", "api")]
    [InlineData("unexpected argument b for weir lanes pause", "lanes", "pause", "a", "b")]
    [InlineData("unexpected argument b for weir nodes", "nodes", "a", "b")]
    [InlineData("unexpected argument http://***@node:1 for weir nodes", "nodes", "a", "http://ann:secret@node:1")]
    public async Task A_mistake_comes_first_and_a_line_of_usage_below_it(string expected, params string[] arguments)
    {
        var code = await RunAsync(arguments);

        var lines = Errors.ToString().TrimEnd('\n').Split('\n');
        Assert.Equal((ExitCodes.Misused, ""), (code, Output.ToString()));
        Assert.Equal(2, lines.Length);
        Assert.Equal($"weir: {expected}", lines[0]);
        Assert.StartsWith("usage: weir ", lines[1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("expected a command: run, validate,")]
    [InlineData("no configuration given", "validate")]
    [InlineData("specify either a PATH", "validate", "a", "--config.file=b")]
    [InlineData("Argument 'toml' not recognized.", "run", "--config.format=toml")]
    [InlineData("Weir does not support -server.http-listen: use --server.http.listen-addr",
        "run", "-server.http-listen=:80")]
    [InlineData("Weir does not support -inspect: `weir run --dry-run FILE`", "run", "-inspect")]
    public async Task The_remedy_is_named_where_it_is_known(string expected, params string[] arguments)
    {
        var code = await RunAsync(arguments);

        Assert.Equal(ExitCodes.Misused, code);
        Assert.StartsWith($"weir: {expected}", Errors.ToString(), StringComparison.Ordinal);
        Assert.Equal(2, Errors.ToString().TrimEnd('\n').Split('\n').Length);
    }

    [Fact]
    public async Task Promtail_s_way_to_name_the_file_is_said_to_its_users()
    {
        var code = await RunAsync("run", "--dialect=promtail");

        Assert.Equal(ExitCodes.Misused, code);
        Assert.Equal("weir: no configuration given: pass -config.file=FILE\n", Errors.ToString());
    }

    [Theory]
    [InlineData("--config.file=")]
    [InlineData("-config.file=")]
    public async Task Promtail_s_way_to_name_the_file_is_understood(string flag)
    {
        var path = Write("a.alloy", Valid);

        var code = await RunAsync("validate", flag + path);

        Assert.Equal((0, $"{path} is valid: 1 component, 1 warning\n"), (code, Output.ToString()));
    }

    [Theory]
    [InlineData("-client.url=http://loki:3100/loki/api/v1/push")]
    [InlineData("--client.url=http://loki:3100/loki/api/v1/push")]
    public async Task A_file_of_Promtail_may_leave_its_client_to_the_command_line(string flag)
    {
        var path = Write("p.yaml", "scrape_configs: [{job_name: j, journal: {}}]\n");

        var code = await RunAsync("validate", flag, "-client.external-labels=a=b", path);

        Assert.Equal(0, code);
        Assert.StartsWith($"{path} is valid: 2 components", Output.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_of_the_command_line_is_no_client_of_another_language()
    {
        var code = await RunAsync("validate", "--client.url=http://a:hunter2@b", Write("a.alloy", Valid));

        Assert.Equal(1, code);
        Assert.Contains("--client.url applies only to Promtail", Errors.ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", Errors.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_may_begin_with_a_dash_or_an_at_sign()
    {
        var at = $"@{Write("a.alloy", Valid)}";

        var codes = (await RunAsync("fmt", "--", "--no-such-file"), await RunAsync("validate", at));

        Assert.Equal((1, 1), codes);
        Assert.Contains("weir: --no-such-file: Could not find file", Errors.ToString(), StringComparison.Ordinal);
        Assert.Contains($"{at}: cannot be read", Errors.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Flags_of_Alloy_take_no_path_for_their_value()
    {
        var (flags, idle, run) = (new RunFlags(), new IdleFlags(), new Command("run"));
        flags.AddTo(run);
        idle.AddTo(run);

        var parsed = run.Parse(
            "--cluster.enabled a.alloy --disable-reporting=true --cluster.max-join-peers 5 "
            + "--config.extra-args -config.expand-env");
        var isRead = flags.TryRead(parsed, out var settings, out _);

        Assert.True(isRead && parsed.Errors.Count == 0);
        Assert.Equal("a.alloy", settings!.Path);
        Assert.True(settings.Format.ExpandEnvironment);
        Assert.Equal(
            ["--cluster.enabled", "--cluster.max-join-peers", "--disable-reporting"],
            idle.Given(parsed).Order());
    }

    [Theory]
    [InlineData("alloy", "run a.alloy", "run --dialect=alloy a.alloy")]
    [InlineData("alloy", "fmt -w a.alloy", "fmt -w a.alloy")]
    [InlineData("weir", "alloy run a.alloy", "run --dialect=alloy a.alloy")]
    [InlineData("weir", "run a.alloy", "run a.alloy")]
    [InlineData("promtail", "-config.file p.yml", "run --dialect=promtail -config.file p.yml")]
    [InlineData("weir", "promtail --config.file=p.yml", "run --dialect=promtail --config.file=p.yml")]
    [InlineData("weir", "-config.file=p.yml -dry-run", "run --dialect=promtail -config.file=p.yml -dry-run")]
    [InlineData("promtail", "-config.file=p.yml -check-syntax", "validate -config.file=p.yml")]
    [InlineData("promtail", "--version", "--version")]
    public void The_program_s_name_or_the_first_word_says_whose_flags_they_are(
        string program, string given, string expected) =>
        Assert.Equal(expected, string.Join(' ', ForeignCommandLine.Translate(program, given.Split(' '))));

    [Theory]
    [InlineData("--feature.prometheus.direct-fanout.enabled")]
    [InlineData("--server.http.enable-graphql --server.http.enable-graphql-playground")]
    [InlineData("--cluster.use-discovery-v1")]
    [InlineData("--cluster.advertise-interfaces eth0 --cluster.advertise-interfaces=en0")]
    [InlineData("--cluster.enabled --cluster.node-name= --config.extra-args= --cluster.join-addresses=")]
    public void Flags_of_current_Alloy_are_accepted(string given)
    {
        var (flags, idle, run) = (new RunFlags(), new IdleFlags(), new Command("run"));
        flags.AddTo(run);
        idle.AddTo(run);

        var parsed = run.Parse(ForeignFlags.Normalize([.. given.Split(' '), "a.alloy"], new HashSet<string>()));

        Assert.Empty(parsed.Errors);
        Assert.True(flags.TryRead(parsed, out var settings, out _));
        Assert.Equal("a.alloy", settings.Path);
        Assert.Contains(given.Split(' ')[0], idle.Given(parsed));
    }

    [Theory]
    [InlineData("", "data-weir/", "data-weir/")]
    [InlineData("--storage.path=/a --storage.alloy-path=/b", "/a", "/b")]
    [InlineData("--dialect=alloy", "data-alloy/weir", "data-alloy/")]
    [InlineData("--dialect=alloy --storage.path=/a", "/a/weir", "/a")]
    [InlineData("--dialect=promtail", "", "")]
    [InlineData("--dialect=promtail --storage.path=/a", "/a", "/a")]
    public void The_storage_is_where_the_program_before_could_write(string flags, string storage, string alloy)
    {
        var (read, run) = (new RunFlags(), new Command("run"));
        read.AddTo(run);

        _ = read.TryRead(run.Parse($"a.alloy {flags}"), out var settings, out _);

        Assert.Equal((storage, alloy), (settings!.StoragePath, settings.AlloyPath));
    }

    private Task<int> RunAsync(params string[] arguments) => InvokeAsync(
        [
            RunCommand.Create(), ValidateCommand.Create(new HostInspection()),
            FormatCommand.Create(TextReader.Null), StatusCommand.Create(), NodesCommand.Create(),
            LanesCommand.Create(terminal: null), DeadLettersCommand.Create(), LogsCommand.Create(),
            ServicesCommand.Create(),
        ],
        arguments);
}
