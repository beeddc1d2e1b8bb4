using System.Globalization;

namespace Weir.Routing.Expressions.Fingerprints;

/// <summary>The id under which users see a kind of error: a hash of its service and its fingerprint. Kinds of
/// different tenants can have the same id.</summary>
internal static class ErrorKindId
{
    /// <summary>The name of the filter term.</summary>
    public const string Field = "error_kind";

    private const int Digits = 12;

    public static ulong Of(string service, ulong fingerprint)
    {
        var hash = fingerprint;
        foreach (var unit in service) hash = StableHash.Combine(hash, unit);
        return StableHash.Add(hash, default) >> (64 - 4 * Digits);
    }

    public static string Format(ulong id) => id.ToString("x12", CultureInfo.InvariantCulture);

    public static bool TryParse(string text, out ulong id)
    {
        id = 0;
        return text.Length == Digits && text.All(char.IsAsciiHexDigitLower)
            && ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out id);
    }
}
