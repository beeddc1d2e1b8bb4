namespace Weir.Routing.Expressions.Grouping;

/// <summary>Words and field names that have the same meaning in most logs.</summary>
internal enum WordKind : byte
{
    Other, Level, Calendar, Unit, Constant, HttpMethod, MessageField, FallbackMessageField, LevelField, PathField,
    StatusField,
}

/// <summary>Looks up well-known words in any letter case. Allocates nothing.</summary>
internal static class Vocabulary
{
    private const int WordBytesMax = 14;

    private static readonly Dictionary<ulong, WordKind> Kinds = Index(
        (WordKind.Level, "trace debug info notice warn warning error err crit critical severe fatal panic"),
        (WordKind.Calendar, "jan feb mar apr may jun jul aug sep oct nov dec mon tue wed thu fri sat sun"),
        (WordKind.Unit, "b kb mb gb tb kib mib gib tib ns us ms s sec min am pm"),
        (WordKind.Constant, "true false null nil"),
        (WordKind.HttpMethod, "get head post put patch delete options"),
        (WordKind.MessageField, "msg message event short_message @m @mt @message"),
        (WordKind.FallbackMessageField, "log body text"),
        (WordKind.LevelField, "level lvl severity severity_text levelname loglevel log.level @l @level"),
        (WordKind.PathField, "path uri url route endpoint target request"),
        (WordKind.StatusField, "status code"));

    public static WordKind Find(ReadOnlySpan<byte> word) =>
        word.Length <= WordBytesMax && Kinds.TryGetValue(Hash(word), out var kind) ? kind : WordKind.Other;

    /// <summary>Whether the word is an HTTP method in upper case. In lower case, "get" and "delete" are ordinary
    /// words.</summary>
    public static bool IsMethod(ReadOnlySpan<byte> word) =>
        word is [_, >= (byte)'A' and <= (byte)'Z', ..] && Find(word) == WordKind.HttpMethod;

    /// <summary>Recognises a path or status field by the end of its name, as in <c>http.url</c>, <c>RequestPath</c>
    /// and <c>status_code</c>.</summary>
    public static bool EndsWith(ReadOnlySpan<byte> name, WordKind kind)
    {
        for (var length = "url".Length; length <= Math.Min(name.Length, "endpoint".Length); length++)
            if (Find(name[^length..]) == kind) return true;
        return false;
    }

    private static ulong Hash(ReadOnlySpan<byte> word)
    {
        var hash = 0UL;
        foreach (var unit in word) hash = unchecked(hash * 257 + (unit | 0x20u));
        return hash;
    }

    private static Dictionary<ulong, WordKind> Index(params (WordKind Kind, string Words)[] groups)
    {
        var kinds = new Dictionary<ulong, WordKind>();
        foreach (var (kind, words) in groups)
            foreach (var word in words.Split(' ')) kinds.Add(Hash(System.Text.Encoding.ASCII.GetBytes(word)), kind);
        return kinds;
    }
}
