using System.CommandLine;

namespace Weir.Node.Operations.Requests;

/// <summary>Which node a command asks.</summary>
internal static class AdminAddress
{
    /// <param name="whose">Whose address it is.</param>
    /// <param name="standard">Counts unless another one is given.</param>
    public static Option<string> Option(
        string whose = "Address of the node's API.", string standard = "127.0.0.1:12345") => new("--addr", "--address")
    {
        Description = whose,
        DefaultValueFactory = _ => standard,
    };

    /// <summary>The text for a missing address.</summary>
    public static string ProblemOf(string address) =>
        $"weir: --addr {address}: expected an address such as 127.0.0.1:12345";

    /// <exception cref="UriFormatException">It is no address.</exception>
    public static Uri Url(string address, string path) =>
        new(new Uri(address.Contains("://", StringComparison.Ordinal) ? address : $"http://{address}"), path);
}
