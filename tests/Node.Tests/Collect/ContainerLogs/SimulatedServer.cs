using System.Globalization;
using System.IO.Pipelines;
using System.Net;
using System.Text;
using System.Web;
using Weir.Node.Collect.ContainerLogs;
using Weir.Node.Tests.Collect.Docker;
using Weir.Protocol.Time;

namespace Weir.Node.Tests.Collect.ContainerLogs;

public enum ServerKind
{
    Docker20,
    Docker26,
    Docker28,
    Podman,
    Kubelet,
}

/// <summary>The API of an engine or a cluster with the one container "web", without sockets or threads.</summary>
internal sealed class SimulatedServer(ServerKind kind, int filesMax, TimeProvider time, Random random)
    : HttpMessageHandler
{
    private const long FileBytes = 300_000;

    private readonly List<PipeWriter> _listeners = [];
    private readonly DateTimeOffset _created = time.GetUtcNow();
    private DateTimeOffset _started = time.GetUtcNow();
    private DateTimeOffset _finished;
    private SimulatedLog? _previous;

    public SimulatedLog Log { get; private set; } = CreateLog(kind, filesMax);

    public List<LogRequest> Requests { get; } = [];

    public int Restarts { get; private set; }

    /// <summary>Called when a log has been opened, before the client gets the response.</summary>
    public Func<LogRequest, Task> OpenedAsync { get; set; } = _ => Task.CompletedTask;

    public void Start()
    {
        Restarts++;
        _started = time.GetUtcNow();
        _previous = Log;
        if (kind == ServerKind.Kubelet) Log = CreateLog(kind, filesMax);
        Log.Start();
        Announce("start");
    }

    public void Stop(bool isRemoved)
    {
        _finished = time.GetUtcNow();
        Log.Stop(isRemoved);
        Announce(isRemoved ? "destroy" : "die");
    }

    public void BreakEvents()
    {
        RunInline(() => _listeners.ForEach(listener => listener.Complete()));
        _listeners.Clear();
    }

    /// <summary>The runtime's HTTP client and pipes stay on the calling thread only if that has no context.</summary>
    public static void RunInline(Action complete)
    {
        var schedule = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        complete();
        SynchronizationContext.SetSynchronizationContext(schedule);
    }

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel)
    {
        var url = request.RequestUri!;
        if (url.AbsolutePath == "/version") return Task.FromResult(CreateJson("{'gitVersion':'v1.33.1'}"));
        if (SynchronizationContext.Current is null) return Task.FromResult(CreateMissing());
        var answered = new TaskCompletionSource<HttpResponseMessage>();
        _ = AnswerLaterAsync();
        return answered.Task;

        async Task AnswerLaterAsync()
        {
            await Task.Delay(TimeSpan.FromMilliseconds(random.Next(1, 4)), time, CancellationToken.None);
            var answer = url.Segments[^1] is "log" or "logs" ? await OpenLogAsync(url) : Answer(url.AbsolutePath);
            answer.Headers.Add("Api-Version",
                kind switch { ServerKind.Docker20 => "1.41", ServerKind.Docker28 => "1.51", _ => "1.45" });
            if (kind == ServerKind.Podman) answer.Headers.Add("Libpod-API-Version", "5.4.2");
            RunInline(() => answered.SetResult(answer));
        }
    }

    private static SimulatedLog CreateLog(ServerKind kind, int filesMax) =>
        new(kind <= ServerKind.Docker28 ? FileBytes : 0, filesMax, isTerminal: kind == ServerKind.Kubelet)
        {
            HidesDamage = kind == ServerKind.Docker28,
            DropsAtRemoval = kind == ServerKind.Podman,
        };

    private static HttpResponseMessage CreateJson(string json, HttpStatusCode status = HttpStatusCode.OK) =>
        new(status) { Content = new StringContent(json.Replace('\'', '"'), null, "application/json") };

    private static HttpResponseMessage CreateMissing() => CreateJson("{'message':'gone'}", HttpStatusCode.NotFound);

    private HttpResponseMessage Answer(string path)
    {
        var state = Log.IsRunning ? "running" : "exited";
        var driver = kind == ServerKind.Podman
            ? "{'Type':'k8s-file'}" : $$"""{'Type':'json-file','Config':{'max-size':'{{FileBytes}}'} }""";
        var end = $$"""{'terminated':{'exitCode':1,'finishedAt':'{{_finished:O}}'} }""";
        return path switch
        {
            "/events" => Listen(),
            "/networks" => CreateJson("[]"),
            "/containers/json" =>
                CreateJson(Log.IsRemoved ? "[]" : $$"""[{'Id':'web','Names':['/web'],'State':'{{state}}'}]"""),
            _ when Log.IsRemoved => CreateMissing(),
            "/containers/web/json" => CreateJson($$"""
                {'Created':'{{_created:O}}','HostConfig':{'LogConfig':{{driver}} },'State':{'Status':'{{state}}',
                'Running':{{(Log.IsRunning ? "true" : "false")}},
                'StartedAt':'{{_started:O}}','FinishedAt':'{{_finished:O}}'} }
                """),
            _ => CreateJson($$"""
                {'metadata':{'name':'web','uid':'uid'},'status':{'containerStatuses':[{'name':'web',
                'containerID':'{{Restarts}}','restartCount':{{Restarts}},'state':{{(Log.IsRunning ? "{}" : end)}},
                'lastState':{{(Restarts == 0 ? "{}" : end)}} }]} }
                """),
        };
    }

    private async Task<HttpResponseMessage> OpenLogAsync(Uri url)
    {
        var query = HttpUtility.ParseQueryString(url.Query);
        var since = query["sinceTime"] is { } text
            ? UnixNanoseconds.Of(DateTimeOffset.Parse(text, CultureInfo.InvariantCulture))
            : long.Parse(query["since"]?.Replace(".", "") ?? "0", null);
        var request = new LogRequest(
            since, query["follow"] is "1" or "true", int.Parse(query["tail"] ?? query["tailLines"] ?? "0", null));
        Requests.Add(request);
        var log = query["previous"] is null || Log.IsRemoved ? Log : _previous;
        if (log?.Open(since, request.Follow, request.Tail) is not { } body) return CreateMissing();
        await OpenedAsync(request);
        return new HttpResponseMessage { Content = new StreamContent(body) };
    }

    private HttpResponseMessage Listen()
    {
        var pipe = new Pipe(new PipeOptions(readerScheduler: PipeScheduler.Inline, useSynchronizationContext: false));
        _listeners.Add(pipe.Writer);
        return new HttpResponseMessage { Content = new StreamContent(pipe.Reader.AsStream()) };
    }

    private void Announce(string action)
    {
        var now = UnixNanoseconds.Of(time.GetUtcNow());
        var text = Encoding.UTF8.GetBytes(
            $$"""{"Type":"container","Action":"{{action}}","timeNano":{{now}},"Actor":{"ID":"web"} }""");
        RunInline(() => _listeners.ForEach(listener => _ = listener.WriteAsync(text).AsTask()));
    }
}
