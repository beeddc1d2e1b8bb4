using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using Weir.Node.Deliver.Destinations;
using Weir.Protocol.Otlp;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Destinations.Contract;

/// <summary>The Loki that WEIR_LOKI names, 3.6 or later, on loopback. It has the low limits of the contract's cases,
/// and starts at the first push.</summary>
public sealed class RealLoki : IDisposable
{
    public const int RequestBytesMax = 32 * 1024;
    public const int CompressedBytesMax = 32 * 1024;
    public const int DecompressedBytesMax = 64 * 1024;

    private static readonly TimeSpan StartPatience = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan MetricPatience = TimeSpan.FromSeconds(30);

    private const string Overrides = """
        overrides:
          above-rate: {ingestion_rate_mb: 0.0001, ingestion_burst_size_mb: 0.0002}
          above-burst: {ingestion_rate_mb: 1, ingestion_burst_size_mb: 0.0002}
          stream-rate: {per_stream_rate_limit: 1B, per_stream_rate_limit_burst: 150B}
          stream-rate-hidden: {per_stream_rate_limit: 1B, per_stream_rate_limit_burst: 150B}
          stream-rate-unsharded:
            {per_stream_rate_limit: 1B, per_stream_rate_limit_burst: 150B, shard_streams: {enabled: false}}
          sharding: {shard_streams: {enabled: true, desired_rate: 1000B}}
          stream-limit: {max_global_streams_per_user: 1}
          stream-limit-hidden: {max_global_streams_per_user: 1}
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weir-loki-");
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false })
    {
        BaseAddress = new Uri($"http://127.0.0.1:{LoopbackPort.Pick()}"),
    };

    private readonly StringBuilder _log = new();
    private Process? _process;

    /// <summary>With 3, its only ingester is too few for a push.</summary>
    public int ReplicationFactor { get; init; } = 1;

    /// <summary>Flags override its configuration file.</summary>
    public string[] Flags { get; init; } = [];

    public async Task<PushAnswer> PushAsync(byte[] body, string tenant, string path = "loki/api/v1/push")
    {
        if (_process is null) await StartAsync();
        using var client = new LokiPushClient(
            new() { Url = new Uri(_http.BaseAddress!, path), Timeout = Signals.Patience }, new(), TimeProvider.System);
        return await client.PushAsync([body], tenant, default);
    }

    /// <summary>Sends an uncompressed request to the OTLP endpoint.</summary>
    public async Task<PushAnswer> ExportAsync(byte[] request, string tenant)
    {
        using var content = new ByteArrayContent(request);
        content.Headers.Add("Content-Type", "application/x-protobuf");
        content.Headers.Add("X-Scope-OrgID", tenant);
        using var response = await (await ConnectAsync()).PostAsync("otlp/v1/logs", content);
        var hasStatus = RpcStatus.TryRead(await response.Content.ReadAsByteArrayAsync(), out var status);
        return ScriptedPushClient.Status((int)response.StatusCode, hasStatus ? status.Message : "");
    }

    public async Task<HttpClient> ConnectAsync()
    {
        if (_process is null) await StartAsync();
        return _http;
    }

    /// <summary>Replaces the limits that an earlier call has set, and waits until Loki has loaded them.</summary>
    /// <param name="limits">Pairs of YAML, with commas between them.</param>
    public async Task SetLimitsAsync(string tenant, string limits)
    {
        await ConnectAsync();
        const string Hash = "loki_runtime_config_hash{";
        var before = await AwaitMetricAsync(line => line.StartsWith(Hash, StringComparison.Ordinal));
        // The unused tenant changes the hash even if the limits stay.
        await File.WriteAllTextAsync(
            $"{_folder}/next.yaml", $"{Overrides}\n  {tenant}: {{{limits}}}\n  t{Guid.NewGuid():N}: {{}}\n");
        File.Move($"{_folder}/next.yaml", $"{_folder}/overrides.yaml", overwrite: true);
        await AwaitMetricAsync(line => line.StartsWith(Hash, StringComparison.Ordinal) && line != before);
    }

    /// <returns>The first line of Loki's metrics that matches.</returns>
    public async Task<string> AwaitMetricAsync(Predicate<string> matches)
    {
        for (var waited = Stopwatch.StartNew(); waited.Elapsed < MetricPatience; await Task.Delay(200))
        {
            var page = await _http.GetStringAsync(new Uri("metrics", UriKind.Relative));
            var found = Array.Find(page.Split('\n'), matches);
            if (found is not null) return found;
        }

        lock (_log) throw new TimeoutException($"Loki did not show the metric:\n{_log}");
    }

    /// <summary>The lines of a tenant that contain a text.</summary>
    public async Task<IEnumerable<string>> QueryAsync(string tenant, string part = "")
    {
        var now = TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();
        using var request = new HttpRequestMessage(HttpMethod.Get, "loki/api/v1/query_range?query="
            + Uri.EscapeDataString($"{{service_name=~\".+\"}} |= `{part}`")
            + $"&start={now - 10 * 24 * 3600}&end={now + 24 * 3600}&limit=5000");
        request.Headers.Add("X-Scope-OrgID", tenant);
        using var response = await _http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonNode.Parse(text)!["data"]!["result"]!.AsArray()
            .SelectMany(stream => stream!["values"]!.AsArray(), (_, value) => (string)value![1]!);
    }

    /// <summary>Starts a flush of all chunks, and does not wait for it.</summary>
    public async Task FlushAsync()
    {
        using var response = await _http.PostAsync(new Uri("flush", UriKind.Relative), null);
        response.EnsureSuccessStatusCode();
    }

    public void Dispose()
    {
        _process?.Kill();
        _process?.WaitForExit();
        _process?.Dispose();
        _http.Dispose();
        _folder.Delete(recursive: true);
    }

    private async Task StartAsync()
    {
        await File.WriteAllTextAsync(Path.Combine(_folder.FullName, "overrides.yaml"), Overrides);
        await File.WriteAllTextAsync(Path.Combine(_folder.FullName, "loki.yaml"), CreateConfiguration());
        _process = Process.Start(new ProcessStartInfo(
            Path.GetFullPath(Environment.GetEnvironmentVariable("WEIR_LOKI")!, Repository.Root),
            ["-config.file=loki.yaml", .. Flags])
        {
            WorkingDirectory = _folder.FullName, RedirectStandardError = true, Environment = { ["TZ"] = "UTC" },
        })!;
        _process.ErrorDataReceived += (_, line) =>
        {
            lock (_log) _log.AppendLine(line.Data);
        };
        _process.BeginErrorReadLine();
        var started = TimeProvider.System.GetTimestamp();
        while (!await IsReadyAsync())
        {
            if (_process.HasExited || TimeProvider.System.GetElapsedTime(started) > StartPatience)
            {
                lock (_log) Assert.Fail($"Loki did not become ready:\n{_log}");
            }

            await Task.Delay(100);
        }
    }

    private async Task<bool> IsReadyAsync()
    {
        try
        {
            using var response = await _http.GetAsync(new Uri("ready", UriKind.Relative));
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false; // it does not listen yet
        }
    }

    private string CreateConfiguration() => $$"""
        auth_enabled: true
        analytics: {reporting_enabled: false}
        server:
          http_listen_address: 127.0.0.1
          http_listen_port: {{_http.BaseAddress!.Port}}
          grpc_listen_address: 127.0.0.1
          grpc_listen_port: {{LoopbackPort.Pick()}}
          grpc_server_max_recv_msg_size: {{RequestBytesMax}}
          log_level: warn
        memberlist: {bind_addr: [127.0.0.1], bind_port: {{LoopbackPort.Pick()}}}
        common:
          instance_addr: 127.0.0.1
          path_prefix: {{_folder.FullName}}
          replication_factor: {{ReplicationFactor}}
          ring:
            kvstore: {store: inmemory}
          storage:
            filesystem: {chunks_directory: {{_folder.FullName}}/chunks, rules_directory: {{_folder.FullName}}/rules}
        schema_config:
          configs:
            - from: 2020-01-01
              store: tsdb
              object_store: filesystem
              schema: v13
              index: {prefix: index_, period: 24h}
        distributor:
          max_recv_msg_size: {{CompressedBytesMax}}
          max_decompressed_size: {{DecompressedBytesMax}}
        ingester:
          lifecycler: {min_ready_duration: 0s}
          flush_check_period: 1s
          wal: {enabled: false}
        query_scheduler: {use_scheduler_ring: false}
        runtime_config: {file: overrides.yaml, period: 200ms}
        limits_config:
          max_line_size: 200B
          max_label_names_per_series: 3
          max_label_name_length: 20
          max_label_value_length: 30
          split_queries_by_interval: 0s
          block_ingestion_policy_until: {p: "2099-01-01T00:00:00Z"}
          policy_stream_mapping:
            p: [{selector: '{app="z"}', priority: 1}]
        """;
}
