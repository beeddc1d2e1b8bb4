using System.Globalization;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Docker.DotNet.Models;
using Weir.Node.Collect.ContainerLogs;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Foundation.Loops;
using Version = System.Version;

namespace Weir.Node.Collect.Docker;

/// <summary>The engines that behave differently behind the same API.</summary>
internal enum EngineKind : byte
{
    Docker,

    /// <summary>Docker 23 to 27.1, which reports a damaged log as an error. Versions 27.2 and 27.3 do too, but they
    /// have the same API version as 27.4, and so are detected as <see cref="Docker"/>.</summary>
    DockerBefore27,

    /// <summary>A Docker version that follows a log through inotify. It can miss a rotation at the start of a read, and
    /// the last lines of a run.</summary>
    DockerBefore23,

    Podman,
}

/// <summary>The requests to a Docker engine, with Docker.DotNet's models and the caller's HTTP client.</summary>
/// <remarks>Every failure is a <see cref="DockerException"/>. Requests for a missing container return null.</remarks>
/// <param name="http">A client whose base address is the engine. This object disposes of it.</param>
/// <seealso href="docs/decisions/0032-docker-client.md"/>
public sealed class DockerEngine(HttpClient http, TimeProvider time) : IDisposable
{
    /// <summary>The largest response that is buffered. It is enough for about 20,000 containers with fifty labels
    /// each.</summary>
    public const int AnswerBytesMax = 64 * 1024 * 1024;

    /// <summary>The timeout for requests that are not streams.</summary>
    public static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(30);

    private const string PodmanRoute = "v4.0.0/libpod/";

    private static readonly Dictionary<string, IReadOnlyList<string>> Events = new()
    {
        ["type"] = ["container", "network"],
        // What Docker calls destroy, Podman calls remove. The filter of Podman 4.3 only knows "died".
        ["event"] =
            ["create", "start", "die", "died", "destroy", "remove", "rename", "update", "connect", "disconnect"],
    };

    private readonly EngineTransport _transport = new(http);
    private volatile EngineKind _kind;

    /// <summary>The kind of engine, as detected from its last response that was not a stream.</summary>
    internal EngineKind Kind => _kind;

    /// <summary>The client for log requests with <c>follow</c>. Reads on its connections are delayed to batch data, so
    /// other requests do not share them. This object disposes of it.</summary>
    private HttpClient? Following { get; init; }

    /// <summary>Creates a client for the engine at <paramref name="host"/>.</summary>
    /// <param name="options">The authentication and TLS settings. They are ignored for a Unix socket.</param>
    /// <exception cref="Routing.Components.ComponentException">The address is invalid, or a certificate cannot be
    /// read.</exception>
    public static DockerEngine Connect(string host, HttpClientOptions options, TimeProvider time)
    {
        var at = DockerHost.Parse(host, secure: options.Tls is not null);
        var following = CreateClient(at, options, time, ReadTick.For(time));
        following.DefaultRequestHeaders.ConnectionClose = true; // closing interrupts a delayed read when a log ends
        return new DockerEngine(CreateClient(at, options, time, tick: null), time) { Following = following };
    }

    /// <param name="all">Whether to include containers that are not running.</param>
    /// <param name="filters">Docker API filters, by name. Every filter must match. Most match with any one of their
    /// values, but <c>label</c> requires all of them.</param>
    public Task<IReadOnlyList<ContainerListResponse>> ListContainersAsync(
        bool all, IReadOnlyDictionary<string, IReadOnlyList<string>> filters, CancellationToken cancel) =>
        ListAsync($"all={(all ? 1 : 0)}{(filters.Count > 0 ? $"&{FormatFilters(filters)}" : "")}", cancel);

    /// <summary>Lists the running containers with the size of their layers. This is expensive, because the engine walks
    /// all their files.</summary>
    public Task<IReadOnlyList<ContainerListResponse>> ListSizesAsync(CancellationToken cancel) =>
        ListAsync("size=1", cancel);

    /// <returns>Empty if the server answers 404. That is harmless, because networks only add labels.</returns>
    public async Task<IReadOnlyList<ListedNetwork>> ListNetworksAsync(CancellationToken cancel)
    {
        var listed = await FindAsync(AskAsync("networks", EngineJson.Default.ListedNetworkArray, cancel));
        return [.. listed?.Where(network => network is { Id: not null, Name: not null }) ?? []];
    }

    public async Task<EngineInfo> ReadInfoAsync(CancellationToken cancel) =>
        await FindAsync(AskAsync("info", EngineJson.Default.EngineInfo, cancel)) ?? new();

    /// <returns>Null if the container does not exist.</returns>
    public Task<ContainerDetails?> InspectAsync(string id, CancellationToken cancel) => FindContainerAsync(
        AskAsync($"containers/{Uri.EscapeDataString(id)}/json", EngineJson.Default.ContainerDetails, cancel));

    /// <summary>Reads a container's CPU and memory usage. Without <c>one-shot</c>, the engine would wait a second for
    /// another sample.</summary>
    internal Task<ContainerUsage?> ReadUsageAsync(string id, CancellationToken cancel) => FindAsync(AskAsync(
        $"containers/{Uri.EscapeDataString(id)}/stats?stream=false&one-shot=true", EngineJson.Default.ContainerUsage,
        cancel));

    /// <summary>Streams the events of containers and their networks until the engine closes the stream.</summary>
    /// <param name="opened">Called when the stream is open. All events from then on are reported.</param>
    /// <param name="take">Receives each event. If it blocks, backpressure reaches the engine.</param>
    /// <param name="actions">The container events to request instead of the default set.</param>
    /// <param name="since">Unix nanoseconds. The engine first replays the events that it has from then on.</param>
    public async Task FollowEventsAsync(
        Action opened, Func<Message, CancellationToken, ValueTask> take, CancellationToken cancel,
        IReadOnlyList<string>? actions = null, long? since = null)
    {
        var filters = FormatFilters(actions is null ? Events : new() { ["type"] = ["container"], ["event"] = actions });
        var path = $"events?{(since is { } from ? $"since={FormatTime(from)}&" : "")}{filters}";
        using var answer = await _transport.GetAsync(path, HttpCompletionOption.ResponseHeadersRead, cancel);
        opened();
        try
        {
            await EventReader.ReadAsync(await answer.Content.ReadAsStreamAsync(cancel), take, cancel);
        }
        catch (JsonException fault)
        {
            throw new DockerException($"cannot read the Docker event stream: {fault.Message}", cause: fault);
        }
    }

    /// <returns>The response, which the caller disposes, or null if the container does not exist.</returns>
    internal Task<HttpResponseMessage?> OpenLogAsync(string id, LogRequest request, CancellationToken cancel) =>
        FindContainerAsync(GetLogAsync("", id, request, cancel));

    /// <summary>Opens a log through Podman's own API, which uses frames for a terminal too. Without frames, the
    /// timestamp before each piece of a long line cannot be distinguished from its text.</summary>
    /// <returns>Null if the request is rejected, as it is by a socket proxy.</returns>
    internal async Task<HttpResponseMessage?> TryOpenFramedLogAsync(
        string id, LogRequest request, CancellationToken cancel)
    {
        try
        {
            return await GetLogAsync(PodmanRoute, id, request, cancel);
        }
        catch (DockerException refusal) when (refusal.Status is not null)
        {
            return null;
        }
    }

    internal static bool IsFramed(HttpResponseMessage log) =>
        log.RequestMessage?.RequestUri?.AbsolutePath.Contains(PodmanRoute, StringComparison.Ordinal) == true;

    internal static bool IsPodman(HttpResponseMessage answer) => answer.Headers.Contains("Libpod-API-Version");

    /// <summary>Checks that the engine responds, with a request that every socket proxy for logs allows.</summary>
    internal Task PingAsync(CancellationToken cancel) => ListAsync("limit=1", cancel);

    public void Dispose()
    {
        http.Dispose();
        Following?.Dispose();
    }

    private static HttpClient CreateClient(DockerHost at, HttpClientOptions options, TimeProvider time, ReadTick? tick)
    {
        // The client has no timeout, because streams are endless. AskAsync times the other requests.
        var client = at.SocketPath is null
            ? HttpClients.Create(options, time, pings: false, tick)
            : new HttpClient(new SocketsHttpHandler
            {
                UseProxy = false,
                ConnectCallback = (_, cancel) => at.OpenSocketAsync(tick, cancel),
            })
            {
                Timeout = Timeout.InfiniteTimeSpan,
            };
        client.BaseAddress = at.Address;
        client.MaxResponseContentBufferSize = AnswerBytesMax;
        return client;
    }

    private static EngineKind Identify(HttpResponseMessage answer)
    {
        if (IsPodman(answer)) return EngineKind.Podman;
        if (!answer.Headers.TryGetValues("Api-Version", out var values)
            || !Version.TryParse(values.First(), out var version)) return EngineKind.Docker;
        if (version < new Version(1, 42)) return EngineKind.DockerBefore23;
        return version < new Version(1, 47) ? EngineKind.DockerBefore27 : EngineKind.Docker;
    }

    // The engine expects Unix seconds with a decimal fraction. Nine digits keep the nanoseconds.
    private static string FormatTime(long time) =>
        string.Create(CultureInfo.InvariantCulture, $"{time / 1_000_000_000}.{time % 1_000_000_000:d9}");

    private Task<HttpResponseMessage> GetLogAsync(string route, string id, LogRequest request, CancellationToken cancel)
    {
        var tail = request.Tail > 0 ? string.Create(CultureInfo.InvariantCulture, $"&tail={request.Tail}") : "";
        var path = $"{route}containers/{Uri.EscapeDataString(id)}/logs?follow={(request.Follow ? 1 : 0)}"
            + $"&stdout=1&stderr=1&timestamps=1&since={FormatTime(request.Since)}{tail}";
        var transport = request.Follow && Following is not null ? new EngineTransport(Following) : _transport;
        return transport.GetAsync(path, HttpCompletionOption.ResponseHeadersRead, cancel);
    }

    private async Task<IReadOnlyList<ContainerListResponse>> ListAsync(string query, CancellationToken cancel)
    {
        var listed = await AskAsync($"containers/json?{query}", EngineJson.Default.ContainerListResponseArray, cancel);
        return [.. listed?.Where(container => container?.ID is not null) ?? []];
    }

    private async Task<T> AskAsync<T>(string pathAndQuery, JsonTypeInfo<T> type, CancellationToken cancel)
    {
        using var timeout = new CancellationTokenSource(AnswerTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, timeout.Token);
        var path = pathAndQuery.Split('?')[0];
        try
        {
            using var answer =
                await _transport.GetAsync(pathAndQuery, HttpCompletionOption.ResponseContentRead, either.Token);
            _kind = Identify(answer);
            return JsonSerializer.Deserialize(await answer.Content.ReadAsStreamAsync(either.Token), type)!;
        }
        // Besides invalid JSON, this covers a timestamp that is out of range and a client that was disposed.
        catch (Exception odd) when (odd is JsonException or ArgumentException or InvalidOperationException)
        {
            throw new DockerException($"GET /{path}: invalid response: {odd.Message}", cause: odd);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested && !cancel.IsCancellationRequested)
        {
            throw new DockerException(
                $"GET /{path}: no response within {AnswerTimeout.TotalSeconds} s", cause: new TimeoutException());
        }
    }

    /// <summary>Returns null only if the engine itself answers 404. A proxy's 404 does not prove that the container is
    /// gone, and is a failure.</summary>
    private static Task<T?> FindContainerAsync<T>(Task<T> asking)
        where T : class => FindAsync(asking, needsEngine: true);

    /// <returns>Null if the response was 404.</returns>
    private static async Task<T?> FindAsync<T>(Task<T> asking, bool needsEngine = false)
        where T : class
    {
        try
        {
            return await asking;
        }
        catch (DockerException refusal)
            when (refusal.Status == HttpStatusCode.NotFound && (refusal.IsOfEngine || !needsEngine))
        {
            return null;
        }
    }

    private static string FormatFilters(IReadOnlyDictionary<string, IReadOnlyList<string>> filters)
    {
        var sets = new JsonObject();
        foreach (var name in filters.Keys.Order(StringComparer.Ordinal))
        {
            var set = sets[name] = new JsonObject();
            foreach (var value in filters[name]) set[value] = true;
        }

        return $"filters={Uri.EscapeDataString(sets.ToJsonString())}";
    }
}
