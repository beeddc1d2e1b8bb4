using System.Net;
using System.Net.Http.Json;
using Weir.EndToEnd.Tests.Support;
using Weir.Protocol.Time;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Releases.Behaviour;

/// <summary>An application that logs, and the source that reads it.</summary>
/// <param name="name">Of its components, and its label <c>job</c>.</param>
internal abstract class LineSender(string name) : IAsyncDisposable
{
    public string Name => name;

    protected string Labels => $"job = \"{name}\", team = \"shop\"";

    protected abstract string Component { get; }

    protected abstract string Arguments { get; }

    /// <summary>The configuration of its source and of a pipeline behind it.</summary>
    public string Describe(string stages, string receiver = "loki.write.out") => $$"""
        {{Component}} "{{name}}" {
          {{Arguments}}
          forward_to = [loki.process.{{name}}.receiver]
        }
        loki.process "{{name}}" {
          {{stages}}
          forward_to = [{{receiver}}.receiver]
        }

        """;

    /// <summary>Called once the node runs.</summary>
    public virtual Task OpenAsync() => Task.CompletedTask;

    public abstract Task WriteAsync(string[] lines);

    /// <summary>Ends right after the last write, and leaves nothing behind.</summary>
    public virtual Task ExitAsync() => DisposeAsync().AsTask();

    public abstract ValueTask DisposeAsync();
}

internal sealed class FileSender(ComparedNode node, string name) : LineSender(name)
{
    private readonly StreamWriter _file = File.CreateText(Path.Combine(node.Folder, $"{name}.log"));

    protected override string Component => "loki.source.file";

    protected override string Arguments =>
        $$"""targets = [{ __path__ = "{{ComparedNode.OwnFolder}}/{{Name}}.log", {{Labels}} }]""";

    public override async Task WriteAsync(string[] lines)
    {
        await _file.WriteLineAsync(string.Join('\n', lines));
        await _file.FlushAsync();
    }

    public override ValueTask DisposeAsync()
    {
        File.Delete(Path.Combine(node.Folder, $"{Name}.log"));
        return _file.DisposeAsync();
    }
}

internal sealed class PushSender(ComparedNode node, string name) : LineSender(name)
{
    private readonly int _port = LoopbackPort.Pick();
    private readonly HttpClient _client = new();

    protected override string Component => "loki.source.api";

    protected override string Arguments => $"http {{\n listen_address = \"127.0.0.1\"\n listen_port = {_port}\n}}";

    public override Task OpenAsync() => node.Process.ListenerAsync($"{Component}.{Name}");

    public override async Task WriteAsync(string[] lines)
    {
        var now = UnixNanoseconds.Of(TimeProvider.System.GetUtcNow());
        var values = lines.Select((line, at) => new[] { $"{now + at}", line });
        var body = new { streams = new[] { new { stream = new { job = Name, team = "shop" }, values } } };
        // Like a real client it retries, because a stalled node answers 503.
        await Eventually.SeeAsync("an accepted push", async () =>
        {
            using var answer = await _client.PostAsJsonAsync($"http://127.0.0.1:{_port}/loki/api/v1/push", body);
            return answer.StatusCode;
        }, status => status == HttpStatusCode.NoContent);
    }

    public override ValueTask DisposeAsync()
    {
        _client.Dispose();
        return ValueTask.CompletedTask;
    }
}
