using System.Buffers;
using System.Text;
using System.Text.Json;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;

namespace Weir.Node.Operate.Requests;

/// <summary>The server-sent events of a slow request with <c>progress=true</c>: its progress, and then its report.
/// </summary>
internal static class ProgressEvents
{
    public const string Progress = "progress", Report = "report", Failure = "failure";

    private const string EventPrefix = "event: ", DataPrefix = "data: ";

    public static ApiParameter DescribeParameter() => ApiParameter.Flag(
        "progress", "Respond with server-sent events: progress, and then a report with the usual response.");

    public static async Task SendAsync<T>(HttpContext context, string name, T data)
    {
        if (!context.Response.HasStarted)
        {
            context.Response.ContentType = "text/event-stream; charset=utf-8";
            context.Response.Headers.CacheControl = "no-cache";
            context.Response.Headers["X-Accel-Buffering"] = "no";
        }

        var buffer = new ArrayBufferWriter<byte>();
        buffer.Write(Encoding.UTF8.GetBytes($"{EventPrefix}{name}\n{DataPrefix}"));
        await using (var json = new Utf8JsonWriter(buffer, new JsonWriterOptions { Encoder = JsonText.Encoder }))
            JsonText.Write(json, data);
        buffer.Write("\n\n"u8);
        await context.Response.Body.WriteAsync(buffer.WrittenMemory, context.RequestAborted);
        await context.Response.Body.FlushAsync(context.RequestAborted);
    }

    /// <param name="showProgress">Gets the JSON of each progress event.</param>
    /// <returns>The JSON of the report.</returns>
    /// <exception cref="AdminRefusalException">The node rejected the request, or sent no report.</exception>
    public static async Task<byte[]> ReadAsync(
        AdminClient client, string path, Action<byte[]> showProgress, CancellationToken cancel)
    {
        using var events = new StreamReader(await client.OpenAsync(path, cancel));
        var name = "";
        while (await events.ReadLineAsync(cancel) is { } line)
        {
            if (line.StartsWith(EventPrefix, StringComparison.Ordinal)) name = line[EventPrefix.Length..];
            if (!line.StartsWith(DataPrefix, StringComparison.Ordinal)) continue;
            var json = Encoding.UTF8.GetBytes(line[DataPrefix.Length..]);
            if (name == Report) return json;
            if (name == Progress) showProgress(json);
            if (name == Failure) throw new AdminRefusalException(Readable.Line(JsonText.Read<string>(json)));
        }

        throw new AdminRefusalException("the node closed the connection before the report was complete: try again");
    }
}
