using System.Text.RegularExpressions;
using Weir.Routing.Configuration.Binding;

namespace Weir.Routing.Configuration.Redaction;

/// <summary>Marks the secrets in comments and in lines that do not parse. A broken line is shown as long as it sets
/// plain options; after that, only names from the schema are shown. A comment is shown up to the name of an option that
/// takes a secret.</summary>
/// <remarks>Consecutive lines form blocks by their brackets and indentation, so pass them in file order.</remarks>
internal sealed partial class UnparsedLines(MarkedText text, DisplaySchema schema, bool areComments)
{
    private const string Structure = " \t\u00A0=:,{}[]\"'`“”‘’";

    /// <summary>The maximum number of option names examined in one line. The rest of the line is hidden.</summary>
    private const int NamesMax = 200;

    private readonly Stack<OpenBlock> _open = new();
    private int _lastEnd;

    private enum Ending
    {
        Indentation,
        Bracket,
        Backtick,
    }

    /// <summary>Whether only indentation ends a block. A bracket that is never closed then affects few lines.</summary>
    public bool IsYaml { get; init; }

    /// <param name="outer">The scope that the parser found around the line.</param>
    /// <param name="tryParse">Marks the line in the given scope instead, if the line is valid by itself.</param>
    public void Mark(int start, int end, Scope outer, Func<Scope, bool>? tryParse = null)
    {
        var line = text.Text[start..end];
        var indent = line.Length - line.AsSpan().TrimStart(areComments ? " \t-#/*" : " \t\u00A0-").Length;
        CloseBlocks(start, indent == line.Length ? int.MaxValue : indent);
        _lastEnd = end;
        if (indent == line.Length) return;

        var scope = _open.TryPeek(out var block) ? block.Scope : outer;
        var reading = Read(line, indent, scope);
        // If this line sets a URL option and already has the value, the lines nested below it are not part of the URL.
        // Hide them like the values of unknown options.
        var hasUrl = reading.Inner.Kind == OptionKind.Url && !ValueBelow().IsMatch(line, reading.Readable);
        OpenBlocks(line, indent, hasUrl ? new Scope("", OptionKind.Unknown) : reading.Inner);
        if (tryParse?.Invoke(scope) == true) return;

        text.MarkPatterns(start, start + reading.Readable);
        foreach (var key in Encoded().EnumerateMatches(line))
            text.Hide(start + key.Index, start + key.Index + key.Length);
        var url = areComments && reading.Inner.Kind == OptionKind.Url
            ? SingleValue().Match(line, reading.Readable).Groups[1] : Match.Empty;
        if (url.Success)
        {
            text.MarkUrl(start + url.Index, start + url.Index + url.Length);
            text.MarkPatterns(start + url.Index + url.Length, end);
        }
        else HideAllButNames(start + reading.Readable, end);
    }

    /// <summary>Hides a range, except for the names of options and variables, and the punctuation next to them.
    /// </summary>
    private void HideAllButNames(int start, int end)
    {
        var from = start;
        foreach (Match match in KeptName().Matches(text.Text[start..end]))
        {
            var name = match.Groups["name"];
            if (name.Success && !schema.Has(name.Value)) continue;
            HideBetweenPunctuation(from, start + match.Index);
            from = start + match.Index + match.Length;
        }

        HideBetweenPunctuation(from, end);
    }

    private void HideBetweenPunctuation(int start, int end)
    {
        var value = text.Text.AsSpan(start..end);
        text.Hide(end - value.TrimStart(Structure).Length, start + value.TrimEnd(Structure).Length);
    }

    private Reading Read(string line, int indent, Scope scope)
    {
        var name = FirstName().Match(line, indent);
        var isStrict = scope.Kind == OptionKind.Block && !areComments;
        if (scope.IsSensitive)
        {
            var isEntry = name.Groups["sign"].Success && (scope.Kind == OptionKind.Url || IsNested(line, name));
            return new Reading(indent, isEntry ? Enter(scope, line, name) : scope);
        }

        if (isStrict && !name.Success) return new Reading(indent, scope);
        if (!isStrict && !IsAssignment(line, name)) name = LaterName().Match(line, indent);
        var inner = scope;
        for (var count = 0; name.Success; name = LaterName().Match(line, name.Index + name.Length))
        {
            if (++count > NamesMax) return new Reading(name.Index, inner);
            var isInString = IsInString(line, name);
            var isValue = isInString || line.AsSpan(0, name.Index).EndsWith("= ");
            if (isValue && scope.Kind == OptionKind.Open && !areComments) continue;
            var entered = Enter(isInString ? new Scope("", OptionKind.Plain) : scope, line, name);
            if (areComments && IsProse(line, indent, name, entered)) continue;

            var opens = IsNested(line, name) || OpensValue().IsMatch(line, name.Index + name.Length);
            if (entered.IsSensitive || (entered.Kind == OptionKind.Block && !opens && !areComments))
            {
                var isKept = areComments || scope.IsReadable || schema.Has(entered.Name);
                var word = name.Groups["name"];
                return new Reading(isKept ? word.Index + word.Length : name.Index, entered);
            }

            if (!opens || isInString) continue;
            inner = entered;
            scope = entered;
        }

        return new Reading(line.Length, inner);
    }

    private Scope Enter(Scope scope, string line, Match name) =>
        schema.Enter(scope, name.Groups["name"].Value, IsNested(line, name));

    /// <summary>Whether the name is assigned a value. A known option with a single value after it counts, even without
    /// a colon or equals sign.</summary>
    private bool IsAssignment(string line, Match name) => name.Groups["sign"].Success
        || (name.Success && schema.Has(name.Groups["name"].Value)
            && SingleValue().IsMatch(line, name.Index + name.Length));

    private static bool IsProse(string line, int indent, Match name, Scope entered)
    {
        var isDoubtful = entered.Kind is OptionKind.Unknown or OptionKind.Url || !name.Groups["sign"].Success;
        if (isDoubtful && name.Index > indent) return true;
        return entered.Kind == OptionKind.Unknown && !Setting().IsMatch(line, indent);
    }

    private static bool IsNested(string line, Match name) => name.Groups["sign"].Value.EndsWith('{')
        || name.Groups["name"].Value.Contains('.') || OpensMap().IsMatch(line, name.Index + name.Length);

    private static bool IsInString(string line, Match name)
    {
        var before = line.AsSpan(0, name.Index + name.Length);
        var quotes = before.Count('"') - before.Count("\\\"");
        var isFirst = !line.AsSpan(0, name.Index).ContainsAnyInRange('a', 'z');
        return !isFirst && (quotes % 2 == 1 || before.Count('`') % 2 == 1 || before.Count('\'') % 2 == 1);
    }

    private void CloseBlocks(int start, int indent)
    {
        if (_open.Count > 0 && (start < _lastEnd || Code().IsMatch(text.Text.AsSpan(_lastEnd..start)))) _open.Clear();
        while (_open.TryPeek(out var block) && block.Ending == Ending.Indentation && indent <= block.Indent)
            _open.Pop();
    }

    private void OpenBlocks(string line, int indent, Scope inner)
    {
        var hasBacktick = !IsYaml && line.AsSpan().Count('`') % 2 == 1;
        var brackets = IsYaml ? 0 : line.AsSpan().CountAny('{', '[') - line.AsSpan().CountAny('}', ']');
        if (_open.TryPeek(out var block) && block.Ending == Ending.Backtick)
        {
            if (hasBacktick) _open.Pop();
        }
        else if (hasBacktick && inner.IsSensitive) _open.Push(new OpenBlock(inner, indent, Ending.Backtick));
        else if (brackets < 0) _open.TryPop(out _);
        else _open.Push(new OpenBlock(inner, indent, brackets > 0 ? Ending.Bracket : Ending.Indentation));
    }

    [GeneratedRegex("""\G[{\[ ]*["']?(?<name>\w[\w.-]*)["']?\s*(?<sign>=|:(?!//)|(?:"[^"]*"\s*|\w+\s*)?\{)?""")]
    private static partial Regex FirstName();

    [GeneratedRegex("""
        (?<![\w.?&/-]) -*(?<name>\w[\w.-]*)["']?\s*(?<sign>=|:(?=[\s"']|$)|\{)
        | (?<=[{,]\s?) (?<name>\w[\w-]*)(?=[:"]|\s+[\w"])
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex LaterName();

    [GeneratedRegex("""
        (?<=^|[{,]\s|\{)(?<name>[\w.]+)(?=\s*[=:{]\s|\s*[=:{]$|\s+["{])
        | \b(?:sys\.)?env\("[A-Z0-9_]+"\)? | \$\{\w+\}
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex KeptName();

    [GeneratedRegex(@"\G\s*(?:\{|(?:&\w+\s*)?(?:#|$))")]
    private static partial Regex OpensMap();

    [GeneratedRegex(@"\G\s*(?:[\w.]+\(|[\[`|>])")]
    private static partial Regex OpensValue();

    [GeneratedRegex("""\G["']?\s*[=:]?\s*["']?([^\s"']+)["']?,?(?:\s*|\s+(?:#|//)[^=:]*)$""")]
    private static partial Regex SingleValue();

    [GeneratedRegex(@"\G\s*[=:]\s*(?:[|>][+-]?|\[)?\s*$")]
    private static partial Regex ValueBelow();

    /// <summary>Matches text that looks like an option or a header, unlike "Note: …" or "see: https://…".</summary>
    [GeneratedRegex("""\G["']?(?:[\w.-]+["']?\s*(?:=|(?:"\w*"\s*)?\{)|\w+-[\w-]+["']?:|[a-z_]+: +(?!http)\S+$)""")]
    private static partial Regex Setting();

    /// <summary>Matches a long run of Base64 or hexadecimal digits, which may be a key, but not a file path.</summary>
    [GeneratedRegex(@"(?<![A-Za-z0-9+/=.-])(?=[A-Za-z+/=]*\d)(?!/[a-z]+/)[A-Za-z0-9+/=]{32,}")]
    private static partial Regex Encoded();

    [GeneratedRegex(@"^[ \t]*[^\s#]", RegexOptions.Multiline)]
    private static partial Regex Code();

    private readonly record struct OpenBlock(Scope Scope, int Indent, Ending Ending);

    /// <param name="Readable">The number of characters at the start of the line that the schema allows.</param>
    /// <param name="Inner">The scope of the lines that continue this one.</param>
    private readonly record struct Reading(int Readable, Scope Inner);
}
