using System.Text.RegularExpressions;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Configuration.Redaction;

/// <summary>A text with a flag for each character that is hidden. Rules only add flags, so their order does not
/// matter.</summary>
internal sealed partial class MarkedText(string text)
{
    private readonly bool[] _hidden = new bool[text.Length];

    public string Text => text;

    public void Hide(int start, int end)
    {
        if (start < end) _hidden.AsSpan(start..end).Fill(true);
    }

    public bool HasHidden(int start, int end) => _hidden.AsSpan(start..end).Contains(true);

    public void MarkUrl(int start, int end) => EmbeddedUrls.MarkTemplate(text[start..end], _hidden.AsSpan(start..end));

    /// <summary>A safety net for text that the schema allows: hides URL credentials, private keys and secrets in
    /// embedded documents.</summary>
    public void MarkPatterns(int start, int end)
    {
        EmbeddedUrls.Mark(text.AsSpan(start..end), _hidden.AsSpan(start..end));
        var value = text[start..end];
        var privateKey = PrivateKey().Match(value);
        if (privateKey.Success) Hide(start + privateKey.Index + privateKey.Length, end);
        foreach (Match key in DocumentKey().Matches(value))
        {
            var name = key.Groups[1].Value;
            if (OptionKinds.ClassifyMap(name) == OptionKind.Plain && !OptionKinds.SuggestsSecret(name)) continue;
            Hide(start + key.Index + key.Length, end);
            return;
        }
    }

    /// <summary>The parts of a range on each of its lines, without the line ends.</summary>
    public IEnumerable<(int Start, int End)> SplitLines(int start, int end)
    {
        while (start < end)
        {
            var next = text.IndexOf('\n', start, end - start);
            if (next < 0) next = end;
            yield return (start, start + text.AsSpan(start..next).TrimEnd('\r').Length);
            start = next + 1;
        }
    }

    /// <summary>Returns the flags. Line endings and indentation are never hidden, so that no line moves.</summary>
    public bool[] Finish()
    {
        var isIndentation = true;
        for (var at = 0; at < text.Length; at++)
        {
            isIndentation = text[at] is '\r' or '\n' || (isIndentation && char.IsWhiteSpace(text[at]));
            if (isIndentation) _hidden[at] = false;
        }

        return _hidden;
    }

    [GeneratedRegex(@"BEGIN [A-Z ]*PRIVATE KEY-----(?=[\s\\])")]
    private static partial Regex PrivateKey();

    // Matches a key in a YAML or JSON map, or after an escaped line break. "a:80,auth:80" has no key.
    [GeneratedRegex("""(?:[{,]|\\n)[\s\\"']*([\w-]+)(?:\\?["']\s*:\s*|\s*:(?:\s+|(?=\\n)))""")]
    private static partial Regex DocumentKey();
}
