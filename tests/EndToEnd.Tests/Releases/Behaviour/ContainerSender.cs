using System.Collections.Concurrent;
using System.Globalization;
using Microsoft.AspNetCore.Http;
using Weir.Node.Tests.Collect.Docker;
using Weir.Protocol.Time;

namespace Weir.EndToEnd.Tests.Releases.Behaviour;

/// <summary>A container of <c>docker run --rm</c>, in a scripted engine of its own.</summary>
internal sealed class ContainerSender : LineSender
{
    /// <summary>Docker answers 409 for the log of a container while it removes it.</summary>
    private static readonly TimeSpan RemovalTime = TimeSpan.FromSeconds(1);

    private readonly FakeEngine _engine;
    private readonly ConcurrentQueue<LogMessage> _log = new();
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _hasExited;

    private ContainerSender(string name, FakeEngine engine)
        : base(name)
    {
        _engine = engine;
        engine.Put(name);
        engine.Intercept = (context, closed) =>
            IsLog(context.Request.Path) && !_hasExited ? ServeLogAsync(context, closed) : null;
    }

    protected override string Component => "loki.source.docker";

    protected override string Arguments => $$"""
        host    = "{{_engine.Host}}"
        targets = [{ __meta_docker_container_id = "{{Name}}", {{Labels}} }]
        """;

    public static async Task<LineSender> StartAsync(string name) =>
        new ContainerSender(name, await FakeEngine.StartAsync());

    public override Task WriteAsync(string[] lines)
    {
        var now = UnixNanoseconds.Of(TimeProvider.System.GetUtcNow());
        foreach (var line in lines) _log.Enqueue(new LogMessage(false, now++, line + "\n"));
        WakeFollowers();
        return Task.CompletedTask;
    }

    public override async Task ExitAsync()
    {
        _engine.Put(Name, "removing")["FinishedAt"] = $"{TimeProvider.System.GetUtcNow().UtcDateTime:O}";
        _engine.StatusOf = path => IsLog(path) ? StatusCodes.Status409Conflict : 0;
        _hasExited = true;
        WakeFollowers();
        await _engine.EventAsync("die", Name, exitCode: "0");
        await Task.Delay(RemovalTime);
        _engine.Remove(Name);
        _engine.StatusOf = _ => 0;
        await _engine.EventAsync("destroy", Name);
    }

    public override ValueTask DisposeAsync() => _engine.DisposeAsync();

    private static bool IsLog(string path) => path.EndsWith("/logs", StringComparison.Ordinal);

    private void WakeFollowers() =>
        Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    private async Task ServeLogAsync(HttpContext context, CancellationToken closed)
    {
        var query = context.Request.Query;
        var since = query.ContainsKey("since") ? LogText.SinceOf(query) : 0;
        var hasTail = int.TryParse(query["tail"], CultureInfo.InvariantCulture, out var tail);
        var sent = hasTail ? Math.Max(0, _log.Count - tail) : 0;
        while (true)
        {
            var changed = Volatile.Read(ref _changed).Task;
            var isLast = _hasExited || query["follow"] != "1";
            var messages = _log.Skip(sent).ToList();
            sent += messages.Count;
            await context.Response.Body.WriteAsync(LogText.Frames(since, messages), closed);
            await context.Response.Body.FlushAsync(closed);
            if (isLast) return;
            await changed.WaitAsync(closed);
        }
    }
}
