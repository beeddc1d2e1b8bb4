using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Weir.Node.Collect.Sources.Gelf;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Relabeling;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Gelf;

/// <summary>The source with a real socket.</summary>
public sealed class GelfSourceTests : IAsyncLifetime
{
    private const string Message =
        """{"version":"1.1","host":"web","short_message":"paid","timestamp":1700000000.25,"level":3,"_order":7}""";

    private readonly CollectingReceiver _receiver = new();
    private readonly RecordingHost _host = new("loki.source.gelf.t");
    private readonly CancellationTokenSource _stop = new();
    private readonly UdpClient _sender = new();
    private Task _running = Task.CompletedTask;

    public async Task InitializeAsync()
    {
        var source = new GelfSource(_host);
        await source.ApplyAsync((object)new GelfSourceOptions
        {
            ForwardTo = [_receiver], Address = "127.0.0.1:0", UseIncomingTimestamp = true,
            RelabelRules = new RelabelRules(
            [
                new RuleOptions { SourceLabels = ["__gelf_message_host"], TargetLabel = "host" },
                new RuleOptions { SourceLabels = ["__gelf_message_level"], TargetLabel = "level" },
                new RuleOptions
                {
                    SourceLabels = ["__gelf_message_host"], Regex = "noisy", Action = RelabelAction.Drop,
                },
            ]),
        }, default);
        _running = source.RunAsync(_stop.Token);
        await _host.ReportedAsync(HealthState.Healthy, "listens on ");
        _sender.Connect(IPEndPoint.Parse(((GelfStatus)source.Status!).Address!));
    }

    public async Task DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
        _sender.Dispose();
    }

    [Theory]
    [InlineData("")]
    [InlineData("gzip")]
    [InlineData("zlib")]
    public async Task A_message_is_a_line_with_its_labels_however_it_is_packed(string packing)
    {
        await _sender.SendAsync(Pack(Message, packing));

        await _receiver.LinesAsync(1);
        Assert.Equal(
            [new(1_700_000_000_250_000_000, """{host="web", level="error"}""", Message)], _receiver.Entries);
    }

    [Fact]
    public async Task Invalid_unicode_is_replaced()
    {
        await _sender.SendAsync(Encoding.Latin1.GetBytes("""{"host":"tür","facility":"\ud83d"}"""));

        Assert.Equal(["{\"host\":\"t\ufffdr\",\"facility\":\"\\ufffd\"}"], await _receiver.LinesAsync(1));
    }

    [Fact]
    public async Task Chunks_are_put_together_in_any_order_also_those_of_two_messages()
    {
        var (one, two) = (Chunks(Pack(Message, "gzip"), id: 1), Chunks(Pack(Message, ""), id: 2));

        foreach (var chunk in one.Reverse().Zip(two).SelectMany(pair => new[] { pair.First, pair.Second, pair.Second }))
            await _sender.SendAsync(chunk);

        Assert.Equal([Message, Message], await _receiver.LinesAsync(2));
    }

    [Fact]
    public async Task What_is_no_message_is_counted_and_loses_nothing_else()
    {
        byte[][] damaged =
        [
            "no json"u8.ToArray(), "[1]"u8.ToArray(), "{"u8.ToArray(), [], [0x1f, 0x8b, 8, 1, 2], [0x78, 1],
            Pack(new string(' ', 2_000_000), "gzip"), // longer than a message may be
            Pack(Message, "gzip")[..^1], Pack(Message, "zlib")[..^1],
        ];
        foreach (var datagram in damaged) await _sender.SendAsync(datagram);
        await _sender.SendAsync(new byte[] { 0x1e, 0x0f, 1, 2 }); // a chunk without a head
        await _sender.SendAsync(Pack("""{"host":"noisy"}""", ""));
        await _sender.SendAsync(Pack("""{"host":5,"level":"x","timestamp":"never"}""", ""));

        Assert.Equal(["""{"host":5,"level":"x","timestamp":"never"}"""], await _receiver.LinesAsync(1));
        Assert.Equal(damaged.Length, _host.Metrics.Sum("gelf_target_parsing_errors_total"));
        Assert.Equal(1, _host.Metrics.Sum("gelf_target_entries_total"));
    }

    [Fact]
    public void A_message_that_stays_incomplete_is_let_go_and_counted()
    {
        var time = new ManualTime();
        var chunks = new GelfChunks(time);
        var parts = Chunks(Pack(Message, ""), id: 1);

        Assert.Null(chunks.Add(parts[0]));
        Assert.Equal(0, chunks.TakeLost());
        time.Advance(TimeSpan.FromSeconds(6));
        Assert.Equal(1, chunks.TakeLost());

        // Beginnings of many messages: the memory for them is bounded.
        for (var id = 0; id < 60_000; id++) Assert.Null(chunks.Add(Chunks(new byte[256], (byte)id, id >> 8)[0]));
        Assert.True(chunks.TakeLost() > 1000);
    }

    private static byte[][] Chunks(byte[] message, int id, int more = 0)
    {
        var parts = message.Chunk(message.Length / 3 + 1).ToArray();
        return
        [
            .. parts.Select((part, number) => (byte[])
                [0x1e, 0x0f, (byte)id, (byte)more, 0, 0, 0, 0, 0, 0, (byte)number, (byte)parts.Length, .. part]),
        ];
    }

    private static byte[] Pack(string text, string packing)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        if (packing.Length == 0) return bytes;
        using var packed = new MemoryStream();
        using (Stream stream = packing == "gzip"
            ? new GZipStream(packed, CompressionMode.Compress) : new ZLibStream(packed, CompressionMode.Compress))
            stream.Write(bytes);
        return packed.ToArray();
    }
}
