using System.Globalization;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.OperatingSystem.Terminal;

/// <summary>The cells of terminal tables. <see cref="Amount"/> implements the number formats.</summary>
internal static class Readable
{
    /// <summary>The placeholder for a number that is currently unknown.</summary>
    public const string Unknown = "?";

    public static string Duration(double seconds) => Amount.ShortTime(seconds);

    public static string Bytes(double bytes) => Amount.ShortBytes(bytes);

    public static string Share(double share) => Amount.Share(share);

    public static string Count(long count) => count.ToString(CultureInfo.InvariantCulture);

    /// <inheritdoc cref="TerminalText.Line"/>
    public static string Line(string text) => TerminalText.Line(text);
}
