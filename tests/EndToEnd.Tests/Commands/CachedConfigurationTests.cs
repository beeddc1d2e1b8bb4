using System.Net;
using System.Text;
using Weir.EndToEnd.Tests.Support;
using Weir.Protocol.Collectors;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Commands;

/// <summary>A node that starts with a cached configuration, from <c>remotecfg</c> or from a URL.</summary>
public sealed class CachedConfigurationTests : SinkTrial
{
    private readonly string _url = $"http://127.0.0.1:{LoopbackPort.Pick()}/";
    private volatile string _version = "old";
    private int _failuresLeft;

    private string LogFile => Path.Combine(Folder, "a.log");

    [Theory]
    [InlineData("remotecfg")]
    [InlineData("url")]
    public async Task Sources_wait_for_a_server_that_responds_late_but_not_for_one_that_is_down(string mode)
    {
        using var server = new HttpListener { Prefixes = { _url } };
        server.Start();
        var serving = ServeAsync(server);
        await RunUntilArrivalAsync(mode, "first");

        _version = "new";
        Volatile.Write(ref _failuresLeft, 2);
        await RunUntilArrivalAsync(mode, "second");

        server.Close();
        await Task.WhenAny(serving); // it ends with an exception
        await RunUntilArrivalAsync(mode, "third");

        Assert.Equal(["first old", "second new", "third new"], Sink.Arrivals.Select(arrival =>
            $"{arrival.Line} {(arrival.Stream.Contains("\"old\"", StringComparison.Ordinal) ? "old" : "new")}"));
    }

    private async Task RunUntilArrivalAsync(string mode, string line)
    {
        await File.AppendAllTextAsync(LogFile, $"{line}\n");
        var path = mode == "url" ? $"{_url}config.alloy" : Configure($"remotecfg {{ url = \"{_url}\" }}\n", "a.alloy");
        await using var node = WeirProcess.Start(path, Path.Combine(Folder, "storage"));
        // Less than the 30 s for which sources would wait for a server that is not known to be down.
        await Sink.WaitAsync(arrivals => arrivals.Any(one => one.Line == line), TimeSpan.FromSeconds(29), line);
        Assert.Equal(0, await node.StopAsync());
    }

    /// <summary>Serves the file to a GET, and the collector protocol to a POST.</summary>
    private async Task ServeAsync(HttpListener server)
    {
        while (true)
        {
            var context = await server.GetContextAsync();
            var text = $$"""
                loki.source.file "logs" {
                  targets    = [{ __path__ = "{{LogFile}}", version = "{{_version}}" }]
                  forward_to = [loki.write.sink.receiver]
                }

                loki.write "sink" {
                  endpoint { url = "{{Sink.PushUrl}}" }
                }
                """;
            if (Interlocked.Decrement(ref _failuresLeft) >= 0) context.Response.StatusCode = 503;
            context.Response.ContentType = "application/proto";
            context.Response.Headers["X-Weir-Host-Names"] = "1";
            var body = context.Request.HttpMethod == "GET" ? Encoding.UTF8.GetBytes(text)
                : CollectorMessages.Write(new CollectorAnswer(text, _version, IsUnchanged: false));
            context.Response.Close(body, willBlock: true);
        }
    }
}
