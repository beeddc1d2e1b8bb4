using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Node.Settings;

/// <summary>The settings with which the local systemd service would start.</summary>
/// <param name="Findings">The mistakes in its environment files.</param>
internal sealed record ServiceSettings(
    NodeSettings Node, IReadOnlyDictionary<string, string> Variables, IReadOnlyList<Diagnostic> Findings);
