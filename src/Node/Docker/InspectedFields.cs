using System.Buffers;
using System.Text.Json;

namespace Weir.Node.Docker;

/// <summary>Reduces the details of a container to the fields that Weir uses.</summary>
/// <remarks>Docker.DotNet rejects the whole response when one value does not fit its model, such as a
/// <c>StopTimeout</c> beyond the range of <see cref="TimeSpan"/>.</remarks>
internal static class InspectedFields
{
    private static readonly HashSet<string> Used = new(StringComparer.OrdinalIgnoreCase)
    {
        "Id", "Name", "Created", "RestartCount", "Config", "Config.Tty", "Config.Env", "Config.Image",
        "State", "State.Status", "State.Running", "State.Pid", "State.StartedAt", "State.FinishedAt",
        "HostConfig", "HostConfig.LogConfig", "HostConfig.LogConfig.Type",
    };

    /// <exception cref="JsonException">The response is not JSON.</exception>
    public static byte[] Select(byte[] response)
    {
        using var document = JsonDocument.Parse(response);
        var selected = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(selected)) Copy(document.RootElement, "", writer);
        return selected.WrittenSpan.ToArray();
    }

    private static void Copy(JsonElement value, string prefix, Utf8JsonWriter writer)
    {
        if (value.ValueKind != JsonValueKind.Object)
        {
            value.WriteTo(writer);
            return;
        }

        writer.WriteStartObject();
        foreach (var field in value.EnumerateObject().Where(field => Used.Contains(prefix + field.Name)))
        {
            writer.WritePropertyName(field.Name);
            Copy(field.Value, $"{prefix}{field.Name}.", writer);
        }

        writer.WriteEndObject();
    }
}
