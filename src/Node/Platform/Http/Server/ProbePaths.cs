namespace Weir.Node.Platform.Http.Server;

/// <summary>Paths of the admin endpoint that have rules of their own for access.</summary>
internal static class ProbePaths
{
    public const string Reload = "/-/reload";
    public const string Metrics = "/metrics";
    public const string Targets = "/targets";

    public const string Ready = "/-/ready";
    public const string LokiReady = "/ready";
    public const string Healthy = "/-/healthy";

    /// <summary>Health checks such as <c>wget --spider</c> send HEAD.</summary>
    public static readonly IReadOnlyList<string> Methods = [HttpMethods.Get, HttpMethods.Head];

    /// <summary>What supervisors and load balancers ask, without credentials.</summary>
    public static readonly IReadOnlyList<string> All = [Ready, LokiReady, Healthy];
}
