using System.Buffers;
using Weir.Routing.Expressions.Entries;

namespace Weir.Routing.Expressions.Filters;

/// <summary>Tests the values of a field in a line: <c>name=value</c>, or <c>"name": value</c> at any depth. A name
/// with dots is also a path through JSON objects. Thread-safe; allocates nothing per line.</summary>
internal sealed class FieldFinder(Func<ReadOnlySpan<byte>, bool> accepts)
{
    /// <summary>The most occurrences of a name that are tested in one line.</summary>
    private const int OccurrencesMax = 1000;

    private static readonly SearchValues<byte> Punctuation = SearchValues.Create(",;()[]}>'|\\"u8);

    /// <returns>Whether any value is accepted; null when the line has no such field.</returns>
    public bool? Test(ReadOnlySpan<byte> line, ReadOnlySpan<byte> name)
    {
        var result = TestName(line, name);
        for (var dot = 1; result != true && dot < name.Length - 1; dot++)
        {
            if (name[dot] != '.') continue;
            for (var at = 0; result != true && line[at..].IndexOf(name[..dot]) is >= 0 and var skipped;)
            {
                var member = FindMember(line, at + skipped, dot);
                at += skipped + dot;
                if (member is not [(byte)'{' or (byte)'[', ..]) continue;
                var length = RecordReader.SkipNested(member, 0);
                result = Test(member[..length], name[(dot + 1)..]) ?? result;
                at = line.Length - member.Length + length;
            }
        }

        return result;
    }

    /// <summary>Like <see cref="Test"/>, but the name is the whole path from the top level of the line.</summary>
    public bool? TestFromTop(ReadOnlySpan<byte> line, ReadOnlySpan<byte> name)
    {
        if (line is not [(byte)'{', ..]) return TestName(line, name, isWholeName: true);
        bool? result = null;
        for (var at = 1; result != true && at < line.Length;)
        {
            if (line[at] is (byte)'{' or (byte)'[') at = RecordReader.SkipNested(line, at);
            else if (line[at] != '"') at++;
            else
            {
                var end = RecordReader.FindQuote(line, at + 1);
                var key = line[(at + 1)..end];
                if (name.StartsWith(key))
                    result = TestPath(FindMember(line, at + 1, key.Length), name[key.Length..]) ?? result;
                at = end + 1;
            }
        }

        return result;
    }

    /// <param name="member">From <see cref="FindMember"/>.</param>
    /// <param name="rest">The part of the name after the member's key.</param>
    private bool? TestPath(ReadOnlySpan<byte> member, ReadOnlySpan<byte> rest)
    {
        if (member.IsEmpty) return null;
        if (rest.IsEmpty) return TestMember(member);
        if (rest[0] != '.' || member[0] != '{') return null;
        return TestFromTop(member[..RecordReader.SkipNested(member, 0)], rest[1..]);
    }

    private bool TestMember(ReadOnlySpan<byte> member) =>
        member[0] == '"' ? TestQuoted(member) : accepts(TakeUntil(member, " \t\r\n,}]"u8));

    /// <param name="isWholeName">If true, <c>id</c> does not match <c>user.id=1</c>, or a key of embedded JSON.</param>
    private bool? TestName(ReadOnlySpan<byte> line, ReadOnlySpan<byte> name, bool isWholeName = false)
    {
        var found = 0;
        for (var at = 0; found < OccurrencesMax && line[at..].IndexOf(name) is >= 0 and var skipped;)
        {
            var start = at + skipped;
            at = start + name.Length;
            if (isWholeName && line[..start] is [.., (byte)'.' or (byte)'"']) continue;
            if (line[at..] is [(byte)'=', .. var pair] && EndsAtBoundary(line[..start]))
            {
                found++;
                if (pair is [(byte)'"', ..] ? TestQuoted(pair) : TestBare(pair)) return true;
            }
            else if (FindMember(line, start, name.Length) is { IsEmpty: false } member)
            {
                found++;
                if (TestMember(member)) return true;
            }
        }

        return found > 0 ? false : null;
    }

    private bool TestQuoted(ReadOnlySpan<byte> text)
    {
        var value = text[1..RecordReader.FindQuote(text, 1)];
        if (accepts(value)) return true;
        using var unescaped = PlainText.Unescape(value);
        return unescaped.IsChanged && accepts(unescaped.Bytes);
    }

    /// <summary>Tests an unquoted field value. In logfmt a value runs to the next space, but in prose such as
    /// <c>(uid=0)</c> or <c>uid=0,gid=0</c> it ends at punctuation, so both readings are tried.</summary>
    private bool TestBare(ReadOnlySpan<byte> text)
    {
        var value = TakeUntil(text, " \t\r\n\"&"u8);
        if (accepts(value)) return true;
        if (text is [(byte)'\'', .. var quoted]) return accepts(TakeUntil(quoted, "'"u8));
        if (text.StartsWith("\\\""u8)) return accepts(TakeUntil(text[2..], "\\"u8)); // logfmt inside a JSON string
        var trimmed = value.TrimEnd(",;.:!?)]}>'"u8);
        if (trimmed.Length > 0 && trimmed.Length < value.Length && accepts(trimmed)) return true;
        // Also try the value up to its first punctuation, unless that is a comma before a digit, as in 1,000.
        return value.IndexOfAny(Punctuation) is > 0 and var end
            && value[end..] is not [(byte)',', >= (byte)'0' and <= (byte)'9', ..] && accepts(value[..end]);
    }

    private static bool EndsAtBoundary(ReadOnlySpan<byte> before) =>
        before is [] or [.., (byte)'\\', (byte)'n' or (byte)'t']
        || !(char.IsAsciiLetterOrDigit((char)before[^1]) || before[^1] == '_');

    /// <returns>The rest of the line from the member's value on; empty when the name is no JSON key.</returns>
    private static ReadOnlySpan<byte> FindMember(ReadOnlySpan<byte> line, int start, int length) =>
        line[..start] is [.., (byte)'"'] && line[(start + length)..] is [(byte)'"', .. var rest]
        && rest.TrimStart((byte)' ') is [(byte)':', .. var member] ? member.TrimStart((byte)' ') : default;

    private static ReadOnlySpan<byte> TakeUntil(ReadOnlySpan<byte> text, ReadOnlySpan<byte> ends) =>
        text.IndexOfAny(ends) is >= 0 and var length ? text[..length] : text;
}
