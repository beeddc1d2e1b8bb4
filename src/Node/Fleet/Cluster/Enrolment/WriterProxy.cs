using Weir.Node.OperatingSystem;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Routing.Configuration.Http;

namespace Weir.Node.Fleet.Cluster.Enrolment;

/// <summary>Parses the URL of the HTTP CONNECT proxy through which a host reaches the writers.</summary>
internal static class WriterProxy
{
    public const string Flag = "--cluster.proxy-url";

    public const string Variable = WeirVariables.ClusterProxyUrl;

    public const string Description = "HTTP CONNECT proxy through which a host reaches the writers, as "
        + $"http://user:password@host:port. Use {Variable} if it contains a password.";

    /// <summary>The error message for an invalid URL. It never quotes the URL, which may contain a password.</summary>
    public const string Invalid = $"{Flag} is invalid: expected http://HOST:PORT or http://USER:PASSWORD@HOST:PORT, "
        + "with special characters in the password percent-encoded";

    /// <param name="given">The value of the flag. Without one, the variable is read.</param>
    /// <param name="proxy">Null when neither is set.</param>
    public static bool TryRead(string? given, out ConfiguredProxy? proxy)
    {
        proxy = null;
        var text = string.IsNullOrEmpty(given) ? Environment.GetEnvironmentVariable(Variable) : given;
        if (string.IsNullOrEmpty(text)) return true;
        // Reject a URL with a path, query or fragment. If a password contains an unescaped / ? or #, the start of the
        // password would be parsed as the port, and would appear in error messages.
        if (!Uri.TryCreate(text, UriKind.Absolute, out var url)
            || url is not { Scheme: "http", PathAndQuery: "/", Fragment: "" }) return false;
        proxy = ConfiguredProxy.From(new ProxyOptions { Url = text });
        return true;
    }
}
