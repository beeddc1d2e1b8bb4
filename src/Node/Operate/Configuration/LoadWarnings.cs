using System.Collections.Concurrent;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Operate.Configuration;

/// <summary>Collects the warnings that only a graph's load can find, because their blocks need the values of other
/// components, such as a password from <c>local.file</c>. An instance serves one load.</summary>
/// <param name="isStrict">Whether a setting of <see cref="Diagnostic.Unusable"/> fails the load.</param>
internal sealed class LoadWarnings(ReadConfiguration read, bool isStrict)
{
    private readonly ConcurrentQueue<Diagnostic> _found = new();
    private volatile bool _hasEnded;

    /// <summary>Whether an unusable setting has failed the load.</summary>
    public bool HasRejected { get; private set; }

    /// <summary>The <see cref="PlanGraph"/> to load.</summary>
    public GraphPlan Plan(Func<string, object?> exportsOf)
    {
        var plan = read.Plan(exportsOf);
        var components = plan.Components.Select(
            component => component with { Evaluate = exports => Review(component.Evaluate(exports)) });
        return plan with { Components = [.. components] };
    }

    /// <summary>Ends the load. The graph keeps the plan, and its later evaluations are neither collected nor
    /// rejected.</summary>
    /// <returns>The warnings that reading the configuration had not found.</returns>
    public IReadOnlyList<Diagnostic> End()
    {
        _hasEnded = true;
        // A Promtail file has no values from components, and these warnings would point into its converted text.
        if (read.PositionsFile is not null) return [];
        return [.. _found.ExceptBy(read.Findings.Select(Identify), Identify)];
    }

    // Imported modules are parsed again for each plan, so their places are equal only as text.
    private static (string Place, string Code) Identify(Diagnostic finding) => ($"{finding.Place}", finding.Code);

    private PlanResult Review(PlanResult result)
    {
        if (_hasEnded || result.Options is null) return result;
        var unusable = result.Findings.Where(finding => finding.Code == Diagnostic.Unusable).ToList();
        if (isStrict && unusable.Count > 0)
        {
            HasRejected = true;
            var rejected = ReadConfiguration.Of(null, unusable).ToStrict();
            return new PlanResult(null, rejected.Errors) { Findings = rejected.Findings };
        }

        foreach (var finding in result.Findings) _found.Enqueue(finding);
        return result;
    }
}
