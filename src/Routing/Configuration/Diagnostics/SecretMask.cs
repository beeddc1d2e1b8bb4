using System.Buffers;
using System.Text.RegularExpressions;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Configuration.Diagnostics;

/// <summary>Hides credentials in a source line before it is shown: widths stay, so that carets still fit.</summary>
internal static partial class SecretMask
{
    // Matched anywhere in the name to the left of '=': basic_auth's password, bearer_token, client_secret,
    // credentials, key_pem, an Authorization or X-API-Key header, WEIR_LOKI_PASSWORD.
    private static readonly string[] SecretWords =
        ["password", "passwd", "secret", "token", "credential", "key", "auth", "passphrase", "cookie",
        "connection_string"];

    // A key in a string that was not closed stands on lines of its own; no name is written in so many letters without
    // "_".
    private const int EncodedMin = 32;

    // A mistyped name is why a line is shown at all.
    private static readonly string[] MistypedWords =
        ["password", "passphrase", "credentials", "bearer_token", "client_secret"];

    // Maps all of whose values are hidden: any header may authenticate, whatever its name.
    private static readonly string[] HeaderMaps = ["header", "headers", "http_headers", "proxy_connect_header"];

    private static readonly SearchValues<char> VariableCharacters =
        SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_");

    private static readonly SearchValues<char> PathCharacters = SearchValues.Create("abcdefghijklmnopqrstuvwxyz/");

    // How far above a line the map may begin that it stands in; nobody sends more headers.
    private const int HeaderLinesMax = 64;

    public static string Mask(SourceFile source, int line)
    {
        var text = source.LineText(line).ToString().ToCharArray();
        var inHeaders = StandsInHeaders(source, line, out var isYaml);
        if (inHeaders && isYaml && !YamlKey().IsMatch(text)) text.AsSpan().TrimStart("- ").Fill('*');
        var hasSecretUrl = MayHaveReceiverUrl(source, line);
        var secretName = false;
        for (var at = 0; at < text.Length; at++)
        {
            var encoded = LengthOfBase64(text.AsSpan(at));
            if (encoded >= EncodedMin)
            {
                text.AsSpan(at, encoded).Fill('*');
                at += encoded - 1;
            }
            else if (text[at] is '"' or '`' or '\'')
            {
                var end = EndOfString(text, at);
                var isValue = text.AsSpan(0, at).TrimEnd() is [.., '=' or ':'];
                var isName = !isValue && IsName(text, end);
                if (isName)
                    secretName = inHeaders || IsHidden(text.AsSpan(at + 1, Math.Max(0, end - at - 1)));
                else if ((secretName || hasSecretUrl) && !IsVariable(text, at, end))
                    text.AsSpan(at + 1, Math.Max(0, end - at - 1)).Fill('*');
                else MaskInString(text.AsSpan(at + 1, Math.Max(0, end - at - 1)));
                at = isName && secretName ? MaskPlain(text, end + 1) : end;
            }
            else if (char.IsLetter(text[at]))
            {
                var end = at;
                while (end + 1 < text.Length && (char.IsLetterOrDigit(text[end + 1]) || text[end + 1] == '_')) end++;
                var name = text.AsSpan(at, end - at + 1);
                if (IsName(text, end)) secretName = inHeaders || IsHidden(name);
                inHeaders |= HeaderMaps.Contains(name.ToString());
                at = end;
                if (secretName) at = MaskPlain(text, end + 1);
            }
        }

        foreach (var name in UnseparatedName().EnumerateMatches(source.LineText(line)))
            text.AsSpan(name.Index + name.Length).Fill('*');
        MaskAddresses(source.LineText(line), text);
        return new string(text);
    }

    // YAML needs no quotes around an address. It is read from the original, because a mask can hide its scheme.
    private static void MaskAddresses(ReadOnlySpan<char> original, Span<char> text)
    {
        foreach (var word in Word().EnumerateMatches(original))
        {
            var masked = MaskUrl(original.Slice(word.Index, word.Length).ToString());
            for (var i = 0; i < masked.Length; i++)
                if (masked[i] == '*') text[word.Index + i] = '*';
        }
    }

    // A string can be an address or a document, such as blackbox modules. Finding the end of a value in a document
    // would take its parser, so all the rest is hidden.
    private static void MaskInString(Span<char> text)
    {
        var original = text.ToString();
        MaskUrl(original).CopyTo(text);
        foreach (Match key in DocumentKey().Matches(original))
        {
            var name = key.Groups[1].Value;
            var value = text[(key.Index + key.Length)..];
            if (HeaderMaps.Contains(name) || (IsHidden(name) && value is not ['{', ..])) value.Fill('*');
        }
    }

    [GeneratedRegex("""[^\s"`]+""")]
    private static partial Regex Word();

    [GeneratedRegex("""^\s*["']?[\w-]+["']?\s*:(?:\s|$)""")]
    private static partial Regex YamlKey();

    // Before a value whose sign or space was forgotten: password:x, password x.
    [GeneratedRegex(@"(?:^|[{,])[\s-]*(?:password|credentials|bearer_token|client_secret)(?::(?=\S)| +(?=[^\s=:{]))")]
    private static partial Regex UnseparatedName();

    // In a map of YAML or JSON, after an escaped line break, or indented. "a:80,auth:80" has none.
    [GeneratedRegex("""(?:[{,]|\\n|^\s)[\s\\"']*([\w-]+)(?:\\?["']\s*:\s*|\s*:(?:\s+|(?=\\n)))""")]
    private static partial Regex DocumentKey();

    // sys.env("LOKI_PASSWORD"): the name of a variable is no secret, and often what is wrong. Capitals only: who wrote
    // the password itself there must not see it shown.
    private static bool IsVariable(ReadOnlySpan<char> text, int start, int end)
    {
        if (text[..start].TrimEnd() is not [.., '('] open) return false;
        var function = open[..^1].TrimEnd();
        var isReading = function.EndsWith("sys.env", StringComparison.Ordinal)
            || function is "env" or [.., ' ' or '=' or '(', 'e', 'n', 'v'];
        return isReading && end > start && !text[(start + 1)..end].ContainsAnyExcept(VariableCharacters);
    }

    // The whole URL of an alert receiver is a credential, whatever its argument is called.
    private static bool MayHaveReceiverUrl(SourceFile source, int line)
    {
        if (!source.LineText(line).Contains('/') && source.LineText(line).IndexOf("url") < 0) return false;
        var depth = 0;
        for (var above = Math.Max(1, line - HeaderLinesMax); ; above++)
        {
            var text = source.LineText(above);
            var isInside = depth > 0 || (text.IndexOf("receiver") is >= 0 and var at
                && text[(at + "receiver".Length)..].TrimStart() is ['{' or '"', ..] && text[..at] is not [.., '.']);
            if (above == line) return isInside;
            depth = isInside ? depth + text.Count('{') - text.Count('}') : 0;
        }
    }

    // By how configurations are laid out: the text may be broken anywhere. The lines below a "password:" count too.
    private static bool StandsInHeaders(SourceFile source, int line, out bool isYaml)
    {
        // In YAML a map ends where the lines are indented no more.
        (var isInside, isYaml, var begin) = (false, false, 0);
        for (var above = Math.Max(1, line - HeaderLinesMax); above <= line; above++)
        {
            var text = source.LineText(above);
            var content = text.TrimStart("- \t");
            var trimmed = content[..(content.IndexOf('#') is >= 0 and var comment ? comment : content.Length)].Trim();
            var indent = text.Length - content.Length;
            isInside &= trimmed.IsEmpty || (isYaml ? indent > begin : trimmed[0] != '}');
            if (above == line) break;
            var name = trimmed[..(trimmed.IndexOfAny(" \t=:") is >= 0 and var end ? end : trimmed.Length)];
            if (isInside || trimmed is not [.., '{' or ':']) continue;
            if (!HeaderMaps.Concat(MistypedWords).Contains(name.ToString())) continue;
            (isInside, isYaml, begin) = (true, trimmed[^1] == ':', indent);
        }

        return isInside;
    }

    // In YAML a text needs no quotes: what follows the colon is hidden to the end of the line, as it may hold anything.
    // The name of a variable, ${NAME}, is no secret, its default may be one.
    private static int MaskPlain(char[] text, int behindName)
    {
        var colon = behindName;
        while (colon < text.Length && char.IsWhiteSpace(text[colon])) colon++;
        if (colon + 1 >= text.Length || text[colon] != ':' || !char.IsWhiteSpace(text[colon + 1]))
            return behindName - 1;
        var start = colon + 1;
        while (start < text.Length && char.IsWhiteSpace(text[start])) start++;
        var value = text.AsSpan(start);
        if (value.IsEmpty || value[0] is '"' or '\'' or '{' or '|' or '>') return start - 1;
        if (value is not ['$', '{', .., '}'] || value.Contains(':')) value.Fill('*');
        return text.Length;
    }

    /// <summary>Hides user and password of a URL, and parameters whose name suggests a credential.</summary>
    public static string MaskUrl(string text)
    {
        if (!text.Contains("://", StringComparison.Ordinal))
            return text.Contains('@') && BareAddress().IsMatch(text) ? MaskAddress(text) : text;
        var characters = text.ToCharArray();
        MaskCredentials(characters);
        MaskParameters(text, characters);
        return new string(characters);
    }

    /// <summary>Hides the credentials in the address of a probe, whose scheme is optional.</summary>
    public static string MaskAddress(string address) => address.Contains("://", StringComparison.Ordinal)
        ? MaskUrl(address) : MaskUrl($"://{address}")["://".Length..];

    // An unescaped / ? or # in a password leaves its beginning in the place of a port.
    [GeneratedRegex(@"^[^@\[:]*:\d*[^\d\s,@][^@]*$")]
    private static partial Regex CutPassword();

    // An image such as nginx:1.27@sha256:4c0f… does not match.
    [GeneratedRegex(@"^[^\s:/]+:[^\s/]+@(?:[\w.-]+|\[[\w:.]+\])(?::\d{1,5})?(?:[/?,\]}']|$)")]
    private static partial Regex BareAddress();

    // A request's body is no credential, and may hold some.
    private static bool IsHidden(ReadOnlySpan<char> name) => name is "body" || IsSecretName(name);

    /// <summary>Whether the name of an attribute or header suggests that its value is a credential.</summary>
    public static bool IsSecretName(ReadOnlySpan<char> name)
    {
        foreach (var word in SecretWords)
            if (name.Contains(word, StringComparison.OrdinalIgnoreCase)) return true;
        return Suggestion.Closest(name.ToString(), MistypedWords) is not null;
    }

    /// <returns>0 where it is a path, which has small letters between its slashes.</returns>
    private static int LengthOfBase64(ReadOnlySpan<char> text)
    {
        var length = 0;
        while (length < text.Length
            && (char.IsAsciiLetterOrDigit(text[length]) || text[length] is '+' or '/' or '=')) length++;
        var isPath = text[..length].Contains('/') && !text[..length].ContainsAnyExcept(PathCharacters);
        return isPath ? 0 : length;
    }

    // The word or string that ends at `end` is a name when "=" (and not "==") or ":" follows.
    private static bool IsName(ReadOnlySpan<char> text, int end)
    {
        var rest = end + 1 < text.Length ? text[(end + 1)..].TrimStart() : [];
        return rest is [':', ..] or ['='] || rest is ['=', not '=', ..];
    }

    private static int EndOfString(ReadOnlySpan<char> text, int start)
    {
        var end = start + 1;
        while (end < text.Length && text[end] != text[start]) end += text[end] == '\\' && text[start] != '`' ? 2 : 1;
        return Math.Min(end, text.Length);
    }

    // http://user:password@host/path, and any further URL in a list or a parameter.
    private static void MaskCredentials(Span<char> text)
    {
        for (var rest = text; rest.IndexOf("://", StringComparison.Ordinal) is >= 0 and var scheme;)
        {
            rest = rest[(scheme + "://".Length)..];
            var end = rest.IndexOfAny('/', '?', '#');
            var authority = end < 0 ? rest : rest[..end];
            var at = (CutPassword().IsMatch(authority) ? rest : authority).LastIndexOf('@');
            if (at >= 0) rest[(rest[..at].IndexOf(':') + 1)..at].Fill('*');
        }
    }

    // ?token=…&page=1. Names are read from the original, because the mask of a password can cover them.
    private static void MaskParameters(ReadOnlySpan<char> text, Span<char> masked)
    {
        for (var next = text.IndexOf('?'); next >= 0; next = text.IndexOfAny('?', '&'))
        {
            text = text[(next + 1)..];
            masked = masked[(next + 1)..];
            var equals = text.IndexOfAny('=', '?', '&');
            if (equals < 0 || text[equals] != '=' || !IsSecretName(text[..equals])) continue;
            masked[(equals + 1)..(text.IndexOf('&') is >= 0 and var end ? end : text.Length)].Fill('*');
        }
    }
}
