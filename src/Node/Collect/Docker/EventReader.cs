using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using Docker.DotNet.Models;

namespace Weir.Node.Collect.Docker;

/// <summary>Reads the engine's stream of JSON events, with backpressure and a size limit.</summary>
internal static class EventReader
{
    /// <summary>The size limit of one event. It is large because an event carries its container's labels.</summary>
    public const int EventBytesMax = 1024 * 1024;

    /// <summary>The attribute with the result of a Podman health check.</summary>
    public const string HealthAttribute = "health_status";

    /// <param name="take">Gets each event, in order. The stream is not read meanwhile.</param>
    /// <exception cref="JsonException">The stream is not valid JSON events.</exception>
    public static async Task ReadAsync(
        Stream body, Func<Message, CancellationToken, ValueTask> take, CancellationToken cancel)
    {
        var pipe = PipeReader.Create(body);
        try
        {
            while (await pipe.ReadAsync(cancel) is { IsCompleted: false, Buffer: var unread })
            {
                while (TryParse(ref unread, out var change))
                    if (change is not null) await take(change, cancel);
                if (unread.Length > EventBytesMax)
                    throw new DockerException($"GET /events: an event is longer than {EventBytesMax} bytes");
                pipe.AdvanceTo(unread.Start, unread.End);
            }
        }
        finally
        {
            await pipe.CompleteAsync();
        }
    }

    /// <returns>False if the next event is incomplete.</returns>
    private static bool TryParse(ref ReadOnlySequence<byte> unread, out Message? change)
    {
        var json = new Utf8JsonReader(unread, isFinalBlock: false, default);
        change = null;
        if (!JsonDocument.TryParseValue(ref json, out var document)) return false;
        using (document)
        {
            change = document.Deserialize(EngineJson.Default.Message);
            // Podman's HealthStatus field is missing from Docker.DotNet's model, so copy it to the attributes.
            if (change?.Actor?.Attributes is { } attributes
                && document.RootElement.TryGetProperty("HealthStatus", out var health)
                && health.ValueKind == JsonValueKind.String) attributes[HealthAttribute] = health.GetString()!;
        }

        unread = unread.Slice(json.BytesConsumed);
        return true;
    }
}
