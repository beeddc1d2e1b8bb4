using System.Globalization;
using System.Text;

namespace Weir.Node.Watch.HostChecks.Units;

/// <summary>Converts between the name of a unit and its D-Bus object path, in which "_2e" stands for ".".</summary>
internal static class UnitPaths
{
    private const string Prefix = "/org/freedesktop/systemd1/unit/";

    /// <param name="unit">The unit's name, which systemd limits to ASCII.</param>
    public static string Format(string unit) => Prefix + string.Concat(
        unit.Select(letter => char.IsAsciiLetterOrDigit(letter) ? $"{letter}" : $"_{(int)letter:x2}"));

    /// <returns>"" if it is not the path of a unit.</returns>
    public static string Parse(string path)
    {
        if (!path.StartsWith(Prefix, StringComparison.Ordinal)) return "";
        var parts = path[Prefix.Length..].Split('_');
        var name = new StringBuilder(parts[0]);
        foreach (var part in parts.Skip(1))
        {
            if (part.Length < 2 || !byte.TryParse(part.AsSpan(0, 2), NumberStyles.HexNumber, null, out var letter))
                return "";
            name.Append((char)letter).Append(part.AsSpan(2));
        }

        return name.ToString();
    }
}
