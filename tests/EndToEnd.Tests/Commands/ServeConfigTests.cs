using Weir.EndToEnd.Tests.Support;

namespace Weir.EndToEnd.Tests.Commands;

/// <summary><c>weir serve-config</c> and nodes whose own file has <c>remotecfg</c> alone.</summary>
public sealed class ServeConfigTests : SinkTrial
{
    private readonly string _address = $"127.0.0.1:{Weir.Support.LoopbackPort.Pick()}";

    private string LogFile => Path.Combine(Folder, "a.log");

    [Fact]
    public async Task A_fleet_takes_good_changes_keeps_bad_ones_out_and_outlives_its_server()
    {
        await File.WriteAllTextAsync(LogFile, "first\n");
        Serve("one");
        var server = StartServer();
        await server.SaidAsync("msg=listening");
        await server.SaidAsync("serving a configuration"); // nodes that come before it ask again in 10 s
        await using var a = StartNode("a");
        await ArrivedAsync("a", "one", "first");
        await using var b = StartNode("b");
        await ArrivedAsync("b", "one", "first");

        Serve("one", "oops {");
        await server.SaidAsync("the file is not served");
        Serve("two");
        await UpdatedAsync("2 of 2   done", a, b);
        await File.AppendAllTextAsync(LogFile, "second\n");
        await ArrivedAsync("a", "two", "second");
        await ArrivedAsync("b", "two", "second");

        // Only a node can tell that its file is not there.
        Serve("three", "local.file \"gone\" { filename = \"/not/there\" }");
        await UpdatedAsync("stopped", a, b);
        var (code, rollout, _) = await WeirCommand.RunAsync("rollout", "--addr", _address);
        await server.KillAsync();
        await server.DisposeAsync();
        await b.KillAsync();
        await using var next = StartNode("b");
        await File.AppendAllTextAsync(LogFile, "third\n");
        await ArrivedAsync("a", "two", "third");
        await ArrivedAsync("b", "two", "third");

        Assert.Equal(1, code);
        Assert.Contains("rejected it: ", rollout, StringComparison.Ordinal);
        Assert.Contains("/not/there", rollout, StringComparison.Ordinal);
    }

    private WeirProcess StartServer() => WeirProcess.Run(
        "serve-config", Path.Combine(Folder, "served"), "--server.http.listen-addr", _address,
        "--storage.path", Path.Combine(Folder, "server"), "--rollout.settle-time", "0s");

    private WeirProcess StartNode(string name)
    {
        var file = Configure($$"""
            remotecfg {
              url            = "http://{{_address}}"
              id             = "{{name}}"
              poll_frequency = "10s"
            }
            """, $"{name}.alloy");
        return WeirProcess.Start(
            file, Path.Combine(Folder, name), new Dictionary<string, string> { ["NODE"] = name });
    }

    private void Serve(string version, string more = "")
    {
        Directory.CreateDirectory(Path.Combine(Folder, "served"));
        File.WriteAllText(Path.Combine(Folder, "served", "default.alloy"), $$"""
            loki.source.file "logs" {
              targets    = [{ __path__ = "{{LogFile}}", version = "{{version}}", node = sys.env("NODE") }]
              forward_to = [loki.write.sink.receiver]
            }

            loki.write "sink" {
              endpoint {
                url = "{{Sink.PushUrl}}"
              }
            }
            {{more}}
            """);
    }

    /// <summary>Has the nodes ask again until the server says so.</summary>
    private async Task UpdatedAsync(string state, params WeirProcess[] nodes)
    {
        using var client = new HttpClient();
        using var late = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (true)
        {
            var (_, rollout, _) = await WeirCommand.RunAsync("rollout", "--addr", _address);
            if (rollout.Contains(state, StringComparison.Ordinal)) return;
            Assert.False(late.IsCancellationRequested, $"the rollout is not \"{state}\" but:\n{rollout}");
            foreach (var node in nodes)
                using (await client.PostAsync(new Uri(await node.AddressAsync(), "-/reload"), null)) { }
        }
    }

    private Task ArrivedAsync(string node, string version, string line) => Sink.WaitAsync(
        arrivals => arrivals.Any(one => one.Line == line
            && one.Stream.Contains($"node=\"{node}\"", StringComparison.Ordinal)
            && one.Stream.Contains($"version=\"{version}\"", StringComparison.Ordinal)),
        TimeSpan.FromSeconds(30), $"\"{line}\" of node {node} and version {version}");
}
