using Weir.Node.Application.Settings;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Application.Hosting;

/// <summary>Prints and logs a node's start-up messages: its addresses, and the first successful delivery.</summary>
internal sealed class StartAnnouncements(
    NodeSettings settings, ProcessLog log, MetricRegistry metrics, TimeProvider time)
{
    private const string Part = "node";

    /// <summary>By this time, every listener in the configuration has bound its address or reported an error.</summary>
    private static readonly TimeSpan ListenersStartTime = TimeSpan.FromSeconds(10);

    /// <summary>The kinds of data that can be delivered, and the metrics that count each kind.</summary>
    private static readonly (string What, string[] Metrics)[] Delivered =
    [
        ("lines", ["loki_write_sent_entries_total"]),
        ("samples", ["prometheus_remote_storage_samples_total"]),
        ("records", ["otelcol_exporter_sent_log_records_total", "otelcol_exporter_sent_metric_points_total",
            "otelcol_exporter_sent_spans_total"]),
    ];

    public void SayWhereToLook(Uri address, AdminAccess access)
    {
        log.Write(LogSeverity.Info, Part, "listening", new LogField("address", address),
            new LogField("version", NodeVersion.Text));
        if (access.IsShut) log.Write(LogSeverity.Warn, Part, access.ShutAdvice);
        if (settings.Configuration is not null || settings.Managed.Managed == true) return;
        // Print a loopback address instead, because Kestrel rejects the header "Host: [::]".
        if (address.Host == "[::]") address = new UriBuilder(address) { Host = "127.0.0.1" }.Uri;
        var token = access.NeedsToken ? $" -H \"Authorization: Bearer ${AdminToken.Variable}\"" : "";
        Console.WriteLine($"""
            {BuiltInConfiguration.Describe(Environment.GetEnvironmentVariable, Path.Exists)}
              web UI      {address}
              metrics     {address}metrics
            """);
        if (!settings.ServesStore) return;
        var loki = new Uri(address, "/loki/api/v1/");
        Console.WriteLine($$"""
              query       curl -sG{{token}} {{loki}}query_range --data-urlencode 'query={component="weir"}'
              labels      {{loki}}labels
            """);
    }

    /// <summary>Logs the messages that are due some time after the start: the first delivery, and unused systemd
    /// sockets.</summary>
    public Task FollowAsync(NodeEvents events, CancellationToken stop) =>
        Task.WhenAll(SayFirstDeliveryAsync(events, stop), SayUnusedSocketsAsync(stop));

    /// <summary>Logs the first delivery, so that a new user sees that it works.</summary>
    private async Task SayFirstDeliveryAsync(NodeEvents events, CancellationToken stop)
    {
        await events.FirstDelivery.WaitAsync(stop);
        foreach (var (what, names) in Delivered)
        {
            var count = names.Sum(metrics.Sum);
            if (count == 0) continue;
            log.Write(LogSeverity.Info, Part, $"delivered the first {what}", new LogField(what, count));
            return;
        }
    }

    /// <summary>Warns about sockets from systemd that no listener uses, because their clients would wait
    /// forever.</summary>
    private async Task SayUnusedSocketsAsync(CancellationToken stop)
    {
        await Task.Delay(ListenersStartTime, time, stop);
        foreach (var unused in HandedSockets.OfProcess.Unused)
            log.Write(LogSeverity.Warn, Part, "systemd holds a socket on which nothing listens: remove it from the "
                + "socket unit, or add a listener to the configuration", new LogField("address", unused));
    }
}
