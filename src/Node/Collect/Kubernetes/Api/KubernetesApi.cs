using System.Net;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Node.OperatingSystem.Logging;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Collect.Kubernetes.Api;

/// <summary>A request to the Kubernetes API was rejected or failed.</summary>
internal sealed class KubernetesException(string message, HttpStatusCode status = 0, Exception? cause = null)
    : IOException(message, cause)
{
    /// <summary>The HTTP status of the error, or 0 if there is none, as after a timeout, a broken connection or an
    /// invalid response.</summary>
    public HttpStatusCode Status => status;

    /// <summary>Whether the connection was established, but stayed silent or returned invalid data.</summary>
    public bool IsUnusable { get; init; }

    /// <summary>Whether a redirect has led to a server that is not the API server.</summary>
    public bool IsRedirected { get; init; }

    /// <summary>Whether a watch must restart with a new list after this failure, because resuming from its version
    /// could fail the same way forever. After a broken connection or a 429, it can resume.</summary>
    public bool NeedsList => IsUnusable || status is not (0 or HttpStatusCode.TooManyRequests);

    /// <param name="host">The host of the API server.</param>
    public Fault ToFault(string host) => (status switch
    {
        _ when IsRedirected => KubernetesFaults.ApiFailed,
        HttpStatusCode.Unauthorized => KubernetesFaults.Unauthorized,
        HttpStatusCode.Forbidden => KubernetesFaults.Forbidden,
        HttpStatusCode.NotFound => KubernetesFaults.ResourceUnknown,
        0 when !IsUnusable && InnerException is not JsonException => KubernetesFaults.Unreachable,
        _ => KubernetesFaults.ApiFailed,
    }).Create(host).With("error", Message).With("redirected", IsRedirected);
}

/// <summary>A client of the Kubernetes API that lists and watches objects, and reads container logs.</summary>
/// <param name="tick">The timer that delays reads of followed logs to batch them. The default is the shared one for
/// <paramref name="time"/>.</param>
/// <param name="http">A client to use instead of those that <paramref name="server"/> describes. This object disposes
/// of it.</param>
internal sealed class KubernetesApi(
    KubernetesServer server, TimeProvider time, ReadTick? tick = null, HttpClient? http = null) : IDisposable
{
    /// <summary>The page size for listing objects, so that a large cluster is read in several requests.</summary>
    public const int PageObjects = 500;

    /// <summary>The longest line of a watch. etcd allows objects of up to 1.5 MiB.</summary>
    private const int EventCharactersMax = 16 * 1024 * 1024;

    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The first API server version whose kubelets all follow a rotated log. Kubelets do so from 1.29 on, and
    /// may be three versions older than their server.</summary>
    private static readonly Version FollowsRotation = new(1, 32);

    private readonly HttpClient _http = http ?? HttpClients.Create(server.Http, time, pings: true);

    // Followed logs use a separate client, because their reads are delayed. On a shared HTTP/2 connection, that would
    // also delay watches and other requests.
    private readonly HttpClient _following =
        http ?? HttpClients.Create(server.Http, time, pings: true, tick ?? ReadTick.For(time));

    // The trailing slash keeps a relative path from replacing the last segment.
    private readonly Uri _root = new(server.Address.GetLeftPart(UriPartial.Path).TrimEnd('/') + "/");

    private readonly Lock _gate = new();
    private Task<Version?>? _version;

    /// <summary>The namespace of Weir's own pod, or of the kubeconfig's context.</summary>
    public string OwnNamespace => server.Namespace;

    public string Host => server.Address.Authority;

    /// <exception cref="Routing.Pipeline.Components.ComponentException">The options do not describe a usable
    /// cluster.</exception>
    public static KubernetesApi Open(KubernetesClientOptions options, TimeProvider time) =>
        new(KubernetesServer.Of(options, Environment.GetEnvironmentVariable), time);

    public void Dispose()
    {
        _http.Dispose();
        _following.Dispose();
    }

    /// <summary>Lists all objects of a resource, page by page.</summary>
    /// <param name="path">For example <c>api/v1/pods</c>.</param>
    /// <param name="query">The selectors, each starting with an ampersand, or "" for none.</param>
    /// <param name="keep">Called for each object.</param>
    /// <returns>The resource version from which to watch for changes.</returns>
    /// <exception cref="KubernetesException">The request was rejected or failed.</exception>
    public async Task<string> ListAsync<T>(
        string path, string query, Action<T> keep, int pageObjects, CancellationToken cancel)
    {
        for (var next = ""; ;)
        {
            var more = next.Length == 0 ? "" : $"&continue={Uri.EscapeDataString(next)}";
            var page = await ReadAsync<ObjectList<T>>($"{path}?limit={pageObjects}{more}{query}", cancel);
            if (page is { Items: null, Metadata: null or { ResourceVersion: null or "" } })
                throw Unusable(path, "the response is not a list");
            foreach (var one in page.Items ?? []) keep(one);
            next = page.Metadata?.Continue ?? "";
            if (next.Length == 0) return page.Metadata?.ResourceVersion ?? "";
        }
    }

    /// <summary>Streams the changes of a resource's objects until the server ends the watch.</summary>
    /// <param name="version">The resource version after which changes are returned.</param>
    /// <param name="longest">The time after which the server should end the watch.</param>
    /// <param name="opened">Called when the server has accepted the watch.</param>
    /// <exception cref="KubernetesException">The server rejected the watch, the connection broke, or it was silent for
    /// longer than the watch may last.</exception>
    public async IAsyncEnumerable<ObjectChange<T>> WatchAsync<T>(
        string path, string query, string version, TimeSpan longest, Action opened,
        [EnumeratorCancellation] CancellationToken cancel)
    {
        var asked = $"{path}?watch=true&allowWatchBookmarks=true&timeoutSeconds={(int)longest.TotalSeconds}"
            + $"&resourceVersion={Uri.EscapeDataString(version)}{query}";
        var silenceMax = AnswerTimeout; // the timeout for the response headers
        using var silent = new CancellationTokenSource(silenceMax, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, silent.Token);
        using var answer = await InTimeAsync(OpenAsync(_http, asked, either.Token));
        using var reader = new StreamReader(await answer.Content.ReadAsStreamAsync(cancel));
        silent.CancelAfter(silenceMax = longest + AnswerTimeout);
        opened();
        while (await InTimeAsync(LineAsync(reader, path, either.Token)) is { } line)
        {
            if (line.Length > EventCharactersMax) throw Unusable(path, "an event is too long");
            silent.CancelAfter(Timeout.InfiniteTimeSpan); // the caller's processing time is not silence
            yield return ChangeOf<T>(line, path);
            silent.CancelAfter(silenceMax);
        }

        async Task<TResult> InTimeAsync<TResult>(Task<TResult> waiting)
        {
            try
            {
                return await waiting;
            }
            catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
            {
                throw Unusable(path, $"the watch received no data for {silenceMax.TotalSeconds:F0} s");
            }
        }
    }

    /// <summary>Creates the idle timer for one container, which all connections to its log share.</summary>
    public LogSilence CreateLogSilence() => new(time);

    /// <summary>Opens the log of a container.</summary>
    /// <param name="path">The API path of the pod.</param>
    /// <param name="since">The start time in Unix nanoseconds. Zero requests the whole log, and a negative value only
    /// the last line.</param>
    /// <param name="silence">Ends the response when it falls silent, if the kubelet may be too old to follow a
    /// rotation. If null, the log is not followed.</param>
    /// <param name="isPrevious">Whether to request the log of the container's previous run.</param>
    /// <returns>Null if the container does not exist.</returns>
    /// <exception cref="KubernetesException">The request was rejected or failed.</exception>
    public async Task<HttpResponseMessage?> OpenLogAsync(
        string path, string container, long since, LogSilence? silence, bool isPrevious, CancellationToken cancel)
    {
        var from = since < 0 ? "&tailLines=1" : since == 0 ? "" : "&sinceTime=" + Uri.EscapeDataString(
            UnixNanoseconds.ToTime(since).ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", null));
        var isOld = await GetVersionAsync().WaitAsync(cancel) is not { } version || version < FollowsRotation;
        try
        {
            var follow = silence is null ? "" : "follow=true&";
            var run = isPrevious ? "&previous=true" : "";
            var asked = $"{path}/log?{follow}timestamps=true&container={container}{run}{from}";
            var log = await OpenAsync(silence is null ? _http : _following, asked, cancel);
            if (isOld && silence is not null)
                log.Content = new StreamContent(silence.Guard(await log.Content.ReadAsStreamAsync(cancel)));
            return log;
        }
        catch (KubernetesException absent) when (absent.Status == HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    /// <returns>The object, or null if it does not exist.</returns>
    /// <exception cref="KubernetesException">The request was rejected or failed.</exception>
    public async Task<T?> FindAsync<T>(string path, CancellationToken cancel)
        where T : class
    {
        try
        {
            return JsonText.Read<T>(await ReadAsync<JsonElement>(path, cancel), JsonText.Foreign)
                ?? throw new JsonException("the response is null");
        }
        catch (KubernetesException absent) when (absent.Status == HttpStatusCode.NotFound)
        {
            return null;
        }
        catch (JsonException malformed)
        {
            throw new KubernetesException($"{Asked(path)}: {FailureText.Of(malformed)}", cause: malformed);
        }
    }

    /// <summary>Creates an object with POST, or replaces one with PUT.</summary>
    /// <exception cref="KubernetesException">The request was rejected or failed.</exception>
    public Task WriteAsync(HttpMethod method, string path, JsonObject body, CancellationToken cancel) =>
        ReadAsync<JsonElement>(path, cancel, method, body);

    /// <summary>Returns the API server's version. The result is cached for all callers, but a failed request is
    /// repeated unless it was forbidden.</summary>
    /// <returns>Null if the version is unknown.</returns>
    private Task<Version?> GetVersionAsync()
    {
        lock (_gate) return _version ??= Task.Run(ReadVersionAsync);
    }

    private async Task<Version?> ReadVersionAsync()
    {
        try
        {
            var about = await FindAsync<JsonObject>("version", CancellationToken.None);
            // Parse major and minor from a value such as v1.28.9-eks-036c24b.
            return $"{about?["gitVersion"]}".TrimStart('v').Split('.') is [var major, var minor, ..]
                && Version.TryParse($"{major}.{minor}", out var version) ? version : null;
        }
        catch (KubernetesException fault)
        {
            var isFinal = fault.Status == HttpStatusCode.Forbidden;
            lock (_gate) _version = isFinal ? _version : null;
            return null;
        }
    }

    /// <typeparam name="T">Must be a struct, because deserializing a class asynchronously enlarges the native build.
    /// See <see cref="JsonText"/>.</typeparam>
    private async Task<T> ReadAsync<T>(
        string path, CancellationToken cancel, HttpMethod? method = null, JsonObject? sent = null)
        where T : struct
    {
        using var late = new CancellationTokenSource(AnswerTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, late.Token);
        try
        {
            using var answer = await OpenAsync(_http, path, either.Token, method, sent);
            await using var body = await answer.Content.ReadAsStreamAsync(either.Token);
            return await JsonSerializer.DeserializeAsync(body, JsonText.TypeOf<T>(JsonText.Foreign), either.Token);
        }
        catch (Exception malformed) when (malformed is JsonException or IOException and not KubernetesException)
        {
            throw new KubernetesException($"{Asked(path, method)}: {FailureText.Of(malformed)}", cause: malformed);
        }
        catch (OperationCanceledException cancelled) when (!cancel.IsCancellationRequested)
        {
            throw new KubernetesException(FailureText.AddStep(
                $"{Asked(path, method)}: no response within {AnswerTimeout.TotalSeconds} s", cancelled));
        }
    }

    private async Task<HttpResponseMessage> OpenAsync(
        HttpClient http, string path, CancellationToken cancel, HttpMethod? method = null, JsonObject? sent = null)
    {
        using var request = new HttpRequestMessage(method ?? HttpMethod.Get, new Uri(_root, path))
        {
            Version = http.DefaultRequestVersion, VersionPolicy = http.DefaultVersionPolicy,
            Content = sent is null ? null : new StringContent(sent.ToJsonString(), null, "application/json"),
        };
        try
        {
            var answer = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancel);
            var redirect = RedirectText.Of(answer);
            var isLoginPage = redirect.Length > 0 && answer.Content.Headers.ContentType?.MediaType == "text/html";
            if (answer.IsSuccessStatusCode && !isLoginPage) return answer;
            using (answer)
            {
                var reason = ReasonOf(EchoedSecrets.Hide(await answer.Content.ReadAsStringAsync(cancel), answer));
                throw new KubernetesException(
                    $"{Asked(path, method)}: {(int)answer.StatusCode} {reason}{redirect}", answer.StatusCode)
                {
                    IsRedirected = isLoginPage || RedirectText.IsDeniedElsewhere(answer),
                };
            }
        }
        catch (HttpRequestException fault)
        {
            throw new KubernetesException($"{Asked(path, method)}: {FailureText.Of(fault)}", cause: fault);
        }
    }

    private static async Task<string?> LineAsync(StreamReader reader, string path, CancellationToken cancel)
    {
        try
        {
            return await reader.ReadLineAsync(cancel);
        }
        catch (Exception fault) when (fault is IOException or HttpRequestException)
        {
            throw new KubernetesException($"{Asked(path)}: watch interrupted: {FailureText.Of(fault)}", cause: fault);
        }
    }

    private static ObjectChange<T> ChangeOf<T>(string line, string path)
    {
        try
        {
            using var json = JsonDocument.Parse(line);
            var type = json.RootElement.GetProperty("type").GetString();
            var about = json.RootElement.GetProperty("object");
            if (type == "ERROR")
            {
                var code = about.TryGetProperty("code", out var number) ? number.GetInt32() : 500;
                throw new KubernetesException($"{Asked(path)}: {ReasonOf(about.GetRawText())}", (HttpStatusCode)code);
            }

            return new ObjectChange<T>(
                type == "BOOKMARK" ? ChangeKind.None : type == "DELETED" ? ChangeKind.Deleted : ChangeKind.Present,
                about.Deserialize(JsonText.TypeOf<T>(JsonText.Foreign))!,
                about.GetProperty("metadata").GetProperty("resourceVersion").GetString() ?? "");
        }
        catch (Exception malformed) when (malformed is JsonException or KeyNotFoundException
            or InvalidOperationException)
        {
            throw Unusable(path, malformed.Message);
        }
    }

    private static KubernetesException Unusable(string path, string reason) =>
        new($"{Asked(path)}: {reason}") { IsUnusable = true };

    /// <summary>Returns the message of a Kubernetes <c>Status</c>, a placeholder for an HTML page, or the beginning of
    /// any other body.</summary>
    private static string ReasonOf(string body)
    {
        const int CharactersMax = 300;
        try
        {
            using var json = JsonDocument.Parse(body);
            if (json.RootElement.TryGetProperty("message", out var message)) return message.GetString() ?? "";
        }
        catch (Exception other) when (other is JsonException or InvalidOperationException)
        {
            // The body is not a Status. A proxy may have sent an HTML page.
        }

        if (body.AsSpan().TrimStart().StartsWith('<')) return "(an HTML page)";
        return body.Length <= CharactersMax ? body.Trim() : body[..CharactersMax];
    }

    // Describes a request for error messages. The query is left out, because it is long and rarely useful.
    private static string Asked(string path, HttpMethod? method = null) =>
        $"{method ?? HttpMethod.Get} /{path.Split('?')[0]}";
}
