using Weir.Node.Deliver.Destinations;
using Weir.Node.Operate.Configuration;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Delivery.Destinations;

namespace Weir.Node.Application.Checking.Trials;

/// <summary>Checks each <c>tenants_file</c> of a configuration. A node starts with an invalid one, so the finding is a
/// warning.</summary>
internal static class TenantsFileTrial
{
    /// <summary>The most findings for one file. A template that lacks its variables repeats the same mistake many
    /// times.</summary>
    private const int FindingsMax = 20;

    public static async Task<ReadConfiguration> RunAsync(ReadConfiguration read, CancellationToken cancel)
    {
        foreach (var plan in read.Plans?.Where(one => one.Name is "loki.write" or "prometheus.remote_write") ?? [])
        {
            foreach (var path in GetPaths(plan.Preview()).Where(one => one.Length > 0).Distinct())
            {
                var file = new TenantsFile(path, new SettingFiles(watches: null), TimeProvider.System);
                await file.ReadAsync(cancel);
                if (!read.Places.TryGetValue(plan.Id, out var place)) continue;
                foreach (var (message, hint) in Describe(file, path).Take(FindingsMax))
                {
                    var finding = new Diagnostic(DiagnosticSeverity.Warning, place, $"tenants_file {message}", hint)
                    {
                        Code = "tenants-file",
                    };
                    read = read with
                    {
                        Findings = [.. read.Findings, finding],
                        Warnings = [.. read.Warnings, DiagnosticRenderer.Render(finding).TrimEnd()],
                    };
                }
            }
        }

        return read;
    }

    private static IEnumerable<(string Message, string Hint)> Describe(TenantsFile file, string path) =>
        file.Problem.Length > 0
            ? [(file.Problem, "fix the file: after a start, its tenants wait until it is valid")]
            : file.Mistakes.Held.Select(held =>
                ($"{path}: {held.Value}", $"the data of tenant \"{held.Key}\" stays in the spool until this is fixed"))
            .Concat(file.Mistakes.Suspect.Select(sent => ($"{path}: {sent.Value}",
                $"the data of tenant \"{sent.Key}\" is sent; without credentials of its own, it uses the endpoint's")));

    private static IEnumerable<string> GetPaths(object? options) => options switch
    {
        WriteOptions write => write.Endpoints.Select(endpoint => endpoint.Tenants.File),
        RemoteWriteOptions write => write.Endpoints.Select(endpoint => endpoint.Tenants.File),
        _ => [],
    };
}
