using System.Text;

namespace Weir.Routing.Pipeline.Discovery;

/// <summary>Converts label names from other systems, such as Docker, for use in Prometheus label names.</summary>
public static class ForeignNames
{
    /// <summary>Replaces each character other than an ASCII letter or digit with an underscore, as Prometheus
    /// does.</summary>
    public static string Sanitise(string name)
    {
        var text = new StringBuilder(name.Length);
        foreach (var rune in name.EnumerateRunes())
            text.Append(rune.IsAscii && char.IsAsciiLetterOrDigit((char)rune.Value) ? (char)rune.Value : '_');
        return text.ToString();
    }
}
