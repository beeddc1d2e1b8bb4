using System.Text;
using Weir.Routing.Expressions.Entries;

namespace Weir.Routing.Expressions.Fingerprints;

/// <summary>Judges a part of a message by the word before it: whether it names the cause, or is data.</summary>
internal static class ValueCues
{
    private const int CueLengthMax = 10;
    private const int IdentifierBytesMax = 100;
    private const int CodeBytesMax = 5;

    private enum Cue : byte { None, Identifier, Status, Code, ErrorNumber, Preposition, Person, Upstream }

    /// <param name="value">The value, with its quotes or brackets.</param>
    /// <returns>The identifier or code in the value; empty if it is data.</returns>
    public static ReadOnlySpan<byte> FindCause(
        ReadOnlySpan<byte> before, ReadOnlySpan<byte> value, ReadOnlySpan<byte> after)
    {
        var bare = value.Trim("\"'`\\[]().:"u8);
        if (bare.IsEmpty) return default;
        var isStatus = AccessLine.ReadStatus(bare) >= 400;
        var cue = Read(before);
        if (cue == Cue.Upstream) return TakePort(bare);
        var isCause = cue switch
        {
            Cue.Identifier => before[^1] != '=' && IsIdentifier(bare),
            Cue.Status => isStatus,
            Cue.Code => bare.Length <= 3 && Timestamps.IsDigits(bare),
            Cue.ErrorNumber => bare.Length <= CodeBytesMax && !bare.Contains((byte)'.') && value[0] is not
                ((byte)'"' or (byte)'\'') && !before.EndsWith("rror: "u8),
            _ => false,
        };
        // An HTTP status before its reason phrase also names the cause, as in "503 Service Unavailable". So do an
        // Oracle code, and the name in JavaScript's "items.map is not a function".
        isCause |= isStatus && after.TrimStart(" ("u8) is [>= (byte)'A' and <= (byte)'Z', >= (byte)'a', ..];
        return isCause || after.StartsWith(" is not a function"u8) || bare.StartsWith("ORA-"u8) ? bare : default;
    }

    /// <summary>Whether the word is probably a person's name, as in "cart of ann", "user Ann" and PostgreSQL's
    /// "(name)=(ann)".</summary>
    public static bool IsName(ReadOnlySpan<byte> before, ReadOnlySpan<byte> word) => Read(before) switch
    {
        Cue.Preposition => !word.ContainsAnyExceptInRange((byte)'a', (byte)'z') && !before.EndsWith("ut of "u8),
        Cue.Person => true,
        _ => before.EndsWith(")=("u8),
    };

    private static Cue Read(ReadOnlySpan<byte> before)
    {
        var text = before.TrimEnd(" :=(#\\"u8);
        var start = text.Length;
        while (start > 0 && text.Length - start <= CueLengthMax && char.IsAsciiLetter((char)text[start - 1])) start--;
        Span<char> lower = stackalloc char[CueLengthMax + 1];
        Ascii.ToLower(text[start..], lower, out var length);
        return lower[..length] switch
        {
            "column" or "constraint" or "relation" or "table" or "field" or "property" or "attribute" or "method"
                or "function" or "variable" or "module" or "class" or "constant" or "parameter"
                or "template" or "invoke" or "symbol" or "type" => Cue.Identifier,
            "reading" or "setting" when text[..start].EndsWith("("u8) => Cue.Identifier,
            "key" when text.EndsWith("array key"u8) || text.EndsWith("' for key"u8) => Cue.Identifier,
            "named" when text.EndsWith("module named"u8) || text.EndsWith("bean named"u8) => Cue.Identifier,
            "http" or "returned" or "responded" or "answered" or "response" => Cue.Status,
            "status" or "code" or "statuscode" => Cue.Code,
            "errno" or "sqlstate" or "error" => Cue.ErrorNumber,
            "of" or "for" or "by" or "from" => Cue.Preposition,
            "to" when text.EndsWith("mail to"u8) || text.EndsWith("sent to"u8) => Cue.Preposition,
            "user" or "username" or "customer" or "named" => Cue.Person,
            "upstream" => Cue.Upstream,
            _ => Cue.None,
        };
    }

    /// <summary>Whether the text is a stable identifier. A name with a long number, such as that of a partition, is
    /// generated and does not count.</summary>
    private static bool IsIdentifier(ReadOnlySpan<byte> text)
    {
        var digit = text.IndexOfAnyInRange((byte)'0', (byte)'9');
        return text.Length <= IdentifierBytesMax && digit != 0 && text.IndexOfAny("@?="u8) < 0
            && text.LastIndexOfAnyInRange((byte)'0', (byte)'9') - digit <= 1;
    }

    /// <summary>Returns the port of a URL. The port distinguishes nginx's backends, whose addresses change with each
    /// deploy.</summary>
    private static ReadOnlySpan<byte> TakePort(ReadOnlySpan<byte> url)
    {
        var scheme = url.IndexOf("://"u8);
        if (scheme < 0) return default;
        var host = url[(scheme + 3)..];
        var end = host.IndexOfAny((byte)'/', (byte)'"');
        if (end >= 0) host = host[..end];
        var port = host[(host.LastIndexOf((byte)':') + 1)..];
        return Timestamps.IsDigits(port) ? port : default;
    }
}
