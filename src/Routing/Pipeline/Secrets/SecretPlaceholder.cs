using System.Security.Cryptography;
using System.Text;

namespace Weir.Routing.Pipeline.Secrets;

/// <summary>Builds the text that replaces a secret.</summary>
/// <param name="template">A text that may contain <c>$SECRET_NAME</c> and <c>$SECRET_HASH</c>. If it is empty,
/// <paramref name="percent"/> decides how much of the secret's beginning is kept.</param>
/// <param name="percent">The percentage of the secret that is removed, from 1 to 100. With 100, the text is
/// <c>REDACTED</c>. 0 selects the default.</param>
internal sealed class SecretPlaceholder(string template, int percent)
{
    private const string Name = "$SECRET_NAME";
    private const string Hash = "$SECRET_HASH";

    /// <summary>Alloy's default.</summary>
    private const int PercentDefault = 80;

    /// <summary>The most that the default keeps: enough for a prefix such as <c>ghp_</c>, which names the kind of the
    /// secret.</summary>
    private const int KeptBytesMax = 4;

    public byte[] For(string rule, ReadOnlySpan<byte> secret)
    {
        if (template.Length == 0) return percent >= 100 ? "REDACTED"u8.ToArray() : [.. Beginning(secret), .. "..."u8];
        var text = template.Replace(Name, rule, StringComparison.Ordinal);
        if (text.Contains(Hash, StringComparison.Ordinal))
            text = text.Replace(Hash, HashOf(secret), StringComparison.Ordinal);
        return Encoding.UTF8.GetBytes(text);
    }

    private ReadOnlySpan<byte> Beginning(ReadOnlySpan<byte> secret)
    {
        var removed = percent == 0 ? PercentDefault : percent;
        var length = (int)Math.Round(secret.Length * (100 - removed) / 100.0, MidpointRounding.ToEven);
        if (percent == 0) length = Math.Min(length, KeptBytesMax);
        // Do not split a UTF-8 character.
        while (length > 0 && length < secret.Length && (secret[length] & 0xc0) == 0x80) length--;
        return secret[..length];
    }

#pragma warning disable CA5350 // The hash only shows which secrets are equal, and readers of such lines expect SHA-1.
    private static string HashOf(ReadOnlySpan<byte> secret) => Convert.ToHexStringLower(SHA1.HashData(secret));
#pragma warning restore CA5350
}
