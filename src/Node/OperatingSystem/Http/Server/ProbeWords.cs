namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>The response texts of the health probes of the program that this node replaces. Health checks search the
/// body for them, so they come first, before Weir's own text.</summary>
/// <remarks>A null text adds no line.</remarks>
internal sealed record ProbeWords(string? Ready, string? NotReady, string? Healthy, string? Unhealthy)
{
    public static readonly ProbeWords None = new(null, null, null, null);

    public static readonly ProbeWords Alloy = new(
        "Alloy is ready.", "Alloy is not ready.", "All Alloy components are healthy.", "unhealthy components:");

    public static readonly ProbeWords Promtail = new("Ready", "Not ready", null, null);
}
