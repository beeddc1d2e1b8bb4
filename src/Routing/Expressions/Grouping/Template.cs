using System.Globalization;
using Weir.Protocol.Checksums;

namespace Weir.Routing.Expressions.Grouping;

/// <summary>The encoding of a template: UTF-8 text with wildcards, in which each keyword is between two
/// <see cref="Mark"/> bytes.</summary>
/// <remarks>The keywords identify a pattern. The gaps between them hold the text that all its lines share. Read as a
/// glob, a template matches every line that it was made from. Two wildcards in a row stand for text that some
/// of these lines lack.</remarks>
internal static class Template
{
    /// <summary>Wildcard for text without white space.</summary>
    public const byte AnyWord = 1;

    /// <summary>Wildcard for any text.</summary>
    public const byte AnyText = 2;

    public const byte Mark = 3;

    /// <summary>The most keywords in a template, so that a set of keyword positions fits into 64 bits.</summary>
    public const int KeywordsMax = 64;

    /// <summary>The keyword for an id in a URL path. Its wildcard does not match a slash.</summary>
    public static ReadOnlySpan<byte> AnySegment => [(byte)'/', AnyWord];

    /// <param name="hashes">Has room for <see cref="KeywordsMax"/>.</param>
    /// <returns>The part of <paramref name="hashes"/> that was filled.</returns>
    public static Span<ulong> HashKeywords(ReadOnlySpan<byte> template, Span<ulong> hashes)
    {
        var count = 0;
        for (TakePart(ref template); !template.IsEmpty; TakePart(ref template))
            hashes[count++] = TableHash.Of(TakePart(ref template), 0);
        return hashes[..count];
    }

    /// <summary>The identity of a keyword sequence. It is the same on every node.</summary>
    /// <param name="without">Bit n leaves keyword n out.</param>
    public static ulong GetKey(ReadOnlySpan<ulong> keywords, ulong without = 0)
    {
        var key = 0x243F6A8885A308D3UL;
        for (var i = 0; i < keywords.Length; i++)
            if ((without >> i & 1) == 0)
                key = unchecked((ulong.RotateLeft(key, 23) ^ keywords[i]) * 0x9E3779B97F4A7C15);
        return key;
    }

    public static string FormatId(ulong key) => (key >> 24).ToString("x10", CultureInfo.InvariantCulture);

    /// <summary>Removes and returns the template's next part: a keyword, or the text between keywords (a gap). The two
    /// alternate, and a gap comes first and last.</summary>
    public static ReadOnlySpan<byte> TakePart(scoped ref ReadOnlySpan<byte> rest)
    {
        var end = rest.IndexOf(Mark);
        var part = end < 0 ? rest : rest[..end];
        rest = end < 0 ? default : rest[(end + 1)..];
        return part;
    }

    /// <summary>Turns the selected keywords into ordinary text that does not identify the pattern, by removing their
    /// marks in place.</summary>
    /// <param name="positions">Bit n selects keyword n.</param>
    public static Span<byte> Demote(Span<byte> template, ulong positions)
    {
        var (length, marks) = (0, 0);
        foreach (var unit in template)
            if (unit != Mark || (positions >> (marks++ / 2) & 1) == 0) template[length++] = unit;
        return template[..length];
    }

    /// <summary>Checks a template from another node.</summary>
    public static bool IsValid(ReadOnlySpan<byte> template) => template.Length <= 4 * TemplateWriter.BytesMax
        && template.Count(Mark) is <= 2 * KeywordsMax and var marks && marks % 2 == 0;
}
