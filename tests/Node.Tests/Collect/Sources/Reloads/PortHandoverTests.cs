using System.Net;
using System.Net.Sockets;
using System.Text;
using Weir.Node.Tests.Application.Wiring;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Reloads;

/// <summary>A port outlives the component that listens on it.</summary>
[Trait("Kind", "Slow")]
public sealed class PortHandoverTests : IAsyncLifetime
{
    private readonly ConfiguredGraph _graph = new();
    private readonly int _port = LoopbackPort.Pick();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _graph.DisposeAsync().AsTask();

    [Theory]
    [InlineData(InputKind.SyslogUdp, InputKind.Gelf, InputKind.Gelf, InputKind.SyslogUdp, InputKind.SyslogUdp)]
    [InlineData(
        InputKind.SyslogTcp, InputKind.Api, InputKind.Heroku, InputKind.Firehose, InputKind.Faro, InputKind.OtlpHttp,
        InputKind.OtlpGrpc, InputKind.RemoteWrite, InputKind.SyslogTcp)]
    public async Task One_socket_passes_through_every_kind_of_source(params InputKind[] kinds)
    {
        var sockets = new HashSet<string>();
        foreach (var (turn, kind) in kinds.Index())
        {
            using var input = new Input(kind, _port);
            await ListenAsync($"s{turn}", input);
            await input.SendAsync($"turn_{turn}");
            if (kind != InputKind.RemoteWrite) await ExpectLineAsync($"turn_{turn}");
            sockets.Add(await input.GetSocketAsync());
        }

        Assert.Single(sockets);
        Assert.Empty(FindListenerFaults());
    }

    [Theory]
    [InlineData(InputKind.SyslogUdp)]
    [InlineData(InputKind.SyslogTcp)]
    [InlineData(InputKind.Api)]
    public async Task The_successor_does_not_wait_for_a_listener_that_cannot_drain(InputKind kind)
    {
        // On this clock, no retry and no deadline of a stop comes to the rescue.
        await using var graph = new ConfiguredGraph(new ManualTime());
        using var old = new Input(kind, _port);
        using var widened = new Input(kind, _port) { Host = "0.0.0.0" };
        await graph.LoadAsync(Input.Render("old", [old], "OUT"));
        await old.GetSocketAsync();
        graph.Receiver.Close();
        var sending = old.SendAsync("held");
        await graph.Receiver.HeldAsync();

        var reload = graph.LoadAsync(Input.Render("new", [widened], "OUT"));
        await graph.UntilAsync("the new source", () => graph.Ids.Contains($"{old.Component}.new"));
        await graph.HealthAsync($"{old.Component}.new", $"{_port}");

        Assert.Equal(HealthState.Healthy, graph[$"{old.Component}.new"].Health.State);
        graph.Receiver.Open();
        await sending;
        old.Dispose();
        await reload;
        Assert.Equal(["held"], await graph.Receiver.LinesAsync(1));
    }

    [Theory]
    [InlineData(InputKind.Gelf)]
    [InlineData(InputKind.OtlpHttp)]
    public async Task A_rejected_reload_leaves_the_listener_and_a_removal_closes_it(InputKind kind)
    {
        using var input = new Input(kind, _port);
        await ListenAsync("old", input);
        var socket = await input.GetSocketAsync();

        Assert.NotEmpty(await _graph.TryLoadAsync(
            Input.Render("new", [input], "OUT") + "local.file \"absent\" { filename = \"FOLDER/absent\" }"));

        await input.SendAsync("still");
        await ExpectLineAsync("still");
        Assert.Equal(socket, await input.GetSocketAsync());
        await _graph.LoadAsync("");
        await _graph.UntilAsync("the port to close", () => input.FindSocket() is null);
    }

    [Fact]
    public async Task A_second_source_does_not_take_the_port_of_one_that_stays_but_inherits_it()
    {
        using var input = new Input(InputKind.Gelf, _port);
        await ListenAsync("first", input);
        var socket = await input.GetSocketAsync();

        await _graph.LoadAsync(Input.Render("first", [input], "OUT") + Input.Render("second", [input], "OUT"));
        await _graph.UntilAsync("the conflict", () => _graph["loki.source.gelf.second"].Health.Faults
            .Any(fault => fault.Code == "listener.address_in_use"));
        await _graph.LoadAsync(Input.Render("second", [input], "OUT"));
        await input.SendAsync("waiting");

        await ExpectLineAsync("waiting");
        Assert.Equal(socket, await input.GetSocketAsync());
    }

    [Fact]
    public async Task Two_sources_swap_the_addresses_that_they_read_from_a_file()
    {
        using var first = new Input(InputKind.Gelf, _port);
        using var second = new Input(InputKind.Gelf, LoopbackPort.Pick());
        await using var graph = new ConfiguredGraph();
        graph.Write("ports", $"127.0.0.1:{first.Port} 127.0.0.1:{second.Port}");
        await graph.LoadAsync("local.file \"ports\" { filename = \"FOLDER/ports\" }\n" + Render(0) + Render(1));
        await first.GetSocketAsync();
        await second.GetSocketAsync();

        graph.Write("ports", $"127.0.0.1:{second.Port} 127.0.0.1:{first.Port}");

        await graph.HealthAsync("loki.source.gelf.s0", $"{second.Port}");
        await graph.HealthAsync("loki.source.gelf.s1", $"{first.Port}");
        Assert.DoesNotContain(graph.Log.Lines, line => line.Contains("listener.", StringComparison.Ordinal));

        static string Render(int index) => $"loki.source.gelf \"s{index}\" {{\nforward_to = [OUT]\n"
            + $"listen_address = string.split(local.file.ports.content, \" \")[{index}]\n}}\n";
    }

    [Theory]
    [InlineData("loki.source.api \"new\" {\nforward_to = [OUT]\nhttp {\nlisten_address = \"127.0.0.1\"\n"
        + "listen_port = PORT\nauth { bearer_token_file = \"FOLDER/absent\" }\n}\n}")]
    [InlineData("otelcol.receiver.otlp \"new\" {\ngrpc { endpoint = \"127.0.0.1:TAKEN\" }\n"
        + "http { endpoint = \"127.0.0.1:PORT\" }\noutput { }\n}")]
    public async Task The_port_closes_if_the_successor_cannot_start(string successor)
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        using var input = new Input(InputKind.SyslogTcp, _port);
        await ListenAsync("old", input);

        await _graph.LoadAsync(
            successor.Replace("PORT", $"{_port}").Replace("TAKEN", $"{((IPEndPoint)taken.LocalEndpoint).Port}"));

        await _graph.UntilAsync("the port to close", () => input.FindSocket() is null);
        await _graph.UntilAsync("the fault", () => FindListenerFaults().Any());
    }

    [Fact]
    public async Task A_moved_syslog_listener_asks_its_senders_to_reconnect_and_reads_their_last_lines()
    {
        await using var graph = new ConfiguredGraph(new ManualTime());
        using var input = new Input(InputKind.SyslogTcp, _port);
        await graph.LoadAsync(Input.Render("old", [input], "OUT"));
        await input.GetSocketAsync();
        using var sender = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await sender.ConnectAsync(IPAddress.Loopback, _port);
        await sender.SendAsync("<14>1 - h a - - - first\n<14>1 - h a - - - sec"u8.ToArray());
        await graph.Receiver.LinesAsync(1);

        var reload = graph.LoadAsync(Input.Render("new", [input], "OUT"));
        Assert.Equal(0, await sender.ReceiveAsync(new byte[1]).WaitAsync(Signals.Patience));
        await sender.SendAsync("ond\n"u8.ToArray());
        sender.Close();
        await reload;

        Assert.Equal(["first", "second"], await graph.Receiver.LinesAsync(2));
    }

    [Fact]
    public async Task New_GELF_arguments_apply_to_a_message_whose_first_chunk_came_before()
    {
        await using var graph = new ConfiguredGraph(new ManualTime());
        using var input = new Input(InputKind.Gelf, _port);
        await graph.LoadAsync(Input.Render("s", [input], "OUT"));
        await input.GetSocketAsync();
        using var sender = new UdpClient("127.0.0.1", _port);
        await sender.SendAsync(CreateChunk(0, """{"version":"1.1","host":"h","""));
        await input.SendAsync("whole");
        await graph.Receiver.LinesAsync(1);

        await graph.LoadAsync(Input.Render("s", [input], "OUT", variant: 1));
        await sender.SendAsync(CreateChunk(1, "\"timestamp\":5,\"short_message\":\"chunked\"}"));

        await graph.Receiver.LinesAsync(2);
        Assert.Equal(5_000_000_000, graph.Receiver.Entries[1].Timestamp);

        static byte[] CreateChunk(byte index, string text) =>
            [0x1E, 0x0F, .. new byte[8], index, 2, .. Encoding.UTF8.GetBytes(text)];
    }

    private async Task ListenAsync(string name, Input input)
    {
        await _graph.LoadAsync(Input.Render(name, [input], "OUT"));
        await _graph.HealthAsync($"{input.Component}.{name}", $"{_port}");
    }

    private Task ExpectLineAsync(string part) => _graph.Receiver.UntilAsync(
        $"a line with {part}", entries => entries.Any(entry => entry.Line.Contains(part, StringComparison.Ordinal)));

    private IEnumerable<string> FindListenerFaults() =>
        _graph.Log.Lines.Where(line => line.Contains("listener.", StringComparison.Ordinal));
}
