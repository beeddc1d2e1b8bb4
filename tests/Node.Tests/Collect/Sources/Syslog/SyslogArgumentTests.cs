using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Weir.Node.Collect.Sources.Syslog;
using Weir.Node.Tests.Application.Wiring;

namespace Weir.Node.Tests.Collect.Sources.Syslog;

/// <summary>The arguments of <c>loki.source.syslog</c>, from their text to the lines.</summary>
public sealed class SyslogArgumentTests : IAsyncLifetime
{
    private const string Message = "<13>1 1970-01-01T00:00:05Z web app - - [id a=\"b\"] text";
    private const string Old = "syslog_format = \"rfc3164\"\n";

    private readonly ConfiguredGraph _graph = new(new ShortTime());

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _graph.DisposeAsync();

    [Theory]
    [InlineData("labels = {job = \"j\"}", Message, "hostname", "text {copy=web, job=j}")]
    [InlineData("label_structured_data = true", Message, "sd_id_a", "text {copy=b}")]
    [InlineData("use_rfc5424_message = true", Message, "hostname", Message + " {copy=web}")]
    [InlineData("rfc5424_allow_empty_msg = true", "<13>1 - web - - - -", "hostname", " {copy=web}")]
    [InlineData("rfc5424_allow_empty_msg = true", "<13>1 - web - - - [i a=\"b\"]", "hostname", " {copy=web}")]
    [InlineData("", "<13>1 - web - - - [i a=\"b\"]", "hostname", "[i a=\"b\"] {copy=web}")]
    [InlineData("", "<13>1 - web - - - [a:\"b\"; c:\"d\"]", "hostname", "[a:\"b\"; c:\"d\"] {copy=web}")]
    [InlineData("max_message_length = 24", "<13>1 - web - - - - longer", "hostname",
        "<13>1 - web - - - - long {copy=web}")]
    [InlineData(Old, "<13>Jan  2 03:04:05 web app: text", "hostname", "text {copy=web}")]
    [InlineData(Old + "rfc3164_cisco_components { message_counter = true }", "<13>7: Jan  2 03:04:05: text",
        "msg_counter", "text {copy=7}")]
    [InlineData(Old + "rfc3164_cisco_components { sequence_number = true }", "<13>008: Jan  2 03:04:05: text",
        "sequence", "text {copy=8}")]
    [InlineData(Old + "rfc3164_cisco_components { hostname = true }", "<13>r1: Jan  2 03:04:05: text", "hostname",
        "text {copy=r1}")]
    [InlineData(Old + "rfc3164_cisco_components { second_fractions = true }", "<13>Jan  2 03:04:05.5 web app: text",
        "hostname", "text {copy=web}")]
    [InlineData(Old + "rfc3164_cisco_components { enable_all = true }", "<13>7: 8: r1: Jan  2 03:04:05.5: text",
        "sequence", "text {copy=8}")]
    [InlineData("syslog_format = \"raw\"\n labels = {job = \"j\"}\n"
        + " raw_format_options { use_null_terminator_delimiter = true }", "a\nb\0", "hostname", "a\nb {job=j}")]
    public async Task A_message_becomes_the_line_that_the_listener_describes(
        string listener, string message, string field, string expected)
    {
        using var client = await ConnectAsync(await ListenAsync(listener, $"__syslog_message_{field}"));

        await client.GetStream().WriteAsync(Encoding.UTF8.GetBytes(message + "\n"));

        Assert.Equal(expected, (await _graph.EntriesAsync())[0]);
    }

    [Fact]
    public async Task A_silent_connection_is_closed()
    {
        using var client = await ConnectAsync(await ListenAsync("idle_timeout = \"20ms\""));

        await _graph.MetricsAsync("weir_source_syslog_closed_connections_total=1", "weir_source_syslog_connections=0");
    }

    [Fact]
    public async Task Open_connections_are_counted()
    {
        using var client = await ConnectAsync(await ListenAsync(""));

        await _graph.MetricsAsync("weir_source_syslog_connections=1");
    }

    [Fact]
    public async Task Datagrams_keep_their_time_and_a_small_cache_forgets_their_senders()
    {
        var asked = new ConcurrentQueue<string>();
        _graph.Makers["loki.source.syslog"] = host => new SyslogSource(host, new SyslogPeers((address, _) =>
        {
            asked.Enqueue($"{address}");
            return Task.FromResult("name");
        }));
        var address = await ListenAsync(
            "protocol = \"udp\"\n udp_host_cache_size = 1\n use_incoming_timestamp = true",
            "__syslog_connection_hostname");
        string[] senders = ["127.0.0.1", "127.0.0.2", "127.0.0.1"];

        foreach (var (index, sender) in senders.Index())
        {
            using var client = new UdpClient(new IPEndPoint(IPAddress.Parse(sender), 0));
            await client.SendAsync(Encoding.UTF8.GetBytes(Message), address);
            await _graph.EntriesAsync(index + 1);
        }

        Assert.Equal(senders, asked);
        Assert.Equal(5_000_000_000, _graph.Receiver.Entries[0].Timestamp);
    }

    [Theory]
    [InlineData("rfc3164_cisco_components { enable_all = true }", "set syslog_format = \"rfc3164\"")]
    [InlineData("raw_format_options { use_null_terminator_delimiter = true }", "set syslog_format = \"raw\"")]
    public void A_block_of_another_format_is_named_at_load(string listener, string hint) =>
        Assert.Contains(hint, Assert.Single(_graph.Read(Source(listener, "a")).Warnings), StringComparison.Ordinal);

    private static string Source(string listener, string copied) => $$"""
        loki.source.syslog "s" {
          forward_to    = [OUT]
          relabel_rules = RULES({{copied}})
          listener {
            address = "127.0.0.1:0"
            {{listener}}
          }
        }
        """;

    private static async Task<TcpClient> ConnectAsync(IPEndPoint address)
    {
        var client = new TcpClient();
        await client.ConnectAsync(address);
        return client;
    }

    private async Task<IPEndPoint> ListenAsync(string listener, string copied = "none")
    {
        await _graph.LoadAsync(Source(listener, copied));
        await _graph.HealthAsync("loki.source.syslog.s", "listens on 127.0.0.1");
        return IPEndPoint.Parse(((SyslogStatus)_graph["loki.source.syslog.s"].Status!).Listeners[0].Bound!);
    }
}
