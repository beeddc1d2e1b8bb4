using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Loki;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Expressions.Filters;

/// <summary><c>name=value</c>: the label of that name; where the stream has none, the metadata; else the field of a
/// JSON or logfmt line. What is nowhere is the empty text. Any thread.</summary>
/// <param name="pattern">Anchored; null: the value is compared as it is.</param>
internal sealed class FieldTerm(string name, string value, GoRegex? pattern, bool isNegated)
{
    private const string Service = "service";

    private readonly byte[] _name = Encoding.UTF8.GetBytes(name);
    private readonly byte[] _value = Encoding.UTF8.GetBytes(value);

    public string Name => name;

    /// <summary>What the metadata or the text of a matching line holds, unless a label decides; null: nothing is
    /// known.</summary>
    public string? Required => pattern is null && !isNegated && value.Length > 0 ? value : null;

    /// <returns>Whether all lines of the stream match; null when that depends on the line.</returns>
    public bool? Decide(LabelSet stream)
    {
        var hasLabel = stream.TryGet(name, out var own);
        if (name is Service or ServiceName.Name)
            return (Accepts(ServiceName.Of(stream)) || (hasLabel && Accepts(own))) != isNegated;
        return hasLabel ? Accepts(own) != isNegated : null;
    }

    /// <summary>For a line of a stream that does not decide it.</summary>
    public bool IsMatch(ReadOnlySpan<byte> metadata, ReadOnlySpan<byte> line)
    {
        for (var pairs = new MetadataReader(metadata); pairs.Read();)
            if (pairs.Name.SequenceEqual(_name)) return Accepts(pairs.Value) != isNegated;
        return Accepts(FindValue(line)) != isNegated;
    }

    private bool Accepts(string text) => pattern?.IsMatch(text) ?? text == value;

    private bool Accepts(ReadOnlySpan<byte> text) => pattern?.IsMatch(text) ?? text.SequenceEqual(_value);

    /// <summary>Of the first <c>"name": value</c> at any depth, or <c>name=value</c>; escapes stay as
    /// written.</summary>
    private ReadOnlySpan<byte> FindValue(ReadOnlySpan<byte> line)
    {
        for (var at = 0; line[at..].IndexOf(_name) is >= 0 and var skipped;)
        {
            var before = at + skipped == 0 ? ' ' : (char)line[at + skipped - 1];
            at += skipped + _name.Length;
            if (line[at..] is [(byte)'=', .. var pair] && !char.IsAsciiLetterOrDigit(before) && before != '_')
                return ValueAt(pair, " \t\r\n\"&"u8);
            if (before == '"' && line[at..] is [(byte)'"', .. var rest]
                && rest.TrimStart((byte)' ') is [(byte)':', .. var member])
                return ValueAt(member.TrimStart((byte)' '), " \t\r\n,}]"u8);
        }

        return default;
    }

    private static ReadOnlySpan<byte> ValueAt(ReadOnlySpan<byte> text, ReadOnlySpan<byte> ends)
    {
        if (text is not [(byte)'"', ..]) return text.IndexOfAny(ends) is >= 0 and var length ? text[..length] : text;
        var end = 1;
        while (end < text.Length && text[end] != '"') end += text[end] == '\\' ? 2 : 1;
        return text[1..Math.Min(end, text.Length)];
    }
}
