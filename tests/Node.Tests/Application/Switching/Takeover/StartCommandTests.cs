using Weir.Node.Application.Switching.Takeover;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Tests.Application.Switching.Takeover;

/// <summary>Commands in the form that systemd 252 shows them. A bar separates the running process's arguments.
/// </summary>
public sealed class StartCommandTests
{
    [Theory]
    [InlineData("/bin/promtail -config.file /p.yml", "/bin/promtail|-config.file|/p.yml",
        "/weir promtail -config.file /p.yml")]
    [InlineData("/opt/promtail-linux-amd64 $ARGS", "/opt/promtail-linux-amd64|-a|-b", "/weir promtail $ARGS")]
    [InlineData("/bin/promtail -a=/my  logs/${SITE} -b=5%", "/bin/promtail|-a=/my  logs/eu|-b=5%",
        "/weir promtail \"-a=/my  logs/${SITE}\" -b=5%%")]
    [InlineData("/usr/lib/alloy/alloy-wrapper", "/usr/bin/alloy|run",
        "/weir alloy run $CUSTOM_ARGS --storage.path=/var/lib/alloy/data $CONFIG_FILE")]
    [InlineData("/bin/env A=b promtail -a", "promtail|-a", "/bin/env A=b /weir promtail -a")]
    [InlineData("/bin/sh -c exec promtail -a=\"$$(id)\"", "promtail|-a=1",
        "/bin/sh -c \"exec '/weir' promtail -a=\\\"$$(id)\\\"\"")]
    [InlineData("/bin/bash -o pipefail -ec . /etc/promtail ; /bin/promtail -a >promtail", "/bin/promtail|-a",
        "/bin/bash -o pipefail -ec \". /etc/promtail ; '/weir' promtail -a >promtail\"")]
    [InlineData("/bin/sh -c exec $BINARY -a", "promtail|-a", null)]
    [InlineData("/opt/start.sh", "promtail|-a", null)]
    [InlineData("/bin/podman start -a promtail", "/bin/podman|start|-a|promtail", null)]
    public void Only_the_program_changes(string command, string running, string? expected) =>
        Assert.Equal(expected, StartCommand.Translate(Show(command), Run(running), "/weir"));

    [Fact]
    public void Privileges_and_the_host_name_specifier_are_kept()
    {
        var shown = Show("/bin/promtail -l=host=web,app=web2", "ignore-failure privileged");

        Assert.Equal(
            "+/weir promtail -l=host=%H,app=web2", StartCommand.Translate(shown, Run("promtail"), "/weir", "web"));
    }

    [Fact]
    public void Arguments_with_spaces_stay_whole()
    {
        var random = new Random(1);
        for (var round = 0; round < 500; round++)
        {
            var arguments = Enumerable.Range(0, random.Next(1, 6))
                .Select(index => $"-{index} {new string(random.GetItems<char>("a ;='{}", random.Next(8)))}").ToList();

            var command = StartCommand.Translate(
                Show($"/promtail {string.Join(' ', arguments)}"), Run($"/promtail|{string.Join('|', arguments)}"), "w");

            Assert.Equal($"w promtail \"{string.Join("\" \"", arguments)}\"", command);
        }
    }

    [Theory]
    [InlineData("", null)]
    [InlineData(":81", "0.0.0.0:81")]
    [InlineData(null, "0.0.0.0:9080")]
    public void A_disabled_server_is_not_asked_for_metrics(string? configured, string? expected)
    {
        Assert.True(Run("promtail|-config.file=p.yml|-server.enable-runtime-reload").TryParse(out var settings, out _));
        var read = ReadConfiguration.Of([], []) with { ListenAddress = configured };

        Assert.Equal(expected, TakeoverCommand.FindListener(settings, read)?.ToString());
    }

    [Fact]
    public void Systemctl_does_not_inherit_the_environment_of_the_service()
    {
        const string Name = "ADOPTED_FROM_SERVICE";
        new RunningCommand(["promtail"], new Dictionary<string, string> { [Name] = "1" }, Folder: "").Adopt();

        var start = Systemctl.CreateStart("systemctl", []);

        Assert.Equal("1", Environment.GetEnvironmentVariable(Name));
        Assert.DoesNotContain(Name, start.Environment.Keys);
        Assert.Contains("PATH", start.Environment.Keys);
        Assert.True(Path.IsPathRooted(start.FileName));
    }

    private static string Show(string command, string flags = "") =>
        $"{{ path={command.Split(' ')[0]} ; argv[]={command} ; flags={flags} ; start_time=[n/a] ; stop_time=[n/a] ; "
        + "pid=0 ; code=(null) ; status=0/0 }";

    private static RunningCommand Run(string arguments) =>
        new(arguments.Split('|'), new Dictionary<string, string> { ["SITE"] = "eu" }, "/");
}
