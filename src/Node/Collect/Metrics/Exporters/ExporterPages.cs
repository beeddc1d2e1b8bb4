using System.Buffers;
using System.Collections.Concurrent;
using Weir.Node.OperatingSystem;
using Weir.Protocol.Prometheus;

namespace Weir.Node.Collect.Metrics.Exporters;

/// <summary>The exporters that run in this process, by component id. Their metrics pages are scraped without a socket,
/// and also served by the admin API.</summary>
internal sealed class ExporterPages(HostNameForm hostNameForm = HostNameForm.Full)
{
    /// <summary>The address of targets that are scraped in process, as Alloy names it.</summary>
    public const string Address = "alloy.internal:12345";

    /// <summary>The path prefix of all metrics pages.</summary>
    public const string Prefix = "/api/v0/component/";

    private const string Suffix = "/metrics";

    private readonly ConcurrentDictionary<string, Page> _pages = new(StringComparer.Ordinal);

    /// <summary>The <c>instance</c> label of the exporters that describe this host.</summary>
    public string Instance => HostName.Read(hostNameForm).Instance;

    /// <summary>Returns the URL path of an exporter's metrics, both for in-process scrapes and in the admin
    /// API.</summary>
    public static string PathOf(string id) => Prefix + id + Suffix;

    /// <returns>The component's id, or "" if the path is not that of a metrics page.</returns>
    public static string IdOf(string path) =>
        path.StartsWith(Prefix, StringComparison.Ordinal) && path.EndsWith(Suffix, StringComparison.Ordinal)
        && path.Length > Prefix.Length + Suffix.Length ? path[Prefix.Length..^Suffix.Length] : "";

    /// <summary>Returns the labels of the scrape target through which <c>prometheus.scrape</c> reads an exporter's
    /// metrics.</summary>
    public static Dictionary<string, string> TargetOf(string id, string job) => new(StringComparer.Ordinal)
    {
        ["__address__"] = Address,
        ["__metrics_path__"] = PathOf(id),
        ["job"] = job,
    };

    /// <param name="id">The component's id, such as <c>prometheus.exporter.unix.default</c>.</param>
    /// <returns>The registration. Dispose it when the exporter stops.</returns>
    public IDisposable Add(string id, IMetricsExporter exporter)
    {
        var one = new SemaphoreSlim(1, 1);
        return Add(id, async (_, page, cancel) =>
        {
            await one.WaitAsync(cancel);
            try
            {
                await exporter.WriteAsync(page, cancel);
                return "";
            }
            finally
            {
                one.Release();
            }
        });
    }

    /// <summary>Registers a multi-target exporter, which probes the target that each scrape names.</summary>
    /// <returns>The registration. Dispose it when the exporter stops.</returns>
    public IDisposable Add(string id, IProber prober) => Add(id, async (query, page, cancel) =>
    {
        var found = new FamilyPage();
        var problem = await prober.ProbeAsync(query, found, cancel);
        if (problem.Length == 0) found.MoveTo(page);
        return problem;
    });

    /// <summary>Writes the exporter's metrics as they are now, in the Prometheus text format.</summary>
    /// <returns>An error message, or "" if the page was written.</returns>
    public ValueTask<string> WriteAsync(
        string id, PageQuery query, IBufferWriter<byte> destination, CancellationToken cancel) =>
        _pages.TryGetValue(id, out var page)
            ? page.Write(query, new ExpositionWriter(destination), cancel)
            : ValueTask.FromResult($"exporter {id} is not running");

    private Page Add(string id, Func<PageQuery, ExpositionWriter, CancellationToken, ValueTask<string>> write)
    {
        var page = new Page(this, id, write);
        _pages[id] = page;
        return page;
    }

    private sealed class Page(
        ExporterPages pages, string id, Func<PageQuery, ExpositionWriter, CancellationToken, ValueTask<string>> write)
        : IDisposable
    {
        public Func<PageQuery, ExpositionWriter, CancellationToken, ValueTask<string>> Write => write;

        public void Dispose() => pages._pages.TryRemove(new KeyValuePair<string, Page>(id, this));
    }
}
