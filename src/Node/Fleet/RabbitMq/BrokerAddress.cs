using System.Diagnostics.CodeAnalysis;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.Fleet.RabbitMq;

/// <summary>The address of one broker, parsed from its URL.</summary>
/// <param name="VirtualHost">"/" if the URL has none.</param>
/// <param name="Username">"" if the URL has none, in which case the credentials of the <c>cluster</c> block are
/// used.</param>
internal sealed record BrokerAddress(
    string Host, int Port, bool IsTls, string VirtualHost, string Username, Secret Password)
{
    private const int PlainPort = 5672;
    private const int TlsPort = 5671;

    /// <summary>Returns the host and port for logs, without credentials.</summary>
    public override string ToString() => $"{Host}:{Port}";

    /// <param name="problem">Why the URL is invalid. It never quotes the URL, which may contain a password.</param>
    public static bool TryParse(
        string text, [NotNullWhen(true)] out BrokerAddress? address, [NotNullWhen(false)] out string? problem)
    {
        address = null;
        problem = null;
        if (!Uri.TryCreate(text, UriKind.Absolute, out var url) || url.Scheme is not ("amqp" or "amqps"))
            problem = "expected amqp://host:5672/vhost or amqps://host:5671/vhost";
        else if (url.Host.Length == 0) problem = "the broker's URL has no host";
        else if (url.Query.Length > 0 || url.Fragment.Length > 0)
            problem = "the broker's URL must not have options: use tls_config and the block's other arguments";
        else if (url.AbsolutePath.IndexOf('/', 1) > 0)
            problem = "a slash in a virtual host name must be encoded as %2F in the URL";
        if (problem is not null) return false;
        var isTls = url!.Scheme == "amqps";
        var credentials = url.UserInfo.Split(':', 2);
        address = new BrokerAddress(
            url.IdnHost,
            url.Port > 0 ? url.Port : isTls ? TlsPort : PlainPort,
            isTls,
            url.AbsolutePath.Length > 1 ? Uri.UnescapeDataString(url.AbsolutePath[1..]) : "/",
            Uri.UnescapeDataString(credentials[0]),
            new Secret(credentials.Length > 1 ? Uri.UnescapeDataString(credentials[1]) : ""));
        return true;
    }
}
