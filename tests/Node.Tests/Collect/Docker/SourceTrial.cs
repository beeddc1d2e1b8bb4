using Weir.Node.Collect.ContainerLogs;
using Weir.Node.Collect.Docker;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Docker;

/// <summary>A <c>loki.source.docker</c> on a fake engine, with positions that survive its restart.</summary>
internal sealed class SourceTrial : IAsyncDisposable
{
    private DockerSource? _source;
    private CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    private SourceTrial(FakeEngine engine, TimeProvider? time) =>
        (Engine, Host) = (engine, new RecordingHost("loki.source.docker.test", time));

    public FakeEngine Engine { get; }

    public MemoryPositions Positions { get; } = new();

    public CollectingReceiver Receiver { get; } = new();

    public RecordingHost Host { get; }

    public DockerSourceOptions Options { get; set; } = new();

    public IReadOnlyList<TailStatus> Tails => (IReadOnlyList<TailStatus>)_source!.Status!;

    public static async Task<SourceTrial> CreateAsync(TimeProvider? time = null) =>
        new(await FakeEngine.StartAsync(), time);

    public static IReadOnlyDictionary<string, string> Target(string id) => new Dictionary<string, string>
    {
        ["__meta_docker_container_id"] = id,
        ["__meta_docker_container_name"] = "/" + id,
        ["container"] = id,
    };

    /// <summary>Frames that the engine sends at once; then the stream ends, or stays open until the client
    /// leaves.</summary>
    public static FakeEngine.LogScript Sends(bool staysOpen, params LogMessage[] messages) =>
        async (query, answer, closed) =>
        {
            await answer.Body.WriteAsync(LogText.Frames(LogText.SinceOf(query), messages), closed);
            await answer.Body.FlushAsync(closed);
            if (staysOpen) await Task.Delay(Timeout.Infinite, closed);
        };

    /// <summary>Sends, then breaks the connection.</summary>
    public static FakeEngine.LogScript Breaks(int cutBytes, params LogMessage[] messages) =>
        async (query, answer, closed) =>
        {
            var frames = LogText.Frames(LogText.SinceOf(query), messages);
            await answer.Body.WriteAsync(frames.AsMemory(0, frames.Length - cutBytes), closed);
            await answer.Body.FlushAsync(closed);
            answer.HttpContext.Abort();
        };

    public async Task StartAsync(params IReadOnlyDictionary<string, string>[] targets)
    {
        _source = new DockerSource(
            Host, Positions, options => DockerEngine.Connect(options.Host, options.Http, Host.Time), ownId: "");
        await ApplyAsync(Options with { Host = Engine.Host, Targets = targets, ForwardTo = [Receiver] });
        _running = _source.RunAsync(_stop.Token);
    }

    public ValueTask ApplyAsync(DockerSourceOptions options)
    {
        Options = options;
        return _source!.ApplyAsync((object)options, default);
    }

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
        _stop = new CancellationTokenSource();
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        await Engine.DisposeAsync();
        _stop.Dispose();
    }
}
