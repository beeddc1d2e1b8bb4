using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Weir.Node.Tests.Collect.Docker;
using Weir.Protocol.Time;

namespace Weir.EndToEnd.Tests.Docker.Engines;

/// <summary>The engine of the unit tests, with the log of the reader's simulation. It behaves like Docker 28,
/// which no stable Debian has.</summary>
public sealed class StandInEngine : IScenarioEngine, IAsyncLifetime
{
    private const string Id = "subject";

    private FakeEngine _engine = null!;
    private SimulatedLog _log = new(0, 1);
    private ContainerOptions _options = new();

    public string Host => _engine.Host;

    public async Task InitializeAsync()
    {
        _engine = await FakeEngine.StartAsync();
        _engine.ApiVersion = "1.51";
        _engine.Intercept = (context, closed) =>
        {
            if (context.Request.Path != $"/containers/{Id}/logs") return null;
            var query = context.Request.Query;
            var tail = int.TryParse(query["tail"], out var lines) ? lines : 0;
            var body = _log.Open(LogText.SinceOf(query), query["follow"] == "1", tail);
            return body is null ? null : SendAsync(body, context.Response, closed);
        };
    }

    public Task DisposeAsync() => _engine.DisposeAsync().AsTask();

    public Task RunAsync(ContainerOptions options)
    {
        _options = options;
        _log = new SimulatedLog(options.FileBytes, filesMax: 50, options.IsTerminal) { HidesDamage = true };
        return StartAgainAsync();
    }

    public Task WriteAsync(string text)
    {
        foreach (var line in Regex.Split(text, "(?<=\n)"))
            _log.Write(new LogMessage(false, UnixNanoseconds.Of(TimeProvider.System.GetUtcNow()), line));
        return Task.CompletedTask;
    }

    public Task ExitAsync()
    {
        if (_options.RemovesItself) return RemoveAsync();
        _log.Stop(isRemoved: false);
        return ChangeAsync("exited", "FinishedAt", "die");
    }

    public Task StartAgainAsync()
    {
        _log.Start();
        return ChangeAsync("running", "StartedAt", "start");
    }

    public Task RemoveAsync()
    {
        _engine.Remove(Id);
        _log.Stop(isRemoved: true);
        return TellAsync("destroy");
    }

    public Task TruncateAsync() => Task.Run(_log.Truncate);

    public Task DamageAsync() => Task.Run(_log.Damage);

    private static async Task SendAsync(Stream body, HttpResponse answer, CancellationToken closed)
    {
        await using var owned = body;
        await answer.Body.FlushAsync(closed);
        var buffer = new byte[16 * 1024];
        for (int read; (read = await body.ReadAsync(buffer, closed)) > 0;)
            await answer.Body.WriteAsync(buffer.AsMemory(0, read), closed);
    }

    private Task ChangeAsync(string state, string timeField, string action)
    {
        var options = new JsonObject();
        if (_options.FileBytes > 0) options["max-size"] = $"{_options.FileBytes}";
        var container = FakeEngine.Describe(Id, state, _options.IsTerminal);
        container[timeField] = $"{TimeProvider.System.GetUtcNow():O}";
        container["LogConfig"] = new JsonObject { ["Type"] = "json-file", ["Config"] = options };
        _engine.Put(container);
        return TellAsync(action);
    }

    /// <summary>A listener may have left with its node just now.</summary>
    private async Task TellAsync(string action) =>
        await Record.ExceptionAsync(() => _engine.EventAsync(action, Id, exitCode: "0"));
}
