using System.Buffers;
using System.Text;
using Weir.Node.Collect.Metrics.Exporters;
using Weir.Protocol.Prometheus;

namespace Weir.Node.Tests.Collect.Metrics.Exporters;

internal static class Pages
{
    /// <summary>The exporter's page as text.</summary>
    public static async Task<string> ReadAsync(IMetricsExporter exporter)
    {
        var page = new ArrayBufferWriter<byte>();
        await exporter.WriteAsync(new ExpositionWriter(page), CancellationToken.None);
        return Encoding.UTF8.GetString(page.WrittenSpan);
    }

    /// <summary>The page of a component, as a scrape of 10 seconds asks for it.</summary>
    public static async Task<string> ReadAsync(ExporterPages pages, string id, string query = "")
    {
        var page = new ArrayBufferWriter<byte>();
        var asked = PageQuery.Parse(query, TimeSpan.FromSeconds(10), isForeign: false);
        Assert.Equal("", await pages.WriteAsync(id, asked, page, CancellationToken.None));
        return Encoding.UTF8.GetString(page.WrittenSpan);
    }
}
