using System.Text.RegularExpressions;
using Weir.Routing.Configuration.Redaction;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Configuration.Diagnostics;

/// <summary>Knows which characters of a file are secret, and masks them in its text and in its error
/// messages.</summary>
internal sealed partial class RedactedSource(SourceFile source)
{
    /// <summary>How many characters before and after a diagnostic's location are searched for secrets that its message
    /// repeats.</summary>
    private const int QuotedMax = 4096;

    // Whether each character is secret. Calling Redactor forms the only cycle between folders (see FolderTests):
    // diagnostics redact themselves, and the redactor needs the parsers, which report diagnostics.
    private readonly bool[] _hidden = Redactor.FindHidden(source);

    public bool HidesAny(SourcePlace place) => _hidden.AsSpan(place.Offset, place.Length).Contains(true);

    /// <summary>Returns a range of the text. Each hidden run becomes one mask, because its length would help to guess
    /// it.</summary>
    public string Show(int offset, int length, string mask = DisplayUrl.Mask) =>
        DisplayUrl.Replace(source.Text.AsSpan(offset, length), _hidden.AsSpan(offset, length), mask);

    /// <summary>Returns a line in which each hidden character is a star, so that columns and carets still line
    /// up.</summary>
    public string ShowLine(int line)
    {
        var text = source.LineText(line).ToArray();
        var start = source.LineStart(line);
        for (var i = 0; i < text.Length; i++)
            if (_hidden[start + i]) text[i] = '*';
        return new string(text);
    }

    /// <summary>Masks the parts of a message that repeat hidden text from the message's location.</summary>
    public string ShowMessage(string message, SourcePlace place)
    {
        var start = Math.Clamp(place.Offset, 0, _hidden.Length);
        var end = Math.Min(start + Math.Clamp(place.Length, 1, QuotedMax), _hidden.Length);
        if (!_hidden.AsSpan(start..end).Contains(true)) return message;
        var atFault = source.Text[start..end];
        while (start > 0 && _hidden[start - 1] && place.Offset - start < QuotedMax) start--;
        while (end < _hidden.Length && _hidden[end] && end - place.Offset < QuotedMax) end++;

        var text = source.Text[start..end];
        var visible = ShowLine(place.Line) + Show(start, end - start);
        message = Quoted().Replace(message, quote => ShowQuote(quote.Value, text, start, visible));
        // Mask the words of the secret that the message repeats, but not ordinary words such as "file". If the password
        // were "file", masking that word in a well-known message would reveal the password.
        var words = Word().Matches(text).Select(word => word.Value).ToHashSet();
        return Word().Replace(message, word =>
        {
            var isLast = word.Index + word.Length == message.Length;
            var isRepeated = (isLast && word.Value == atFault)
                || (words.Contains(word.Value) && !OrdinaryWord().IsMatch(word.Value));
            return isRepeated && !visible.Contains(word.Value, StringComparison.Ordinal) ? DisplayUrl.Mask : word.Value;
        });
    }

    private string ShowQuote(string quote, string text, int start, string visible)
    {
        var content = quote[1..^1].TrimEnd('…', '.');
        if (!content.Any(char.IsLetterOrDigit) || visible.Contains(content, StringComparison.Ordinal)) return quote;
        // Ignore punctuation when searching, because a hint may quote the secret with underscores instead.
        var at = Punctuation().Replace(text, "_")
            .IndexOf(Punctuation().Replace(content, "_"), StringComparison.Ordinal);
        return at < 0 ? quote : $"\"{Show(start + at, content.Length)}\"";
    }

    [GeneratedRegex("\"[^\"]*\"")]
    private static partial Regex Quoted();

    [GeneratedRegex(@"[\p{L}\d]+(?:_+[\p{L}\d]+)*")]
    private static partial Regex Word();

    [GeneratedRegex(@"^(?:[A-Za-z][a-z]{0,10}|.{1,4})$")]
    private static partial Regex OrdinaryWord();

    [GeneratedRegex(@"\W")]
    private static partial Regex Punctuation();
}
