using System.Buffers;
using System.Text;
using Weir.Node.Collect.Discovery;
using Weir.Node.Collect.Metrics.Exporters;
using Weir.Node.Collect.Metrics.Exporters.Blackbox;
using Weir.Routing.Configuration.Values;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Metrics.Exporters.Blackbox;

/// <summary>A component with modules, asked as a scrape asks it.</summary>
internal sealed class BlackboxRig(string modules) : IAsyncDisposable
{
    private const string Id = "prometheus.exporter.blackbox.rig";

    private readonly ExporterPages _pages = new();
    private readonly RecordingHost _host = new(Id);
    private BlackboxComponent? _component;

    /// <summary>The last probe's problem; null where it succeeded.</summary>
    public string? Problem => Status.Problem;

    public ProbeStatus Status => Assert.Single((IReadOnlyList<ProbeStatus>)_component!.Status!);

    public async Task<IReadOnlyList<IReadOnlyDictionary<string, string>>> ApplyAsync(params ProbeTarget[] targets)
    {
        _component = new BlackboxComponent(_host, _pages);
        await _component.ApplyAsync(
            (object)new BlackboxOptions { Configuration = new Secret(modules), Targets = targets }, default);
        return (await _host.ExportedAsync<DiscoveredTargets>("targets", _ => true)).Targets;
    }

    /// <returns>The page's samples; those of time and chance as <c>…</c>.</returns>
    public async Task<IReadOnlyList<string>> ProbeAsync(string target, string module, bool isForeign = false)
    {
        if (_component is null) await ApplyAsync();
        var page = new ArrayBufferWriter<byte>();
        var query = new PageQuery(target, module, TimeSpan.FromSeconds(30), isForeign);
        var problem = await _pages.WriteAsync(Id, query, page, default);
        if (problem.Length > 0) return [problem];
        return
        [
            .. Encoding.UTF8.GetString(page.WrittenSpan).Split('\n').Where(line => line.Length > 0 && line[0] != '#')
                .Select(line => line.Contains("seconds", StringComparison.Ordinal)
                    || line.Contains("_hash", StringComparison.Ordinal) ? line[..line.LastIndexOf(' ')] + " …" : line),
        ];
    }

    public async ValueTask DisposeAsync()
    {
        if (_component is not null) await _component.DisposeAsync();
    }
}
