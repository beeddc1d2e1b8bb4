using System.Net;
using System.Net.Sockets;
using System.Text;
using Weir.EndToEnd.Tests.Support;

namespace Weir.EndToEnd.Tests.Chaos;

/// <summary>Nodes with the heap limit that the runtime derives from a container limit of 128 MiB.</summary>
public sealed class MemoryLimitTests : SinkTrial
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task A_backlog_in_2000_files_is_delivered_completely()
    {
        const int Files = 2000, Lines = 400;
        for (var file = 0; file < Files; file++)
        {
            await File.WriteAllLinesAsync($"{Folder}/{file}.log",
                Enumerable.Range(file * Lines, Lines).Select(line => $"{line} ".PadRight(199, '.')));
        }

        Sink.Census = new LineCensus(Files * Lines);

        await using var weir = StartLimited(ConfigureFiles("", Sink));

        await AssertDeliveredAsync(weir, Files * Lines);
        Assert.Equal(Files * Lines, await weir.MetricAsync("loki_source_file_read_lines_total"));
    }

    [Fact]
    public async Task A_push_of_two_million_short_lines_is_delivered_completely()
    {
        const int Lines = 2_000_000;
        Sink.Census = new LineCensus(Lines);
        await using var weir = StartListener("api", "http {\nlisten_address = \"127.0.0.1\"\nlisten_port = 0\n}");
        using var client = new HttpClient { BaseAddress = await weir.ListenerAsync("loki.source.api.t") };
        using var body = new StringContent(string.Join('\n', Enumerable.Range(0, Lines)));

        using var answer = await client.PostAsync("/loki/api/v1/raw", body);

        // A slow machine answers before the lines are durable, and delivers them all the same.
        Assert.True(answer.StatusCode is HttpStatusCode.NoContent or HttpStatusCode.ServiceUnavailable, $"{answer}");
        await AssertDeliveredAsync(weir, Lines);
    }

    [Fact]
    public async Task A_thousand_syslog_connections_are_served()
    {
        const int Connections = 1000;
        Sink.Census = new LineCensus(Connections);
        await using var weir = StartListener("syslog", "listener {\naddress = \"127.0.0.1:0\"\n}");
        var port = (await weir.ListenerAsync("loki.source.syslog.t")).Port;
        var clients = Enumerable.Range(0, Connections).Select(_ => new TcpClient()).ToList();
        try
        {
            foreach (var (number, client) in clients.Index())
            {
                await client.ConnectAsync(IPAddress.Loopback, port);
                await client.GetStream().WriteAsync(Encoding.UTF8.GetBytes($"<14>1 - web shop - - - {number}\n"));
            }

            await AssertDeliveredAsync(weir, Connections);
        }
        finally
        {
            clients.ForEach(client => client.Dispose());
        }
    }

    private WeirProcess StartLimited(string configuration) =>
        WeirProcess.Start(configuration, Data, [KeyValuePair.Create("DOTNET_GCHeapHardLimit", $"{96 << 20:x}")]);

    private WeirProcess StartListener(string kind, string block) => StartLimited(Configure($$"""
        loki.source.{{kind}} "t" {
          forward_to = [loki.write.sink.receiver]
          {{block}}
        }

        loki.write "sink" {
          external_labels = {host = "web"}
          endpoint {
            url = "{{Sink.PushUrl}}"
          }
        }
        """));

    private async Task AssertDeliveredAsync(WeirProcess weir, int lines)
    {
        await Sink.WaitAsync(
            () => Sink.Census!.Different == lines, Patience, () => $"{lines} lines; the node logged: {weir.Log}");
        Assert.Equal(0, Sink.Census!.Again);
        Assert.DoesNotContain("OutOfMemory", weir.Log);
    }
}
