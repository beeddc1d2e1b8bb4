using System.Buffers;
using System.Text;
using Weir.Node.Metrics.Exporters;
using Weir.Protocol.Prometheus;

namespace Weir.Node.Tests.Metrics.Exporters;

internal static class Pages
{
    /// <summary>The exporter's page as text.</summary>
    public static async Task<string> ReadAsync(IMetricsExporter exporter)
    {
        var page = new ArrayBufferWriter<byte>();
        await exporter.WriteAsync(new ExpositionWriter(page), CancellationToken.None);
        return Encoding.UTF8.GetString(page.WrittenSpan);
    }
}
