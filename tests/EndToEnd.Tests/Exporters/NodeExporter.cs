using System.Diagnostics;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Exporters;

/// <summary>The original exporter, in a process of its own.</summary>
internal sealed class NodeExporter : IDisposable
{
    private const string Binary = "prometheus-node-exporter";
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly Process _process;
    private readonly HttpClient _client;

    private NodeExporter(Process process, int port) =>
        (_process, _client) = (process, new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") });

    /// <summary>Starts it and waits until it listens.</summary>
    public static async Task<NodeExporter> StartAsync(params string[] arguments)
    {
        var port = LoopbackPort.Pick();
        var start = new ProcessStartInfo(Binary, [$"--web.listen-address=127.0.0.1:{port}", .. arguments])
        {
            RedirectStandardError = true,
        };
        var process = Process.Start(start) ?? throw new InvalidOperationException($"{Binary} does not start");
        var listens = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        process.ErrorDataReceived += (_, line) =>
        {
            if (line.Data?.Contains("Listening on", StringComparison.Ordinal) == true) listens.TrySetResult();
        };
        process.BeginErrorReadLine();
        await listens.Task.WaitAsync(Patience);
        return new NodeExporter(process, port);
    }

    /// <summary>Reads the page as it is now.</summary>
    public async Task<MetricsPage> ReadAsync() => new(await _client.GetStringAsync("/metrics"));

    public void Dispose()
    {
        _client.Dispose();
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
