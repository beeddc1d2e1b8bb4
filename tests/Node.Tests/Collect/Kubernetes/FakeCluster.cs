using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Kubernetes;

/// <summary>An API server in memory: lists and watches objects, and has logs of containers.</summary>
internal sealed class FakeCluster : IAsyncDisposable
{
    private const int Page = 2; // so that lists take several
    private const string Previous = " before";
    private const string NotFound = """{"message":"not found"}""";

    private readonly WebApplication _application;
    private readonly Lock _gate = new();
    private readonly Signals _changed = new();
    private readonly SortedDictionary<string, JsonNode> _objects = new(StringComparer.Ordinal);
    private readonly List<(int Version, string Path, string Event)> _events = [];
    private readonly ConcurrentDictionary<string, List<(DateTimeOffset Time, string Line)>> _logs = new();
    private readonly ConcurrentQueue<string> _asked = new();
    private CancellationTokenSource _connections = new();
    private int _version = 10;
    private int _forgotten;
    private int _forgottenCode;
    private int _rotations;

    public FakeCluster()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _application = builder.Build();
        _application.Run(AnswerAsync);
    }

    public KubernetesClientOptions Client => new() { ApiServer = _application.Urls.First() + Prefix };

    /// <summary>The path below which it answers, as behind a gateway to several clusters.</summary>
    public string Prefix { get; set; } = "";

    public string GitVersion { get; set; } = "v1.33.1";

    /// <summary>Called with the path of each request, before it is answered.</summary>
    public Action<string> OnAsked { get; set; } = _ => { };

    /// <summary>Answers a request in place of the server, unless it returns null.</summary>
    public Func<HttpContext, CancellationToken, Task?> Intercept { get; set; } = (_, _) => null;

    /// <summary>Logs end with the last line, as those of ended containers do.</summary>
    public bool EndsLogs { get; set; }

    /// <summary>Answered with status 403 to everything; "" for nothing.</summary>
    public string Refusal { get; set; } = "";

    /// <summary>The status with which a path is refused; 0 where it is not.</summary>
    public Func<string, int> StatusOf { get; set; } = _ => 0;

    /// <summary>What was asked for, with the query.</summary>
    public IReadOnlyList<string> Asked => [.. _asked];

    public static async Task<FakeCluster> StartAsync()
    {
        var cluster = new FakeCluster();
        await cluster._application.StartAsync();
        return cluster;
    }

    public async ValueTask DisposeAsync()
    {
        Break();
        await _application.DisposeAsync();
        _connections.Dispose();
    }

    /// <summary>Creates or changes an object.</summary>
    /// <param name="resource">For example <c>api/v1/pods</c>.</param>
    public void Put(string resource, string json) => Change(resource, JsonNode.Parse(json)!, "MODIFIED");

    public void Delete(string resource, string json) => Change(resource, JsonNode.Parse(json)!, "DELETED");

    /// <summary>Ends all connections.</summary>
    public void Break()
    {
        lock (_gate)
        {
            var before = _connections;
            _connections = new CancellationTokenSource();
            before.Cancel();
        }
    }

    /// <summary>Forgets all changes so far: who watches has to list again.</summary>
    /// <param name="code">Of the error that such a watch gets.</param>
    public void ForgetHistory(int code = 410)
    {
        lock (_gate) (_forgotten, _forgottenCode) = (++_version, code);
    }

    /// <summary>The container runs anew: its log is empty, and all connections end.</summary>
    public void Restart(string container)
    {
        _logs[container + Previous] = _logs.GetValueOrDefault(container, []);
        _logs[container] = [];
        Break();
    }

    /// <summary>The log continues in a new file, and only that one is served.</summary>
    public void ReplaceFile(string container) => _logs[container] = [];

    /// <summary>Open logs stay open and bring nothing more, as with a kubelet before 1.29.</summary>
    public void RotateLogs() => Interlocked.Increment(ref _rotations);

    /// <summary>Waits until so many requests had this in their path or query.</summary>
    public Task AskedAsync(string part, int times = 1) => _changed.UntilAsync($"{times} requests with {part}",
        () => _asked.Count(one => one.Contains(part, StringComparison.Ordinal)) >= times);

    public void Write(string container, DateTimeOffset time, string line) => WritePart(container, time, line + "\n");

    /// <summary>A CRI record. Only the first part of a line is sent with its timestamp.</summary>
    public void WritePart(string container, DateTimeOffset time, string text, bool isFirst = true)
    {
        var log = _logs.GetOrAdd(container, _ => []);
        lock (_gate) log.Add((time, isFirst ? $"{Stamp(time)} {text}" : text));
        _changed.Raise();
    }

    private void Change(string resource, JsonNode one, string type)
    {
        lock (_gate)
        {
            var about = one["metadata"]!.AsObject();
            about["resourceVersion"] = (++_version).ToString(CultureInfo.InvariantCulture);
            var key = $"{resource} {about["namespace"]}/{about["name"]}";
            if (type == "DELETED") _objects.Remove(key);
            else _objects[key] = one;
            _events.Add((_version, resource, $$"""{"type":"{{type}}","object":{{one.ToJsonString()}}}"""));
        }

        _changed.Raise();
    }

    private async Task AnswerAsync(HttpContext context)
    {
        if (!context.Request.Path.StartsWithSegments(Prefix, out var below))
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }

        var path = below.Value!.Trim('/');
        OnAsked(path);
        _asked.Enqueue(path + context.Request.QueryString);
        _changed.Raise();
        if ((Refusal.Length > 0 ? StatusCodes.Status403Forbidden : StatusOf(path)) is > 0 and var status)
        {
            context.Response.StatusCode = status;
            await context.Response.WriteAsync($$"""{"kind":"Status","message":"{{Refusal}}"}""");
            return;
        }

        CancellationToken broken;
        lock (_gate) broken = _connections.Token;
        using var either = CancellationTokenSource.CreateLinkedTokenSource(broken, context.RequestAborted);
        try
        {
            if (Intercept(context, either.Token) is { } intercepted) await intercepted;
            else if (path.EndsWith("/log", StringComparison.Ordinal)) await FollowLogAsync(context, either.Token);
            else if (context.Request.Query["watch"] == "true") await WatchAsync(context, path, either.Token);
            else if (path == "version") await context.Response.WriteAsync($$"""{"gitVersion":"{{GitVersion}}"}""");
            else await ListAsync(context, path);
        }
        catch (OperationCanceledException)
        {
            context.Abort();
        }
    }

    private async Task ListAsync(HttpContext context, string path)
    {
        List<KeyValuePair<string, JsonNode>> found;
        int version;
        lock (_gate)
            (found, version) = ([.. _objects.Where(one => IsIn(path, one.Key))], _version);
        var parts = path.Split('/');
        if (found.Count == 0 && parts is ["api", "v1", "namespaces", var space, var resource, var name])
        {
            JsonNode? one;
            lock (_gate) one = _objects.GetValueOrDefault($"api/v1/{resource} {space}/{name}");
            context.Response.StatusCode = one is null ? 404 : 200;
            await context.Response.WriteAsync(one?.ToJsonString() ?? NotFound);
            return;
        }

        var from = int.Parse("0" + context.Request.Query["continue"], CultureInfo.InvariantCulture);
        var next = from + Page < found.Count ? $"{from + Page}" : "";
        var items = string.Join(',', found.Skip(from).Take(Page).Select(one => one.Value.ToJsonString()));
        await context.Response.WriteAsync(
            $$"""{"metadata":{"resourceVersion":"{{version}}","continue":"{{next}}"},"items":[{{items}}]}""");
    }

    private static bool IsIn(string path, string key) => key.StartsWith($"{path} ", StringComparison.Ordinal);

    private async Task WatchAsync(HttpContext context, string path, CancellationToken cancel)
    {
        var version = int.Parse(context.Request.Query["resourceVersion"]!, CultureInfo.InvariantCulture);
        await context.Response.StartAsync(cancel);
        while (true)
        {
            if (version < _forgotten)
            {
                var status = $$"""{"code":{{_forgottenCode}},"message":"unknown resource version"}""";
                await context.Response.WriteAsync($$"""{"type":"ERROR","object":{{status}}}""" + "\n", cancel);
                return;
            }

            List<(int Version, string Path, string Event)> come;
            lock (_gate) come = [.. _events.Where(one => one.Version > version && one.Path == path)];
            foreach (var one in come)
            {
                version = one.Version;
                await context.Response.WriteAsync(one.Event + "\n", cancel);
            }

            await context.Response.Body.FlushAsync(cancel);
            await _changed.UntilAsync(() => _events.Exists(one => one.Version > version && one.Path == path)
                || version < _forgotten ? "" : null, cancel);
        }
    }

    private static string Stamp(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fffffff'00Z'", CultureInfo.InvariantCulture);

    private async Task FollowLogAsync(HttpContext context, CancellationToken cancel)
    {
        var name = context.Request.Query["container"] + (context.Request.Query["previous"] == "true" ? Previous : "");
        if (name.EndsWith(Previous, StringComparison.Ordinal) && !_logs.ContainsKey(name))
        {
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
            return;
        }

        var log = _logs.GetOrAdd(name, _ => []);
        var since = context.Request.Query["sinceTime"].ToString() is { Length: > 0 } text
            ? DateTimeOffset.Parse(text, CultureInfo.InvariantCulture) : DateTimeOffset.MinValue;
        var first = context.Request.Query["tailLines"] == "1" ? log.Count - 1 : 0;
        for (var (next, file) = (first, _rotations); ;)
        {
            List<(DateTimeOffset Time, string Line)> come;
            lock (_gate) come = [.. log.Skip(next)];
            next += come.Count;
            foreach (var (_, line) in come.Where(one => one.Time >= since))
                await context.Response.WriteAsync(line, cancel);
            await context.Response.Body.FlushAsync(cancel);
            if (EndsLogs || context.Request.Query["follow"] != "true") return;
            await _changed.UntilAsync(() => log.Count > next && file == _rotations ? "" : null, cancel);
        }
    }
}
