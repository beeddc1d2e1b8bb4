using System.Runtime.InteropServices;
using Weir.Protocol.Prometheus;

namespace Weir.Node.Collect.Metrics.Exporters;

/// <summary>Writes an exporter's build info metric, such as <c>process_exporter_build_info</c>, by which dashboards
/// find exporters.</summary>
internal static class BuildInfo
{
    /// <summary>Weir's version.</summary>
    public static string Version { get; } = typeof(BuildInfo).Assembly.GetName().Version?.ToString(3) ?? "";

    /// <param name="exporter">The name of the original exporter, such as <c>process_exporter</c>.</param>
    public static void Write(ExpositionWriter page, string exporter)
    {
        var name = exporter + "_build_info";
        page.Head(name, "Always 1; the labels identify the build that serves these metrics.", "gauge");
        page.Sample(name, 1,
            ("branch", ""), ("goarch", RuntimeInformation.ProcessArchitecture == Architecture.X64 ? "amd64" : "arm64"),
            ("goos", "linux"), ("goversion", ""), ("revision", ""), ("tags", ""), ("version", Version));
    }
}
