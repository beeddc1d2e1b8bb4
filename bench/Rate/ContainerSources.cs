using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Text;
using System.Threading.Channels;

namespace Weir.Bench.Rate;

/// <summary>Containers of an engine that has nothing but their logs: its own cost is not Docker's.</summary>
internal sealed class ContainerSources : ISources
{
    private readonly string _socket;
    private readonly int _count;
    private readonly WebApplication _engine;
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentBag<ChannelWriter<byte[]>>[] _readers;

    private ContainerSources(string folder, int count)
    {
        _socket = Path.Combine(folder, "docker.sock");
        _count = count;
        _readers = [.. Enumerable.Range(0, count).Select(_ => new ConcurrentBag<ChannelWriter<byte[]>>())];
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.ListenUnixSocket(_socket));
        _engine = builder.Build();
        _engine.Run(AnswerAsync);
    }

    public static async Task<ContainerSources> StartAsync(string folder, int count)
    {
        var sources = new ContainerSources(folder, count);
        await sources._engine.StartAsync();
        return sources;
    }

    public string Configuration(string receiver) =>
        $$"""
        discovery.docker "rate" {
        	host = "unix://{{_socket}}"
        }

        discovery.relabel "rate" {
        	targets = discovery.docker.rate.targets

        	rule {
        		source_labels = ["__meta_docker_container_name"]
        		target_label  = "container"
        	}
        }

        loki.source.docker "rate" {
        	host       = "unix://{{_socket}}"
        	targets    = discovery.relabel.rate.output
        	forward_to = [{{receiver}}]
        }

        """;

    public async Task ReadByAsync(int processes)
    {
        while (_readers.Any(readers => readers.Count < processes)) await Task.Delay(TimeSpan.FromMilliseconds(20));
    }

    public void Write(int source, ReadOnlySpan<byte> lines)
    {
        // A frame a line: the stream (1 is stdout), three zeros, the length; then the time, a space and the line.
        var time = Encoding.ASCII.GetBytes($"{TimeProvider.System.GetUtcNow().UtcDateTime:O} ");
        for (int length; (length = lines.IndexOf((byte)'\n') + 1) > 0; lines = lines[length..])
        {
            var frame = new byte[8 + time.Length + length];
            frame[0] = 1;
            BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(4), frame.Length - 8);
            time.CopyTo(frame, 8);
            lines[..length].CopyTo(frame.AsSpan(8 + time.Length));
            foreach (var reader in _readers[source]) reader.TryWrite(frame);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _engine.DisposeAsync();
        _stop.Dispose();
    }

    private async Task AnswerAsync(HttpContext context)
    {
        var parts = context.Request.Path.Value!.Trim('/').Split('/');
        try
        {
            switch (parts[0].StartsWith("v1.", StringComparison.Ordinal) ? parts[1..] : parts)
            {
                case ["_ping"]:
                    context.Response.Headers["Api-Version"] = "1.47";
                    break;
                case ["networks"]:
                    await context.Response.WriteAsync("[]");
                    break;
                case ["containers", "json"]:
                    var listed = Enumerable.Range(0, context.Request.Query["limit"] == "1" ? 1 : _count);
                    await context.Response.WriteAsync($"[{string.Join(',', listed.Select(Describe))}]");
                    break;
                case ["events"]:
                    await context.Response.Body.FlushAsync();
                    await Task.Delay(Timeout.Infinite, _stop.Token);
                    break;
                case ["containers", var id, "json"]:
                    await context.Response.WriteAsync($$"""
                        {
                          "Id": "{{id}}", "Name": "/c{{id}}", "Config": { "Tty": false },
                          "State": { "Status": "running", "Running": true }
                        }
                        """);
                    break;
                case ["containers", _, "logs"] when context.Request.Query["follow"] == "0":
                    break; // it keeps no lines
                case ["containers", var id, "logs"]:
                    await FollowAsync(int.Parse(id), context.Response.Body);
                    break;
                default:
                    context.Response.StatusCode = StatusCodes.Status404NotFound;
                    break;
            }
        }
        catch (OperationCanceledException)
        {
            // The end.
        }
    }

    /// <summary>Promtail discovers only containers that have a network.</summary>
    private static string Describe(int id) => $$"""
        {
          "Id": "{{id}}", "Names": ["/c{{id}}"], "State": "running", "HostConfig": { "NetworkMode": "bridge" },
          "NetworkSettings": { "Networks": { "bridge": { "IPAddress": "127.0.0.1" } } }
        }
        """;

    private async Task FollowAsync(int source, Stream body)
    {
        var frames = Channel.CreateUnbounded<byte[]>();
        await body.FlushAsync(_stop.Token);
        _readers[source].Add(frames.Writer);
        await foreach (var frame in frames.Reader.ReadAllAsync(_stop.Token))
        {
            await body.WriteAsync(frame, _stop.Token);
            await body.FlushAsync(_stop.Token);
        }
    }
}
