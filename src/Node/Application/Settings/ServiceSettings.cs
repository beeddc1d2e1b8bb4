using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Node.Application.Settings;

/// <summary>The settings with which the local systemd service would start.</summary>
/// <param name="Findings">The mistakes in its environment files.</param>
internal sealed record ServiceSettings(
    NodeSettings Node, IReadOnlyDictionary<string, string> Variables, IReadOnlyList<Diagnostic> Findings);

/// <summary>Gives this process the environment of the local Weir service, as systemd would start it.</summary>
/// <returns>The service's settings; null if there is no service.</returns>
/// <exception cref="IOException">The service's command line is invalid or unknown.</exception>
internal delegate Task<ServiceSettings?> AdoptService(TextWriter warnings);
