using System.Globalization;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Expressions.Templates;

namespace Weir.Routing.Expressions.LogQl;

/// <summary>Parses the stages of a query, and conditions on labels.</summary>
public abstract class LogStageParser : LogQlReader
{
    private protected LogStageParser(string query) : base(query)
    {
    }

    private protected List<LogStage> ParseStages()
    {
        var stages = new List<LogStage>();
        while (true)
        {
            if (AtLineFilter()) stages.Add(ParseLineFilter());
            else if (Current.Is("|")) stages.Add(ParsePipeStage());
            else if (Current.Is("|>") || Current.Is("!>")) stages.Add(ParsePatternFilter());
            else return stages;
        }
    }

    private protected bool AtLineFilter() =>
        Current.Is("|=") || Current.Is("!=") || Current.Is("|~") || Current.Is("!~");

    private protected LineFilterStage ParseLineFilter()
    {
        var sign = Take().Text;
        var (texts, patterns, addresses) = (new List<string>(), new List<GoRegex>(), new List<AddressRange>());
        do
        {
            if (texts.Count + patterns.Count + addresses.Count > 0) Take();
            if (sign is "|~" or "!~") patterns.Add(TakePattern(isAnchored: false));
            else if (Current.IsName("ip")) addresses.Add(ParseAddress());
            else texts.Add(TakeText());
        }
        while (Current.IsName("or"));
        return new LineFilterStage(new LineFilter(sign[0] == '!', texts, patterns) { Addresses = [.. addresses] });
    }

    private protected GoRegex TakePattern(bool isAnchored)
    {
        var token = Current;
        var text = TakeText();
        var isOne = isAnchored
            ? GoRegex.TryCompileAnchored(text, out var pattern, out var error)
            : GoRegex.TryCompile(text, out pattern, out error);
        return isOne ? pattern! : throw Fault(error, token);
    }

    private AddressRange ParseAddress()
    {
        Take();
        Expect("(");
        var token = Current;
        var range = AddressRange.Parse(TakeText())
            ?? throw Fault("ip requires an address, a network such as 10.0.0.0/8, or a range (FIRST-LAST)", token);
        Expect(")");
        return range;
    }

    private LineFilterStage ParsePatternFilter()
    {
        var isNegated = Take().Text == "!>";
        var patterns = new List<PatternFilter>();
        do patterns.Add(new PatternFilter(TakeText()));
        while (TryTake("or"));
        return new LineFilterStage(new LineFilter(isNegated, [], []) { PatternFilters = [.. patterns] });
    }

    private LogStage ParsePipeStage()
    {
        Expect("|");
        if (Current.Is("(")) return new LabelFilterStage(ParseEither());
        if (Current.Kind != LogQlTokenKind.Name) throw Fault($"expected a pipeline stage, found {Current}");
        var name = Current.Keyword;
        // A name before a comparison is a label, even if a stage has that name. But after a stage such as json, != and
        // !~ start a line filter.
        var precedesLineFilter = name is "json" or "logfmt" or "unpack" or "decolorize" && Next.Text is "!=" or "!~";
        if (Next.IsComparison && !precedesLineFilter) return new LabelFilterStage(ParseEither());
        switch (name)
        {
            case "json":
                Take();
                return new JsonLineStage(ParseWanted(isJson: true));
            case "logfmt":
                Take();
                return ParseLogfmt();
            case "line_format":
                Take();
                var (parts, template) = ParseTemplate();
                return new LineFormatStage(parts) { Template = template };
            case "label_format":
                Take();
                return ParseLabelFormat();
            case "regexp" or "pattern":
                Take();
                return ParseCapture(name == "regexp");
            case "unwrap":
                Take();
                return ParseUnwrap();
            case "drop" or "keep":
                Take();
                return ParseLabelList(name == "keep");
            case "unpack" or "decolorize":
                Take();
                return name == "unpack" ? new UnpackStage() : new DecolorizeLineStage();
            default:
                return new LabelFilterStage(ParseEither());
        }
    }

    private LogfmtLineStage ParseLogfmt()
    {
        var flags = new List<string>();
        while (Current.Is("--strict") || Current.Is("--keep-empty")) flags.Add(Take().Text);
        return new LogfmtLineStage(ParseWanted(isJson: false))
        {
            IsStrict = flags.Contains("--strict"), KeepsEmpty = flags.Contains("--keep-empty"),
        };
    }

    private List<KeyValuePair<string, string>> ParseWanted(bool isJson)
    {
        var wanted = new List<KeyValuePair<string, string>>();
        while (Current.Kind == LogQlTokenKind.Name)
        {
            var name = Take().Text;
            var path = name;
            if (Current.Is("="))
            {
                Take();
                var token = Current;
                path = TakeText();
                if (isJson && LogQlJsonPath.Parse(path) is null)
                    throw Fault("a path in JSON is written as a.b, a[0] or a[\"b c\"]", token);
            }

            wanted.Add(new(name, path));
            if (!Current.Is(",")) break;
            Take();
        }

        return wanted;
    }

    private LabelListStage ParseLabelList(bool isKeep)
    {
        var (names, matchers) = (new List<string>(), new List<LabelMatcher>());
        do
        {
            if (names.Count + matchers.Count > 0) Take();
            var name = TakeName("a label name");
            if (Current.Is("=") || Current.Is("=~") || Current.Is("!=") || Current.Is("!~"))
                matchers.Add(ParseLabelMatcher(name));
            else names.Add(name);
        }
        while (Current.Is(","));
        return new LabelListStage(names, isKeep) { Matchers = matchers };
    }

    private (List<string> Parts, GoTemplate? Template) ParseTemplate()
    {
        var token = Current;
        var text = TakeText();
        if (CutAtLabels(text) is { } parts) return (parts, null);
        return GoTemplate.TryCompile(text, FormatFunctions.Find, out var template, out var error)
            ? ([], template) : throw Fault(error, token);
    }

    /// <returns>The template split into alternating literal text and label names; null if it has any action other than
    /// <c>{{.label}}</c>.</returns>
    private static List<string>? CutAtLabels(string template)
    {
        var parts = new List<string>();
        var at = 0;
        while (true)
        {
            var open = template.IndexOf("{{", at, StringComparison.Ordinal);
            parts.Add(open < 0 ? template[at..] : template[at..open]);
            if (open < 0) return parts;
            var close = template.IndexOf("}}", open, StringComparison.Ordinal);
            var action = close < 0 ? "" : template[(open + 2)..close].Trim();
            var isLabel = action.Length > 1 && action[0] == '.'
                && action.AsSpan(1).IndexOfAnyExcept(NameCharacters) < 0;
            if (!isLabel) return null;
            parts.Add(action[1..]);
            at = close + 2;
        }
    }

    private LabelFormatStage ParseLabelFormat()
    {
        var labels = new List<LabelFormat>();
        do
        {
            if (labels.Count > 0) Take();
            var label = TakeName("a label name");
            Expect("=");
            var isRename = Current.Kind == LogQlTokenKind.Name;
            var (parts, template) = isRename ? (["", Take().Text, ""], null) : ParseTemplate();
            labels.Add(new LabelFormat(label, parts, isRename) { Template = template });
        }
        while (Current.Is(","));
        return new LabelFormatStage(labels);
    }

    private LogStage ParseCapture(bool isRegexp)
    {
        var token = Current;
        var text = TakeText();
        if (!isRegexp)
        {
            return LinePattern.TryCompile(text, out var pattern, out var fault)
                ? new PatternCaptureStage(pattern) : throw Fault(fault, token);
        }

        if (!GoRegex.TryCompile(text, out var regex, out var error)) throw Fault(error, token);
        return regex.GroupNames.Any(name => name.Length > 0)
            ? new RegexpCaptureStage(regex) : throw Fault("regexp: name at least one group, (?P<name>…)", token);
    }

    private UnwrapStage ParseUnwrap()
    {
        var label = TakeName("a label name");
        if (!Current.Is("(")) return new UnwrapStage(label, NumberUnit.None);
        var unit = label.ToLowerInvariant() switch
        {
            "duration" or "duration_seconds" => NumberUnit.Duration,
            "bytes" => NumberUnit.Bytes,
            _ => throw Fault("unwrap supports duration(), duration_seconds() and bytes()"),
        };
        Take();
        label = TakeName("a label name");
        Expect(")");
        return new UnwrapStage(label, unit);
    }

    private LabelFilter ParseEither()
    {
        var left = ParseBoth();
        while (Current.IsName("or"))
        {
            CountOperator();
            Take();
            left = new EitherFilter(left, ParseBoth());
        }

        return left;
    }

    private LabelFilter ParseBoth()
    {
        var left = ParseCondition();
        while (TryTake("and"))
        {
            CountOperator();
            left = new BothFilter(left, ParseCondition());
        }

        // In Loki's grammar, a comma or a space between conditions means "and", but with a lower precedence than "or":
        // "a, b or c" means "a and (b or c)".
        if (!TryTake(",") && !Current.Is("(") && !(Current.Kind == LogQlTokenKind.Name && Next.IsComparison))
            return left;
        CountOperator();
        return new BothFilter(left, ParseEither());
    }

    private LabelFilter ParseCondition()
    {
        if (Current.Is("("))
        {
            Take();
            Enter();
            var inner = ParseEither();
            Leave();
            Expect(")");
            return inner;
        }

        var name = TakeName("a label name");
        var value = Next;
        if (value.Kind == LogQlTokenKind.Text) return new TextFilter(ParseLabelMatcher(name));
        var sign = Take();
        if (sign.Kind != LogQlTokenKind.Sign || sign.Text is not ("=" or "==" or "!=" or ">" or ">=" or "<" or "<="))
            throw Fault($"expected a comparison after {name}, found {sign}", sign);
        if (Current.IsName("ip") && sign.Text is "=" or "!=")
            return new AddressFilter(name, ParseAddress(), IsNegated: sign.Text == "!=");
        return ParseNumberFilter(name, sign.Text == "=" ? "==" : sign.Text);
    }

    private NumberFilter ParseNumberFilter(string name, string comparison)
    {
        var sign = TakeSign();
        var token = Take();
        var (unit, value) = (NumberUnit.None, 0.0);
        if (token.Kind == LogQlTokenKind.Number)
            value = double.Parse(token.Text, NumberStyles.Float, CultureInfo.InvariantCulture);
        else if (LogQlQuantity.TryDuration(token.Text, out var duration))
            (unit, value) = (NumberUnit.Duration, duration.TotalSeconds);
        else if (LogQlQuantity.TryBytes(token.Text, out var bytes)) (unit, value) = (NumberUnit.Bytes, bytes);
        else throw Fault($"expected a number, a duration, a size or a quoted string, found {token}", token);
        return new NumberFilter(name, comparison, sign * value, unit);
    }

    private protected LabelMatcher ParseLabelMatcher(string name)
    {
        var sign = Take();
        var kind = sign.Text switch
        {
            "=" or "==" when sign.Kind == LogQlTokenKind.Sign => MatchKind.Equal,
            "!=" => MatchKind.NotEqual,
            "=~" => MatchKind.Regex,
            "!~" => MatchKind.NotRegex,
            _ => throw Fault($"unexpected {sign}: {name} is compared with =, !=, =~ or !~", sign),
        };
        return kind is MatchKind.Equal or MatchKind.NotEqual
            ? new LabelMatcher(name, kind, TakeText(), null)
            : new LabelMatcher(name, kind, Current.Text, TakePattern(isAnchored: true));
    }

    private static readonly System.Buffers.SearchValues<char> NameCharacters =
        System.Buffers.SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_");
}
