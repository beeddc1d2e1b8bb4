using Weir.EndToEnd.Tests.Support;

namespace Weir.EndToEnd.Tests.Commands;

/// <summary>Configurations and dashboards that worked with the first release.</summary>
public sealed class FirstReleaseTests : SinkTrial
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Two_endpoints_with_one_url_and_no_name_get_every_line()
    {
        await using var weir = Start(Reading("[loki.write.w.receiver]", $$"""
            endpoint {
                url          = "{{Sink.PushUrl}}"
                bearer_token = "another one"
            }
            """));

        await Sink.WaitAsync(arrivals => arrivals.Count() == 2, Patience, "the line twice");
    }

    [Fact]
    public async Task A_destination_without_an_endpoint_does_not_stop_one_that_works()
    {
        await using var weir = Start(Reading("[loki.write.empty.receiver, loki.write.w.receiver]"));

        await Sink.WaitAsync(arrivals => arrivals.Any(), Patience, "the line");

        Assert.Equal(1, await weir.MetricAsync("loki_write_dropped_entries_total"));
        var ledger = await WeirCommand.RunAsync("ledger", "--addr", (await weir.AddressAsync()).Authority);
        Assert.Equal(0, ledger.ExitCode);
        Assert.Contains("no_endpoint: 1", ledger.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Metrics_have_their_types_labels_and_zeros()
    {
        await using var weir = Start(Reading("[loki.write.w.receiver]"));
        await weir.SaidAsync("delivered the first lines");

        var metrics = await weir.MetricsAsync();

        string[] expected =
        [
            "# TYPE loki_relabel_entries_processed counter", "# TYPE loki_relabel_entries_written counter",
            "# TYPE loki_relabel_cache_hits counter", "# TYPE loki_relabel_cache_misses counter",
            "# TYPE loki_source_api_entries_written counter", "# TYPE loki_source_file_file_bytes_total gauge",
            "# TYPE loki_source_file_files_active_total gauge", "# TYPE loki_source_file_read_bytes_total gauge",
            "weir_shard_taken_total 0", "weir_shard_lost_total 0", "weir_shard_damaged_messages_total 0",
            "weir_shard_lanes_parked_total 0", "weir_shard_parked_fragments_total 0",
            "weir_spool_full_total{limit=\"budget\"} 0",
            "loki_write_request_duration_seconds_count{.*tenant=\"acme\"} 1",
            "loki_write_request_size_bytes_count{.*tenant=\"acme\"} 1",
            "loki_write_entry_propagation_latency_seconds_count{.*tenant=\"acme\"} 1",
        ];
        Assert.All(expected, line => Assert.Matches($"(?m)^{line}$", metrics));
    }

    private string Reading(string receivers, string more = "") => Configure($$"""
        loki.source.file "f" {
            targets    = [{ __path__ = "{{Configure("a line\n", "app.log")}}" }]
            forward_to = [loki.relabel.r.receiver]
        }

        loki.source.api "a" {
            http {
                listen_address = "127.0.0.1"
                listen_port    = 0
            }
            forward_to = [loki.relabel.r.receiver]
        }

        loki.relabel "r" {
            forward_to = {{receivers}}
        }

        loki.write "empty" { }

        loki.write "w" {
            endpoint {
                url       = "{{Sink.PushUrl}}"
                tenant_id = "{{(more.Length == 0 ? "acme" : "")}}"
            }
            {{more}}
        }
        """);
}
