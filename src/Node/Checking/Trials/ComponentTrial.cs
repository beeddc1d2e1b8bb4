using System.Globalization;
using Weir.Node.Configuration;
using Weir.Node.Platform.Http.Server;
using Weir.Node.Platform.Logging;
using Weir.Node.Wiring;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Checking.Trials;

/// <summary>Makes the components of a configuration as a node does before it starts, and runs none of them: files that
/// they need are missing here as they would be there.</summary>
internal static class ComponentTrial
{
    private const string Code = "refused";
    private const string Mistake = ": error: ";
    private const string Hint = "hint: ";
    private const string NotAsked = "asks the network";
    private const string UnsetVariable = "unset-variable";

    /// <summary>What they need need not be within reach where a configuration is checked.</summary>
    private static readonly string[] OfNetwork =
    [
        "remote.http", "remote.kubernetes.configmap", "remote.kubernetes.secret", "import.http", "discovery.http",
        "discovery.dns",
    ];

    /// <returns>The same, with what a node would refuse.</returns>
    public static async Task<ReadConfiguration> RunAsync(ReadConfiguration read, CancellationToken cancel)
    {
        read = AlertingTrial.Run(await TenantsFileTrial.RunAsync(read, cancel));
        // What an unset variable goes into is empty here, and need not be where it runs.
        if (read.Plans is null || read.Findings.Any(finding => finding.Code == UnsetVariable)) return read;
        var builder = NodeBuilder.Bare(new ProcessLog(TextWriter.Null, TimeProvider.System));
        var errors = await builder.TryOutAsync("validate", node => TryOutAsync(builder, node, read.Plan, cancel));
        if (TlsProblem(read.Plans) is { } problem) errors = [.. errors, problem];
        return errors.Count == 0 ? read : Refuse(read, errors);
    }

    private static async Task<IReadOnlyList<string>> TryOutAsync(
        NodeBuilder builder, BuiltNode node, PlanGraph plan, CancellationToken cancel)
    {
        await node.Delivery.StartAsync(cancel); // on an empty spool; what does not run would be waited for at the end
        await using var graph = new Graph(Make, builder.Labels, builder.Events, TimeProvider.System);
        var errors = await graph.TryOutAsync(plan, cancel);
        return [.. errors.Where(error => !error.EndsWith($": {NotAsked}", StringComparison.Ordinal))];

        IComponent Make(string name, IComponentHost host) =>
            OfNetwork.Contains(name) ? throw new ComponentException(NotAsked) : node.Factory.Make(name, host);
    }

    /// <summary>The admin endpoint's certificate is read when it begins to listen.</summary>
    private static string? TlsProblem(IReadOnlyList<ComponentPlan> plans)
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
            return $"http: {unusable.Message}";
        }
    }

    private static ReadConfiguration Refuse(ReadConfiguration read, IReadOnlyList<string> errors)
    {
        var found = errors.Select(error => ToFinding(read, error)).ToList();
        var refused = ReadConfiguration.Of(null, [.. found, .. read.Findings]);
        return refused with { Warnings = read.Warnings, Files = read.Files };
    }

    /// <param name="error">The component's id, a colon, and the reason; or a mistake in arguments that were unknown
    /// before, with its place.</param>
    private static Diagnostic ToFinding(ReadConfiguration read, string error)
    {
        if (error.IndexOf(Mistake, StringComparison.Ordinal) is > 0 and var mark
            && ComponentAt(read, error[..mark]) is { } component)
        {
            var lines = error[(mark + Mistake.Length)..].Split('\n');
            var hint = Array.Find(lines, line => line.StartsWith(Hint, StringComparison.Ordinal))?[Hint.Length..];
            return new Diagnostic(DiagnosticSeverity.Error, component, lines[0], hint) { Code = Code };
        }

        var colon = error.IndexOf(": ", StringComparison.Ordinal);
        var id = colon < 0 ? "" : error[..colon];
        return read.Places.TryGetValue(id, out var place)
            ? new Diagnostic(DiagnosticSeverity.Error, place, error[(colon + 2)..]) { Code = Code }
            : new Diagnostic(DiagnosticSeverity.Error, read.Places.Values.FirstOrDefault(), error) { Code = Code };
    }

    /// <param name="place">File, line and column with colons.</param>
    private static SourcePlace? ComponentAt(ReadConfiguration read, string place)
    {
        var parts = place.Split(':');
        if (parts.Length < 3 || !int.TryParse(parts[^2], CultureInfo.InvariantCulture, out var line)) return null;
        var file = string.Join(':', parts[..^2]);
        var before = read.Places.Values.Where(header => header.File == file && header.Line <= line).ToList();
        return before.Count > 0 ? before.MaxBy(header => header.Line) : null;
    }
}
