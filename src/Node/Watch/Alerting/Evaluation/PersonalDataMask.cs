using System.Text.RegularExpressions;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>Replaces e-mail addresses, card numbers, password hashes and random strings in text for a notification.
/// Words, host names, stack frames and short numbers stay, because they name the cause of an error.</summary>
internal static partial class PersonalDataMask
{
    private const string Token = "<token>";

    /// <summary>Names such as <c>sha256sum</c> and <c>x509v3</c> have fewer groups of digits.</summary>
    private const int DigitGroupsMin = 3;

    public static string Apply(string text)
    {
        text = PasswordHash().Replace(text, "<hash>");
        text = Address().Replace(text, match => IsSystemName(match.Value) ? match.Value : "<email>");
        text = Uuid().Replace(text, Token);
        text = CardNumber().Replace(text, "<card>");
        // Hyphens and underscores are part of a base64url token, but they also join the words of a pod's name. So only
        // mixed-case text is judged with them, and all text is then judged without them.
        text = JoinedRun().Replace(text, match => IsRandomMixedCase(match.Value) ? Token : match.Value);
        return PlainRun().Replace(text, match => IsRandom(match.Value) ? Token : match.Value);
    }

    /// <summary>Whether the text is an instance of a systemd unit, or the address of a Git server.</summary>
    private static bool IsSystemName(string address) =>
        address.StartsWith("git@", StringComparison.Ordinal) || UnitSuffix().IsMatch(address);

    private static bool IsRandom(string run) =>
        IsMixedCase(run) ? IsRandomMixedCase(run) : DigitGroup().Count(run) >= DigitGroupsMin;

    private static bool IsMixedCase(string run) => run.Any(char.IsAsciiLetterUpper) && run.Any(char.IsAsciiLetterLower);

    /// <summary>Words make up more than half of an identifier, and about a tenth of a random string.</summary>
    private static bool IsRandomMixedCase(string run)
    {
        var inWords = Word().Matches(run).Where(word => IsPronounceable(word.Value)).Sum(word => word.Length);
        return IsMixedCase(run) && 2 * inWords < run.Count(char.IsAsciiLetterOrDigit);
    }

    private static bool IsPronounceable(string word) =>
        !word.Any(char.IsAsciiLetterLower) || word.Any("aeiouyAEIOU".Contains);

    /// <summary>The formats of crypt(3) and PHC, Django and Werkzeug, PostgreSQL, and LDAP.</summary>
    [GeneratedRegex(@"(?<![\w$])(?:\$(?:2[abxy]?|[1567PH]|g?y|apr1|argon2\w+|scrypt|pbkdf2[\w-]*)\$"
        + @"|(?:pbkdf2|bcrypt|scrypt|argon2|SCRAM-SHA-256)[\w:]*\$|\{S?(?:SHA\d*|MD5)\})"
        + @"(?:[\w./+=$:]|,(?=\w=))+")]
    private static partial Regex PasswordHash();

    /// <summary>Also matches the encoded forms in URLs and JSON, and an address that was cut. The user name of a URL
    /// is no address.</summary>
    [GeneratedRegex(@"(?<![\w.%+-]|://)(?:[\w.%+-]|\b['’]\b|\\u[0-9a-fA-F]{4}){1,64}(?:@|%40|\\u0040)"
        + @"(?:(?:[\w-]{1,63}\.){1,8}\p{L}{2,}\b(?!\.\w)|[\w.-]{0,253}(?=…))")]
    private static partial Regex Address();

    [GeneratedRegex(@"\.(?:service|socket|timer|target|mount|automount|path|scope|slice|swap|device)\z")]
    private static partial Regex UnitSuffix();

    [GeneratedRegex("[0-9a-fA-F]{8}(?:-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}")]
    private static partial Regex Uuid();

    /// <summary>The check digit is ignored, because a mistyped number is nearly a real one. No card begins like a Unix
    /// time or a date.</summary>
    [GeneratedRegex(@"(?<![A-Za-z0-9]|\d\.)(?:[3-6]\d{3}|2[2-7]\d\d)"
        + @"(?:\d{9,15}|([ +-])\d{4}\1\d{4}\1\d{4}(?:\1?\d{3})?|([ +-])\d{6}\2\d{4,5})(?![A-Za-z0-9])")]
    private static partial Regex CardNumber();

    [GeneratedRegex("[A-Za-z0-9_+-]{20,}")]
    private static partial Regex JoinedRun();

    [GeneratedRegex("[A-Za-z0-9]{16,}")]
    private static partial Regex PlainRun();

    /// <summary>A word, an upper-case word between separators, or a number.</summary>
    [GeneratedRegex(@"[A-Z]?[a-z]{3,}|(?<![A-Za-z0-9])[A-Z]{2,}(?![A-Za-z0-9])|\d{4,}")]
    private static partial Regex Word();

    [GeneratedRegex(@"\d+")]
    private static partial Regex DigitGroup();
}
