using System.Buffers;
using System.Globalization;
using System.Text.Json;
using Weir.Node.OperatingSystem.Logging;
using Weir.Protocol.Batches;

namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>Writes responses in the format of Loki's API.</summary>
internal static class LokiAnswer
{
    private const string Warnings = "warnings";

    /// <summary>Sets a warning for the response, which Grafana shows with the result.</summary>
    public static void Warn(HttpContext context, string warning) => context.Items[Warnings] = warning;

    /// <summary>Writes the response <c>{"status":"success","data":…}</c>.</summary>
    public static async Task WriteAsync(HttpContext context, Action<Utf8JsonWriter> data)
    {
        var buffer = new ArrayBufferWriter<byte>(16 * 1024);
        using (var json = new Utf8JsonWriter(buffer, new JsonWriterOptions { Encoder = JsonText.Encoder }))
        {
            json.WriteStartObject();
            json.WriteString("status", "success");
            json.WritePropertyName("data");
            data(json);
            if (context.Items[Warnings] is string warning)
            {
                json.WriteStartArray(Warnings);
                json.WriteStringValue(warning);
                json.WriteEndArray();
            }

            json.WriteEndObject();
        }

        context.Response.ContentType = "application/json; charset=utf-8";
        await context.Response.Body.WriteAsync(buffer.WrittenMemory, context.RequestAborted);
    }

    /// <summary>Writes the response with the result of a query.</summary>
    /// <param name="type">streams, matrix or vector.</param>
    /// <param name="flag">The encoding flag that the client has requested; "" for the usual format.</param>
    public static Task WriteResultAsync(
        HttpContext context, string type, Action<Utf8JsonWriter> elements, string flag = "") =>
        WriteAsync(context, json =>
        {
            json.WriteStartObject();
            json.WriteString("resultType", type);
            if (flag.Length > 0)
            {
                json.WriteStartArray("encodingFlags");
                json.WriteStringValue(flag);
                json.WriteEndArray();
            }

            json.WriteStartArray("result");
            elements(json);
            json.WriteEndArray();
            json.WriteStartObject("stats");
            json.WriteEndObject();
            json.WriteEndObject();
        });

    public static void WriteLabels(Utf8JsonWriter json, string name, IReadOnlyDictionary<string, string> labels)
    {
        json.WriteStartObject(name);
        foreach (var (label, value) in labels.OrderBy(label => label.Key, StringComparer.Ordinal))
            json.WriteString(label, value);
        json.WriteEndObject();
    }

    public static void WriteLabels(Utf8JsonWriter json, LabelSet labels)
    {
        json.WriteStartObject();
        foreach (var (name, value) in labels.Labels) json.WriteString(name, value);
        json.WriteEndObject();
    }

    /// <summary>Responds with 400 and the reason.</summary>
    public static Task RefuseAsync(HttpContext context, string reason) =>
        AdminServer.TextAsync(context, StatusCodes.Status400BadRequest, reason);

    /// <summary>All values of a parameter, from the URL and from a posted form.</summary>
    public static async Task<IReadOnlyList<string>> ParametersAsync(HttpContext context, params string[] names)
    {
        var values = new List<string>();
        var form = context.Request.HasFormContentType ? await context.Request.ReadFormAsync() : null;
        foreach (var name in names)
        {
            values.AddRange(context.Request.Query[name].OfType<string>());
            if (form is not null) values.AddRange(form[name].OfType<string>());
        }

        return values;
    }
}
