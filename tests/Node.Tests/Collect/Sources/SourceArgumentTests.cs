using System.Net;
using System.Net.Sockets;
using Weir.Node.Collect.Sources.Gelf;
using Weir.Node.Collect.Sources.Journal;
using Weir.Node.Collect.Sources.Stdin;
using Weir.Node.Tests.Application.Wiring;
using Weir.Node.Tests.Collect.Sources.Journal;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources;

/// <summary>The arguments of the sources for GELF, the journal and standard input, from their text to the lines.
/// </summary>
public sealed class SourceArgumentTests : IAsyncLifetime
{
    private readonly ConfiguredGraph _graph = new();
    private readonly FakeFiles _journal = new();

    public Task InitializeAsync()
    {
        _graph.Makers["loki.source.journal"] =
            host => new JournalSource(host, new MemoryPositions(), _ => _journal.Open());
        return Task.CompletedTask;
    }

    public async Task DisposeAsync() => await _graph.DisposeAsync();

    [Fact]
    public async Task GELF_gets_labels_and_keeps_its_time()
    {
        const string Id = "loki.source.gelf.s";
        await _graph.LoadAsync("""
            loki.source.gelf "s" {
              forward_to             = [OUT]
              listen_address         = "127.0.0.1:0"
              relabel_rules          = RULES(__gelf_message_host)
              use_incoming_timestamp = true
            }
            """);
        await _graph.UntilAsync("the listener", () => _graph[Id].Status is GelfStatus { Address: not null });
        var address = IPEndPoint.Parse(((GelfStatus)_graph[Id].Status!).Address!);
        Assert.Equal(IPAddress.Loopback, address.Address);
        using var client = new UdpClient();

        await client.SendAsync("no GELF"u8.ToArray(), address);
        await client.SendAsync("""{"host":"web","timestamp":5}"""u8.ToArray(), address);

        Assert.Contains("copy=web", Assert.Single(await _graph.EntriesAsync()), StringComparison.Ordinal);
        Assert.Equal(5_000_000_000, _graph.Receiver.Entries[0].Timestamp);
        await _graph.MetricsAsync("weir_source_gelf_dropped_messages_total=1");
    }

    [Fact]
    public async Task Standard_input_gets_its_labels()
    {
        _graph.Makers["loki.source.stdin"] = host => new StdinSource(
            host, new MemoryPositions(), () => new MemoryStream("line\n"u8.ToArray()), () => true, () => { });

        await _graph.LoadAsync("loki.source.stdin \"s\" {\n forward_to = [OUT]\n labels = {job = \"try\"}\n}");

        Assert.Equal(["line {job=try}"], await _graph.EntriesAsync());
    }

    [Fact]
    public async Task The_journal_goes_on_where_Promtail_was_and_gives_JSON()
    {
        _journal.Add(1, "MESSAGE=old");
        _journal.Add(2, "MESSAGE=new");
        _graph.Write("positions.yaml", $"positions:\n  journal-job: {_journal.Entries[0].Cursor}\n");

        await _graph.LoadAsync("""
            loki.source.journal "s" {
              forward_to     = [OUT]
              max_age        = "876000h"
              format_as_json = true
              labels         = {job = "j"}
              legacy_position {
                file = "FOLDER/positions.yaml"
                name = "job"
              }
            }
            """);

        Assert.Equal(["""{"MESSAGE":"new"} {job=j}"""], await _graph.EntriesAsync());
    }

    [Fact]
    public async Task The_journal_counts_what_it_drops_mends_and_cuts()
    {
        _journal.Add(1, "MESSAGE=unwanted", "PRIORITY=7");
        _journal.AddBytes(2, [.. "MESSAGE="u8, 0xff]);
        _journal.Add(3, "MESSAGE=" + new string('x', 1_100_000));

        await _graph.LoadAsync("""
            loki.source.journal "s" {
              forward_to    = [OUT]
              max_age       = "876000h"
              relabel_rules = loki.relabel.r.rules
            }
            loki.relabel "r" {
              forward_to = []
              rule {
                source_labels = ["__journal_priority"]
                regex         = "7"
                action        = "drop"
              }
            }
            """);

        await _graph.MetricsAsync(
            "weir_source_journal_dropped_lines_total=1", "weir_source_journal_invalid_bytes_total=1",
            "weir_source_journal_split_lines_total=1", "weir_source_journal_cut_fields_total=1");
    }
}
