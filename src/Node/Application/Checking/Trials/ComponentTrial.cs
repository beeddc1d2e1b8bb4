using Weir.Node.Application.Wiring;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Application.Checking.Trials;

/// <summary>Creates the components of a configuration as a starting node would, without running them. This finds errors
/// such as missing files.</summary>
internal static class ComponentTrial
{
    private const string Code = "refused";
    private const string UnsetVariable = "unset-variable";

    /// <summary>Components that need the network. They are skipped, because their servers may be unreachable from where
    /// a configuration is checked.</summary>
    private static readonly string[] OfNetwork =
    [
        "remote.http", "remote.kubernetes.configmap", "remote.kubernetes.secret", "import.http", "discovery.http",
        "discovery.dns",
    ];

    /// <returns>The configuration, with the errors for which a reload would reject it.</returns>
    public static Task<ReadConfiguration> RunAsync(ReadConfiguration read, CancellationToken cancel) =>
        RunAsync(read, scratch: null, cancel);

    /// <param name="scratch">The fallback if the system's temporary folder is unusable. Null outside a running
    /// node.</param>
    public static async Task<ReadConfiguration> RunAsync(
        ReadConfiguration read, ScratchFolder? scratch, CancellationToken cancel)
    {
        read = AlertingTrial.Run(await TenantsFileTrial.RunAsync(read.ToStrict(), cancel));
        // Skip the trial if a variable is unset: arguments that use it are empty here, but may have a value where the
        // configuration runs.
        if (read.Plans is null || read.Findings.Any(finding => finding.Code == UnsetVariable)) return read;
        var warnings = new LoadWarnings(read, isStrict: true);
        var errors = await FindErrorsAsync(warnings.Plan, scratch, cancel);
        if (TlsProblem(read.Plans) is { } problem) errors = [.. errors, problem];
        read = read.AddFindings(warnings.End());
        return errors.Count == 0 ? read : Refuse(read, errors);
    }

    private static async Task<IReadOnlyList<LoadError>> FindErrorsAsync(
        PlanGraph plan, ScratchFolder? scratch, CancellationToken cancel)
    {
        var log = new ProcessLog(TextWriter.Null, TimeProvider.System);
        try
        {
            var builder = NodeBuilder.Bare(log);
            return await builder.TryOutAsync("validate", node => TryOutAsync(builder, node, plan, cancel));
        }
        catch (Exception unusable) when (unusable is IOException or UnauthorizedAccessException)
        {
            if (scratch is null) throw;
            var builder = NodeBuilder.Bare(log);
            return await builder.TryOutAsync(scratch.CreateChild(), node => TryOutAsync(builder, node, plan, cancel));
        }
    }

    private static async Task<IReadOnlyList<LoadError>> TryOutAsync(
        NodeBuilder builder, BuiltNode node, PlanGraph plan, CancellationToken cancel)
    {
        // The spool is empty. Delivery must be started, or the shutdown would wait for it.
        await node.Delivery.StartAsync(cancel);
        HashSet<string?> skipped = [];
        await using var graph = new Graph(Make, builder.Labels, builder.Events, TimeProvider.System);
        var errors = await graph.FindErrorsAsync(plan, cancel);
        return [.. errors.Where(error => !skipped.Contains(error.Component))];

        IComponent Make(string name, IComponentHost host)
        {
            if (!OfNetwork.Contains(name)) return node.Factory.Make(name, host);
            skipped.Add(host.Id);
            throw new ComponentException("needs the network");
        }
    }

    /// <summary>Tries to load the admin endpoint's certificate, which a node reads only when it starts to
    /// listen.</summary>
    private static LoadError? TlsProblem(IReadOnlyList<ComponentPlan> plans)
    {
        var http = plans.FirstOrDefault(plan => plan.Name == "http")?.Evaluate(_ => null).Options as HttpBlockOptions;
        if (http?.Tls is not { } tls) return null;
        try
        {
            AdminTls.Load(tls);
            return null;
        }
        catch (Exception unusable) when (unusable is IOException or UnauthorizedAccessException)
        {
            return new LoadError(unusable.Message, "http");
        }
    }

    private static ReadConfiguration Refuse(ReadConfiguration read, IReadOnlyList<LoadError> errors)
    {
        var found = errors.Select(error => ToFinding(read, error))
            .Select(finding => finding.Code == Diagnostic.Unusable ? finding : finding with { Code = Code }).ToList();
        var refused = ReadConfiguration.Of(null, [.. found, .. read.Findings]);
        return refused with { Warnings = read.Warnings, Files = read.Files };
    }

    private static Diagnostic ToFinding(ReadConfiguration read, LoadError error) => error.Finding
        ?? (error.Component is { } id && read.Places.TryGetValue(id, out var place)
            ? new Diagnostic(DiagnosticSeverity.Error, place, error.Message)
            : new Diagnostic(DiagnosticSeverity.Error, read.Places.Values.FirstOrDefault(), error.ToString()));
}
