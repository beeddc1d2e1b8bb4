using System.Text.RegularExpressions;

namespace Weir.Node.Checking.Doctor;

/// <summary>Turns the text of the built-in configuration into a file that works after a restart.</summary>
internal static partial class BuiltInExport
{
    /// <summary>The token for the node's own store changes at each start. Over loopback, the node adds it by itself.
    /// </summary>
    public static string ToFile(string text)
    {
        text = AllAddresses().Replace(text, "127.0.0.1");
        var token = Loopback().IsMatch(text) ? "" : "\t\tbearer_token = sys.env(\"WEIR_TOKEN\")\n";
        return TokenLine().Replace(text, token);
    }

    [GeneratedRegex("""(?<=url = "https?://)(0\.0\.0\.0|\[::\])""")]
    private static partial Regex AllAddresses();

    [GeneratedRegex("""url = "https?://(127\.|\[::1\])""")]
    private static partial Regex Loopback();

    [GeneratedRegex(@"\t*bearer_token = .*\n")]
    private static partial Regex TokenLine();
}
