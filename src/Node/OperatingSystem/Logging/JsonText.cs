using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Weir.Node.OperatingSystem.Logging;

/// <summary>Weir's JSON settings. Characters are escaped as little as possible, for readability, which is safe because
/// no web page shows the JSON without escaping it.</summary>
/// <remarks>Types are written and read by generated code: <see cref="JsonTypes"/> lists them. Deserialize only structs,
/// such as <see cref="JsonElement"/>, asynchronously. All classes share one instantiation of generic code, so a single
/// asynchronous call for a class makes the native build include async state machines for every class, which adds 2.3
/// MiB to its type tables.</remarks>
internal static class JsonText
{
    public static JavaScriptEncoder Encoder => JavaScriptEncoder.UnsafeRelaxedJsonEscaping;

    /// <summary>The options for responses of the admin API.</summary>
    public static JsonSerializerOptions Answers { get; } = Create(JsonNamingPolicy.SnakeCaseLower, isIndented: true);

    /// <summary>The options for the overview that the web UI loads. Its names are camel-case, so that the UI's
    /// JavaScript can use them without conversion.</summary>
    public static JsonSerializerOptions PageAnswers { get; } = Create(JsonNamingPolicy.CamelCase, isIndented: true);

    /// <summary>The options for JSON that other programs write and read: camel-case names, and no line
    /// breaks.</summary>
    public static JsonSerializerOptions Foreign { get; } = Create(JsonNamingPolicy.CamelCase, isIndented: false);

    /// <param name="options">Null for <see cref="Answers"/>.</param>
    public static JsonTypeInfo<T> TypeOf<T>(JsonSerializerOptions? options = null) =>
        (JsonTypeInfo<T>)(options ?? Answers).GetTypeInfo(typeof(T));

    public static string Write<T>(T value) => JsonSerializer.Serialize(value, TypeOf<T>());

    public static void Write<T>(Utf8JsonWriter json, T value) => JsonSerializer.Serialize(json, value, TypeOf<T>());

    public static byte[] ToBytes<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, TypeOf<T>());

    /// <exception cref="JsonException">The JSON is invalid, is null, or does not match the type.</exception>
    public static T Read<T>(ReadOnlySpan<byte> json, JsonSerializerOptions? options = null) =>
        JsonSerializer.Deserialize(json, TypeOf<T>(options)) ?? throw new JsonException("unexpected null");

    /// <exception cref="JsonException">The JSON does not match the type.</exception>
    public static T? Read<T>(JsonElement json, JsonSerializerOptions? options = null) =>
        json.Deserialize(TypeOf<T>(options));

    /// <summary>Reads the body of a request.</summary>
    /// <exception cref="JsonException">The body is invalid JSON, or does not match the type.</exception>
    /// <exception cref="InvalidOperationException">Its content type is not JSON.</exception>
    public static async Task<T?> ReadAsync<T>(HttpRequest request) =>
        Read<T>(await request.ReadFromJsonAsync(TypeOf<JsonElement>()));

    private static JsonSerializerOptions Create(JsonNamingPolicy names, bool isIndented) =>
        new(JsonSerializerDefaults.Web)
        {
            Encoder = Encoder,
            WriteIndented = isIndented,
            PropertyNamingPolicy = names,
            Converters = { new Seconds() },
        };

    /// <summary>Converts durations to and from numbers of seconds, the unit used in all responses.</summary>
    private sealed class Seconds : JsonConverter<TimeSpan>
    {
        public override TimeSpan Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
            TimeSpan.FromSeconds(reader.GetDouble());

        public override void Write(Utf8JsonWriter writer, TimeSpan value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(value.TotalSeconds);
    }
}
