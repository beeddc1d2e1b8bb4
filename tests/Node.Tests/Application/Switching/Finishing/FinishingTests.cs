using Weir.Node.Application.Switching.Finishing;
using Weir.Node.Application.Switching.Takeover;
using Weir.Node.OperatingSystem.LocalService;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Tests.Application.Switching.Finishing;

/// <summary><c>deploy/package/tests/finish.py</c> runs the whole move.</summary>
public sealed class FinishingTests
{
    [Fact]
    public void Access_is_granted_without_starting_the_service()
    {
        const string Restart = " && sudo systemctl restart weir";
        var faults = FaultCatalogue.All.Select(kind => kind.Create()).Where(fault => fault.Remedy.Contains(Restart));

        Assert.NotEmpty(faults);
        Assert.All(faults, fault => Assert.EndsWith(
            fault.Remedy[fault.Remedy.IndexOf('`')..].Replace(Restart, ""),
            MissingAccess.Describe(new ReportedFault("a", fault.Code, "", fault.Cause, fault.Remedy))));
    }

    [Theory]
    [InlineData("{password_file: /old/key}", "{password_file: /new/key}")]
    [InlineData("${KEY:-/old/key}", "${KEY:-/new/key}")]
    [InlineData("filename = \"/old/\" + name", "filename = \"/new/\" + name")]
    [InlineData("token_file: token\njob: token", "token_file: /new/token\njob: token")]
    [InlineData("/old/key.log /old/*.log /var/old/key", "/old/key.log /old/*.log /var/old/key")]
    public void Only_whole_paths_are_replaced(string text, string expected)
    {
        var paths = new PathMap();
        paths.Add("/old", "/new");
        paths.Add("/old/key", "/new/key");
        paths.Add("token", "/new/token");

        Assert.Equal(expected, paths.Apply(text));
    }

    [Theory]
    [InlineData("promtail -config.file /old/c -positions.file=/tmp/p -client.url=http://u:secret@loki")]
    [InlineData("alloy run --storage.path data /old/c --client.url http://u:secret@loki")]
    [InlineData("run /old/c --storage.path=/data --client.url=http://u:secret@loki")]
    public void The_service_keeps_flags_and_variables_and_gets_the_new_paths(string line)
    {
        var environment = new Dictionary<string, string>
        {
            ["PASSWORD"] = "secret", ["USER"] = "old", ["HOME"] = "/old", ["NOTIFY_SOCKET"] = "/run/notify",
        };
        var old = new RunningCommand(["weir", .. line.Split(' ')], environment, "/");
        Assert.True(old.TryParse(out var before, out _));
        var definition = new ServiceDefinition(
            old, before, "/new/c", ServiceDefinition.SelectVariables(old, ["user: ${USER}"]));

        var dropIn = definition.ComposeDropIn("old");
        var variables = UnitText.ReadEnvironment(definition.ComposeEnvironment(new PathMap())).ToDictionary();
        var words = UnitText.Expand(UnitText.SplitWords(dropIn.Split("ExecStart=")[^1]), variables);

        Assert.True(new RunningCommand([.. words], variables, "/").TryParse(out var after, out var problem), problem);
        Assert.Equal(("/new/c", "/var/lib/weir", before.Dialect), (after.Path, after.StoragePath, after.Dialect));
        Assert.Equal("client.url", after.Format.Flags.First);
        Assert.Equal(["PASSWORD", "TAKEOVER_OPTIONS", "USER"], variables.Keys);
        Assert.DoesNotContain("secret", dropIn, StringComparison.Ordinal);
    }

    [Fact]
    public void Logs_and_labels_are_no_files_to_copy()
    {
        var node = new NodeSnapshot("""
            [{"id": "a", "health": {"faults": []}, "status": null, "arguments": {
              "targets": [{"__path__": "/a/*.log", "__path_exclude__": "/a/debug.log", "filename": "/a/label"}],
              "tls": {"key_file": "/a/key", "ca_file": ""}, "files": ["/a/*.json"]}}]
            """);

        Assert.Equal([new("/a/key"), new("/a/*.json", IsUpdated: true)], node.Named);
        Assert.Equal(["/a/*.log", "/a/debug.log"], node.Logs);
    }

    [Theory]
    [InlineData("file.denied", "file.denied", 0)]
    [InlineData("file.denied", "listener.port_denied", 1)]
    [InlineData("file.denied", "source.lagging", 0)]
    public void Only_a_new_lack_of_access_undoes_the_move(string before, string after, int expected)
    {
        Assert.Equal(expected, Create(after).ListNewFaults(Create(before)).Count);

        static NodeSnapshot Create(string code) => new($$"""
            [{"id": "a", "health": {"faults": [{"code": "{{code}}"}]}, "arguments": null, "status": null}]
            """);
    }
}
