using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Prometheus;

/// <summary>A real Prometheus that takes remote write.</summary>
public sealed class PrometheusServer : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weir-prometheus-");
    private readonly int _port = LoopbackPort.Pick();
    private readonly HttpClient _client = new() { Timeout = Patience };
    private Process? _process;

    public Uri Address => new($"http://127.0.0.1:{_port}");

    public static async Task<PrometheusServer> StartAsync(string configuration = "global: {}\n")
    {
        var server = new PrometheusServer();
        await File.WriteAllTextAsync(Path.Combine(server._folder.FullName, "prometheus.yml"), configuration);
        await server.ReturnAsync();
        return server;
    }

    /// <summary>Starts it, with all that it had before.</summary>
    public async Task ReturnAsync()
    {
        _process = Process.Start(new ProcessStartInfo("prometheus",
        [
            $"--config.file={_folder.FullName}/prometheus.yml", $"--storage.tsdb.path={_folder.FullName}/data",
            $"--web.listen-address=127.0.0.1:{_port}", "--web.enable-remote-write-receiver", "--log.level=error",
            "--enable-feature=exemplar-storage",
        ]));
        using var late = new CancellationTokenSource(Patience);
        while (true)
        {
            try
            {
                using var answer = await _client.GetAsync(new Uri(Address, "/-/ready"), late.Token);
                if (answer.IsSuccessStatusCode) return;
            }
            catch (HttpRequestException)
            {
                // It does not listen yet.
            }

            await Task.Delay(100, late.Token);
        }
    }

    public async Task ReconfigureAsync(string configuration)
    {
        await LeaveAsync();
        await File.WriteAllTextAsync(Path.Combine(_folder.FullName, "prometheus.yml"), configuration);
        await ReturnAsync();
    }

    /// <summary>Ends it as an operator does.</summary>
    public async Task LeaveAsync()
    {
        if (_process is null) return;
        using (var kill = Process.Start("kill", [$"{_process.Id}"])) await kill.WaitForExitAsync();
        await _process.WaitForExitAsync().WaitAsync(Patience);
        _process.Dispose();
        _process = null;
    }

    /// <summary>All samples of a selector over the last hour, by series: time in milliseconds and value.</summary>
    public async Task<Dictionary<string, List<(long Timestamp, string Value)>>> SamplesAsync(string selector)
    {
        using var answer = JsonDocument.Parse(await _client.GetStringAsync(
            new Uri(Address, $"/api/v1/query?query={Uri.EscapeDataString($"{selector}[1h]")}")));
        return answer.RootElement.GetProperty("data").GetProperty("result").EnumerateArray().ToDictionary(
            series => series.GetProperty("metric").GetProperty("series").GetString()!,
            series => series.GetProperty("values").EnumerateArray().Select(value =>
                ((long)Math.Round(value[0].GetDouble() * 1000), value[1].GetString()!)).ToList());
    }

    /// <summary>The value of a query that gives one number; 0 where it gives none.</summary>
    public async Task<double> NumberAsync(string query)
    {
        using var answer = JsonDocument.Parse(await _client.GetStringAsync(
            new Uri(Address, $"/api/v1/query?query={Uri.EscapeDataString(query)}")));
        var result = answer.RootElement.GetProperty("data").GetProperty("result").EnumerateArray().ToArray();
        return result.Length == 0
            ? 0 : double.Parse(result[0].GetProperty("value")[1].GetString()!, CultureInfo.InvariantCulture);
    }

    /// <summary>Whether a query gives anything.</summary>
    public async Task<bool> HasAnswerAsync(string query)
    {
        using var answer = await _client.GetAsync(
            new Uri(Address, $"/api/v1/query?query={Uri.EscapeDataString(query)}"));
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, $"{query}: {text}");
        using var json = JsonDocument.Parse(text);
        return json.RootElement.GetProperty("data").GetProperty("result").GetArrayLength() > 0;
    }

    /// <summary>The labels of all exemplars of a selector, as JSON.</summary>
    public async Task<IReadOnlyList<string>> ExemplarsAsync(string selector)
    {
        using var answer = JsonDocument.Parse(await _client.GetStringAsync(new Uri(
            Address, $"/api/v1/query_exemplars?query={Uri.EscapeDataString(selector)}&start=0&end=99999999999")));
        return
        [
            .. from series in answer.RootElement.GetProperty("data").EnumerateArray()
               from exemplar in series.GetProperty("exemplars").EnumerateArray()
               select exemplar.GetProperty("labels").GetRawText(),
        ];
    }

    /// <summary>Waits until a query gives this number.</summary>
    /// <param name="told">What is said where it does not.</param>
    public async Task UntilAsync(string query, double wanted, TimeSpan patience, Func<string> told)
    {
        using var late = new CancellationTokenSource(patience);
        while (await NumberAsync(query) is var there && there != wanted)
        {
            Assert.False(late.IsCancellationRequested, $"{query} is {there}, not {wanted}\n{told()}");
            await Task.Delay(200, CancellationToken.None);
        }
    }

    /// <summary>Waits until it has every sample that was sent, with its own time and value, and no other.</summary>
    /// <param name="series">How many the sender has.</param>
    /// <param name="told">What is said where some are missing.</param>
    public async Task ArrivedAsync(SampleSender sender, int series, TimeSpan patience, Func<string> told)
    {
        const string Count = "sum(count_over_time(numbered[1h]))";
        using var late = new CancellationTokenSource(patience);
        var wanted = (double)sender.Sent * series;
        while (await NumberAsync(Count) is var there && there < wanted)
        {
            Assert.False(late.IsCancellationRequested, $"of {wanted} samples {there} are there\n{told()}");
            await Task.Delay(200, CancellationToken.None);
        }

        var stored = await SamplesAsync("numbered");
        Assert.Equal(series, stored.Count);
        Assert.All(stored.Values, samples => Assert.Equal(sender.Expected, samples));
    }

    public async ValueTask DisposeAsync()
    {
        await LeaveAsync();
        _client.Dispose();
        _folder.Delete(recursive: true);
    }
}
