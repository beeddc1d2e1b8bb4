using Weir.Node.Configuration;
using Weir.Node.Destinations;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Delivery.Destinations;

namespace Weir.Node.Checking.Trials;

/// <summary>Checks each <c>tenants_file</c> of a configuration. A node starts with an invalid one, so the finding is a
/// warning.</summary>
internal static class TenantsFileTrial
{
    public static async Task<ReadConfiguration> RunAsync(ReadConfiguration read, CancellationToken cancel)
    {
        foreach (var plan in read.Plans?.Where(one => one.Name is "loki.write" or "prometheus.remote_write") ?? [])
        {
            foreach (var path in GetPaths(plan.Preview()).Where(one => one.Length > 0).Distinct())
            {
                var file = new TenantsFile(path, new SettingFiles(watches: null), TimeProvider.System);
                await file.ReadAsync(cancel);
                if (file.Problem.Length == 0 || !read.Places.TryGetValue(plan.Id, out var place)) continue;
                var finding = new Diagnostic(
                    DiagnosticSeverity.Warning, place, $"tenants_file {file.Problem}",
                    "fix the file: after a start, its tenants wait until it is valid") { Code = "tenants-file" };
                read = read with
                {
                    Findings = [.. read.Findings, finding],
                    Warnings = [.. read.Warnings, DiagnosticRenderer.Render(finding).TrimEnd()],
                };
            }
        }

        return read;
    }

    private static IEnumerable<string> GetPaths(object? options) => options switch
    {
        WriteOptions write => write.Endpoints.Select(endpoint => endpoint.Tenants.File),
        RemoteWriteOptions write => write.Endpoints.Select(endpoint => endpoint.Tenants.File),
        _ => [],
    };
}
