using System.Text.Json;
using System.Text.Json.Serialization;
using Docker.DotNet.Models;

namespace Weir.Node.Collect.Docker;

/// <summary>The part of the Engine API that Weir reads. Docker.DotNet's own JSON context covers the whole API, whose
/// type tables would take 4 MB of private memory in the native build.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata, Converters = [typeof(TimeConverter)])]
[JsonSerializable(typeof(ContainerListResponse[]))]
[JsonSerializable(typeof(ListedNetwork[]))]
[JsonSerializable(typeof(Message))]
[JsonSerializable(typeof(ContainerDetails))]
[JsonSerializable(typeof(ContainerUsage))]
[JsonSerializable(typeof(EngineInfo))]
internal sealed partial class EngineJson : JsonSerializerContext
{
    /// <summary>Reads a time as Unix seconds, which container lists use, or as RFC 3339, which other responses
    /// use.</summary>
    private sealed class TimeConverter : JsonConverter<DateTime>
    {
        public override DateTime Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
            reader.TokenType == JsonTokenType.Number
                ? System.DateTime.UnixEpoch.AddSeconds(reader.GetInt64()) : reader.GetDateTime();

        public override void Write(Utf8JsonWriter writer, DateTime value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value);
    }
}
