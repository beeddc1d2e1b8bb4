using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Routing.Pipeline.Components;

/// <summary>A reason why the graph rejects a configuration.</summary>
/// <param name="Component">The id of the component that cannot be created; null for other errors.</param>
/// <param name="Finding">The diagnostic that the message renders; null if there is none.</param>
internal sealed record LoadError(string Message, string? Component = null, Diagnostic? Finding = null)
{
    /// <param name="findings">Empty, or with one error for each message, in the same order.</param>
    public static IEnumerable<LoadError> Combine(IReadOnlyList<string> messages, IReadOnlyList<Diagnostic> findings)
    {
        var errors = findings.Where(finding => finding.Severity == DiagnosticSeverity.Error).ToList();
        return messages.Select((message, index) => new LoadError(message, null, errors.ElementAtOrDefault(index)));
    }

    public static IReadOnlyList<string> Render(IReadOnlyList<LoadError> errors) =>
        [.. errors.Select(error => error.ToString())];

    public override string ToString() => Component is null ? Message : $"{Component}: {Message}";
}
