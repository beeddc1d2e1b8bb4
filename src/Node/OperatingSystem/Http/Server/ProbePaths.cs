namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>The paths of the admin endpoint that have special access rules.</summary>
internal static class ProbePaths
{
    public const string Reload = "/-/reload";
    public const string Metrics = "/metrics";
    public const string Targets = "/targets";

    public const string Ready = "/-/ready";
    public const string LokiReady = "/ready";
    public const string Healthy = "/-/healthy";

    /// <summary>The methods that health probes accept. Checks such as <c>wget --spider</c> send HEAD.</summary>
    public static readonly IReadOnlyList<string> Methods = [HttpMethods.Get, HttpMethods.Head];

    /// <summary>The health probes, which supervisors and load balancers request without credentials.</summary>
    public static readonly IReadOnlyList<string> All = [Ready, LokiReady, Healthy];
}
