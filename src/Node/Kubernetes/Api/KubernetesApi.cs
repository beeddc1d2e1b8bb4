using System.Net;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Weir.Node.Platform.Http.Clients;
using Weir.Node.Platform.Logging;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Kubernetes.Api;

/// <summary>The API of a cluster refused, or did not answer.</summary>
internal sealed class KubernetesException(string message, HttpStatusCode status = 0, Exception? cause = null)
    : IOException(message, cause)
{
    /// <summary>0: there was no answer.</summary>
    public HttpStatusCode Status => status;

    /// <summary>The connection was there, and what it brought was nothing or made no sense.</summary>
    public bool IsUnusable { get; init; }

    /// <summary>Whether a watch that failed so must begin with a new list: from its version it may fail the same way
    /// for ever. After a broken connection or a 429 it goes on.</summary>
    public bool NeedsList => IsUnusable || status is not (0 or HttpStatusCode.TooManyRequests);

    /// <param name="host">Of the API server.</param>
    public Fault ToFault(string host) => (status switch
    {
        HttpStatusCode.Unauthorized => KubernetesFaults.Unauthorized,
        HttpStatusCode.Forbidden => KubernetesFaults.Forbidden,
        HttpStatusCode.NotFound => KubernetesFaults.ResourceUnknown,
        0 when !IsUnusable && InnerException is not JsonException => KubernetesFaults.Unreachable,
        _ => KubernetesFaults.ApiFailed,
    }).Create(host).With("error", Message);
}

/// <summary>Asks the API server of a cluster for objects, their changes and the logs of containers.</summary>
/// <param name="tick">Paces followed logs. The default is the tick of <paramref name="time"/>.</param>
/// <param name="http">Owned. It replaces the clients that <paramref name="server"/> describes.</param>
internal sealed class KubernetesApi(
    KubernetesServer server, TimeProvider time, ReadTick? tick = null, HttpClient? http = null) : IDisposable
{
    /// <summary>Objects of one answer: a large cluster is read in pieces.</summary>
    public const int PageObjects = 500;

    /// <summary>The longest line of a watch: etcd keeps objects of 1.5 MiB.</summary>
    private const int EventCharactersMax = 16 * 1024 * 1024;

    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Kubelets follow a rotated log from 1.29 on, and may be three versions older than their
    /// server.</summary>
    private static readonly Version FollowsRotation = new(1, 32);

    private readonly HttpClient _http = http ?? HttpClients.Create(server.Http, time, pings: true);

    // Followed logs have their own connections: with HTTP/2, a pause would also delay watches and other requests.
    private readonly HttpClient _following =
        http ?? HttpClients.Create(server.Http, time, pings: true, tick ?? ReadTick.For(time));

    // With a slash at its end: otherwise a path that is added takes the place of its last part.
    private readonly Uri _root = new(server.Address.GetLeftPart(UriPartial.Path).TrimEnd('/') + "/");

    private readonly Lock _gate = new();
    private Task<Version?>? _version;

    /// <summary>That of this pod.</summary>
    public string OwnNamespace => server.Namespace;

    public string Host => server.Address.Authority;

    /// <exception cref="Routing.Pipeline.Components.ComponentException">The options name no cluster that can be
    /// used.</exception>
    public static KubernetesApi Open(KubernetesClientOptions options, TimeProvider time) =>
        new(KubernetesServer.Of(options, Environment.GetEnvironmentVariable), time);

    public void Dispose()
    {
        _http.Dispose();
        _following.Dispose();
    }

    /// <summary>All objects of a resource.</summary>
    /// <param name="path">For example <c>api/v1/pods</c>.</param>
    /// <param name="query">Selectors; "" for none.</param>
    /// <param name="keep">Takes each object, page after page.</param>
    /// <returns>The version from which on changes can be watched.</returns>
    /// <exception cref="KubernetesException">The server refused or did not answer.</exception>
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

    /// <summary>Changes of a resource's objects, until the server ends the watch.</summary>
    /// <param name="version">After which they are wanted.</param>
    /// <param name="longest">After which the server ends it.</param>
    /// <param name="opened">Called when the server has accepted it.</param>
    /// <exception cref="KubernetesException">It refused, the connection broke, or it is silent for longer than the
    /// watch may last.</exception>
    public async IAsyncEnumerable<ObjectChange<T>> WatchAsync<T>(
        string path, string query, string version, TimeSpan longest, Action opened,
        [EnumeratorCancellation] CancellationToken cancel)
    {
        var asked = $"{path}?watch=true&allowWatchBookmarks=true&timeoutSeconds={(int)longest.TotalSeconds}"
            + $"&resourceVersion={Uri.EscapeDataString(version)}{query}";
        var silenceMax = AnswerTimeout; // for the headers
        using var silent = new CancellationTokenSource(silenceMax, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, silent.Token);
        using var answer = await InTimeAsync(OpenAsync(_http, asked, either.Token));
        using var reader = new StreamReader(await answer.Content.ReadAsStreamAsync(cancel));
        silent.CancelAfter(silenceMax = longest + AnswerTimeout);
        opened();
        while (await InTimeAsync(LineAsync(reader, path, either.Token)) is { } line)
        {
            if (line.Length > EventCharactersMax) throw Unusable(path, "an event is too long");
            silent.CancelAfter(Timeout.InfiniteTimeSpan); // the caller may have to wait for its pipeline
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

    /// <summary>For one container, over all connections to its log.</summary>
    public LogSilence CreateLogSilence() => new(time);

    /// <summary>Opens the log of a container.</summary>
    /// <param name="path">Of the pod.</param>
    /// <param name="since">Unix nanoseconds; 0: all there is; negative: the last line.</param>
    /// <param name="silence">Ends the log when it falls silent, if the kubelet may be one that loses rotated
    /// logs. Null: the log is not followed.</param>
    /// <param name="isPrevious">Asks for the last run that has ended.</param>
    /// <returns>Null: there is no such container.</returns>
    /// <exception cref="KubernetesException">The server refused or did not answer.</exception>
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

    /// <returns>Null: it is gone.</returns>
    /// <exception cref="KubernetesException">The server refused or did not answer.</exception>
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
    /// <exception cref="KubernetesException">The server refused or did not answer.</exception>
    public Task WriteAsync(HttpMethod method, string path, JsonObject body, CancellationToken cancel) =>
        ReadAsync<JsonElement>(path, cancel, method, body);

    /// <summary>Asked once for all callers, and again where there was no answer.</summary>
    /// <returns>Null: the server does not tell.</returns>
    private Task<Version?> GetVersionAsync()
    {
        lock (_gate) return _version ??= Task.Run(ReadVersionAsync);
    }

    private async Task<Version?> ReadVersionAsync()
    {
        try
        {
            var about = await FindAsync<JsonObject>("version", CancellationToken.None);
            // For example v1.28.9-eks-036c24b.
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

    /// <typeparam name="T">A struct: see <see cref="JsonText"/>.</typeparam>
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
            if (answer.IsSuccessStatusCode) return answer;
            using (answer)
            {
                var reason = ReasonOf(EchoedSecrets.Hide(await answer.Content.ReadAsStringAsync(cancel), answer));
                throw new KubernetesException(
                    $"{Asked(path, method)}: {(int)answer.StatusCode} {reason}", answer.StatusCode);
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

    /// <summary>The message of a <c>Status</c>, or the beginning of what came instead.</summary>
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
            // A proxy in between answers with a page.
        }

        if (body.AsSpan().TrimStart().StartsWith('<')) return "(an HTML page)";
        return body.Length <= CharactersMax ? body.Trim() : body[..CharactersMax];
    }

    // The query is long, and says little.
    private static string Asked(string path, HttpMethod? method = null) =>
        $"{method ?? HttpMethod.Get} /{path.Split('?')[0]}";
}
