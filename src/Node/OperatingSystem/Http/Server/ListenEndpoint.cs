using System.Net;

namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>Parses the address of the admin listener.</summary>
public static class ListenEndpoint
{
    private const string Localhost = "localhost:";

    /// <summary>The default address of the admin listener.</summary>
    public static IPEndPoint Default { get; } = new(IPAddress.Loopback, 12345);

    /// <param name="text">An address and a port. The address may be <c>localhost</c>, or be omitted.</param>
    /// <param name="otherwise">The address to use if the text has none.</param>
    public static bool TryParse(string text, IPAddress otherwise, out IPEndPoint endpoint)
    {
        if (text.StartsWith(':')) text = otherwise + text;
        if (text.StartsWith(Localhost, StringComparison.Ordinal)) text = $"127.0.0.1:{text[Localhost.Length..]}";
        return IPEndPoint.TryParse(text, out endpoint!);
    }
}
