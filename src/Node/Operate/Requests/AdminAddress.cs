using System.CommandLine;
using System.Net.Http.Headers;
using System.Text;
using System.Text.RegularExpressions;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.Requests;

/// <summary>The <c>--addr</c> option, which selects the node that a command calls.</summary>
internal static partial class AdminAddress
{
    /// <param name="whose">The option's help text.</param>
    /// <param name="standard">The default address.</param>
    public static Option<string> Option(
        string whose = "Address of the node's API.", string standard = "127.0.0.1:12345") => new("--addr", "--address")
    {
        Description = whose,
        DefaultValueFactory = _ => standard,
    };

    /// <summary>The text for an invalid address.</summary>
    public static string ProblemOf(DisplayUrl address) =>
        $"weir: --addr {address.Brief}: expected an address such as 127.0.0.1:12345";

    /// <param name="path">Appended to the path of the address.</param>
    /// <exception cref="UriFormatException">The address is invalid.</exception>
    public static Uri Url(string address, string path)
    {
        var node = Parse(new DisplayUrl(address).Bare);
        var prefix = OwnRoute().Replace(node.AbsolutePath.TrimEnd('/'), "");
        return new Uri(node.GetLeftPart(UriPartial.Authority) + prefix + path);
    }

    /// <returns>Null unless the address has a user name and password.</returns>
    /// <exception cref="UriFormatException">The address is invalid.</exception>
    public static AuthenticationHeaderValue? FindPassword(string address)
    {
        var credentials = Encoding.UTF8.GetBytes(Uri.UnescapeDataString(Parse(address).UserInfo));
        return credentials.Length > 0 ? new("Basic", Convert.ToBase64String(credentials)) : null;
    }

    private static Uri Parse(string address)
    {
        var url = new Uri(address.Contains("://", StringComparison.Ordinal) ? address : $"http://{address}");
        return url.Scheme is "http" or "https" ? url : throw new UriFormatException("expected http or https");
    }

    /// <summary>Matches the path of a probe or of the store's push API, which is removed from an address. Any other
    /// path is kept as a proxy's prefix.</summary>
    [GeneratedRegex("(/-/(ready|healthy|reload)|/ready|/loki/api/v1/push)$")]
    private static partial Regex OwnRoute();
}
