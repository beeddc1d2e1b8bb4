using Weir.EndToEnd.Tests.Support;

namespace Weir.EndToEnd.Tests.Exporters;

/// <summary>A node with one exporter.</summary>
internal sealed class ExporterTrial : IAsyncDisposable
{
    private readonly string _folder;
    private readonly WeirProcess _weir;
    private readonly string _component;
    private readonly HttpClient _client = new();

    /// <param name="component">Its name; its label is <c>t</c>.</param>
    /// <param name="body">Its arguments and blocks.</param>
    public ExporterTrial(string component, string body)
    {
        _component = component;
        _folder = Directory.CreateTempSubdirectory("weir-exporter-").FullName;
        var configuration = Path.Combine(_folder, "config.alloy");
        File.WriteAllText(configuration, $"{component} \"t\" {{\n{body}\n}}\n");
        _weir = WeirProcess.Start(configuration, Path.Combine(_folder, "data"));
    }

    public async Task<MetricsPage> ReadAsync()
    {
        var page = new Uri(await _weir.AddressAsync(), $"api/v0/component/{_component}.t/metrics");
        return new MetricsPage(await _client.GetStringAsync(page));
    }

    /// <summary>Reads pages until one fits.</summary>
    /// <param name="what">What is waited for.</param>
    public async Task<MetricsPage> UntilAsync(string what, Func<MetricsPage, bool> fits)
    {
        using var late = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        while (true)
        {
            var page = await ReadAsync();
            if (fits(page)) return page;
            Assert.False(late.IsCancellationRequested, $"{what} is missing in:\n{page.Text}");
            await Task.Delay(200, CancellationToken.None);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _weir.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }
}
