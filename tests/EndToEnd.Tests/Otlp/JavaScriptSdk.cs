using Weir.EndToEnd.Tests.Support;

namespace Weir.EndToEnd.Tests.Otlp;

/// <summary>An application with the OpenTelemetry SDK for JavaScript.</summary>
internal static class JavaScriptSdk
{
    private static readonly Lazy<Task<string>> Folder = new(() => NpmFolder.InstallAsync("Otlp", "JavaScript"));

    /// <summary>Sends numbered log records and spans, and their count.</summary>
    /// <param name="protocol"><c>grpc</c>, <c>proto</c> or <c>json</c>.</param>
    /// <returns>The id of the last trace.</returns>
    public static async Task<string> SendAsync(string service, string protocol, int port, int count) =>
        await NpmFolder.RunAsync("node", await Folder.Value, "send.js", protocol, $"{port}", service, $"{count}");

    /// <summary>Where a script is that finds the SDK.</summary>
    public static async Task<string> LocateAsync(string script) => Path.Combine(await Folder.Value, script);
}
