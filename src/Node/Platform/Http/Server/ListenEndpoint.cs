using System.Net;

namespace Weir.Node.Platform.Http.Server;

/// <summary>Reads where the admin listener is to listen.</summary>
public static class ListenEndpoint
{
    private const string Localhost = "localhost:";

    /// <summary>Unless something else is asked for.</summary>
    public static IPEndPoint Default { get; } = new(IPAddress.Loopback, 12345);

    /// <param name="text">An address and a port; <c>localhost</c> for the address, or none.</param>
    /// <param name="otherwise">Stands for an address that is not there.</param>
    public static bool TryParse(string text, IPAddress otherwise, out IPEndPoint endpoint)
    {
        if (text.StartsWith(':')) text = otherwise + text;
        if (text.StartsWith(Localhost, StringComparison.Ordinal)) text = $"127.0.0.1:{text[Localhost.Length..]}";
        return IPEndPoint.TryParse(text, out endpoint!);
    }
}
