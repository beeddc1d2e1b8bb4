using System.Diagnostics.CodeAnalysis;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Evaluation;

/// <summary>Resolves names for the evaluation of an expression.</summary>
public interface IScope
{
    /// <summary>Resolves the longest known prefix of a path. For <c>loki.write.default.receiver</c> that is the
    /// component <c>loki.write.default</c>, and for <c>sys.env</c> the object <c>sys</c>.</summary>
    /// <param name="path">A name and the fields accessed in it; at least one.</param>
    /// <param name="value">The value of the prefix.</param>
    /// <param name="used">The number of path elements in the prefix.</param>
    bool TryResolve(IReadOnlyList<string> path, [NotNullWhen(true)] out Value? value, out int used);

    /// <summary>Says why a path does not resolve, with a remedy if there is one.</summary>
    (string Message, string? Hint) Explain(IReadOnlyList<string> path);
}
