using System.Text;
using Weir.Protocol.Batches;

namespace Weir.Routing.Tests.Expressions.LogQl.Hints;

/// <summary>Queries and lines over so few names that they often collide.</summary>
internal sealed class GeneratedQueries(Random random)
{
    /// <summary>Stands for a byte that is no UTF-8.</summary>
    private const string InvalidByte = "§";

    private static readonly string[] Names =
    [
        "a", "a", "a", "b", "b", "a_b", "a_b", "a_b_a", "app", "app_extracted", "a_extracted", "_1", "a_", "__error__",
        "app_extracted_extracted",
    ];

    private static readonly string[] Keys =
    [
        "a", "a", "a", "a", "b", "b", "b", "a_b", "a.b", "a-b", "aéb", "a😀b", "app", "app", "app_extracted", "1",
        "aé", "a_extracted", "other", "ab", "__error__",
    ];

    private static readonly string[] OddKeys =
        ["", " a", "a ", "a\u00a0", "a§", @"\u0061", @"a\nb", @"a\t", @"\ud83d"];

    private static readonly string[] Texts =
    [
        "", "x", "x", "y", "500", "500", "7", "007", "-1.5", "1e3", "1234567890123456789", "2s", "1m30s", "2KB", "NaN",
        "10.0.0.1", "é", @"\u0078", @"x\n\""\\", @"\ud83d\ude00", @"\\ud83d", " 500", "{}",
    ];

    private static readonly string[] OddTexts = ["§", @"\ud83d", @"\ude00x", @"\ud83d\u0041", @"\q", @"\'", "\t"];
    private static readonly string[] Literals = ["500", "7", "-0.5", "1E3", "true", "false", "null", "[]", "{}"];
    private static readonly string[] Blanks = ["", "", "", "", " ", "\t\n"];

    private static readonly string[] Damages =
        ["{", "}", "[", "]", "\"", ",", ":", "=", " ", "\\", "0", "-", ".", "e", InvalidByte, "\0", "/**/"];

    private static readonly string[] Paths =
        ["a", "b", "a.b", "a.a.b", "a[0]", "a[1].b", "[0]", "[1].a", "[\"a.b\"]", "b[0][1]", "app", "a_b"];

    private static readonly string[] Conditions =
    [
        "= `x`", "!= `x`", "= ``", "!= ``", "!= ``", "=~ `.*[x5].*`", "!~ `.`", ">= 500", "< 500", "!= 7", "> 1s",
        "<= 3KB", "= ip(`10.0.0.0/8`)", "!= ip(`10.0.0.1`)", "= `JSONParserErr`", "= `\ufffd`",
    ];

    public string CreateName() => Pick(Names);

    public string CreateQuery(bool isJson)
    {
        var stages = (random.Next(5) == 0 ? CreateStage() : "") + CreateParser(isJson) + Join(0, 3, " ", CreateStage);
        if (random.Next(4) == 0)
        {
            stages += Pick($" | unwrap {CreateName()}", $" | unwrap duration({CreateName()})", " | unwrap bytes(a)");
            stages += Pick("", "", " | __error__ = ``");
            return $"sum_over_time({{job=`j`}} {stages} [1m])";
        }

        return $"count_over_time({{job=`j`}} {stages} [1m])";
    }

    public byte[] CreateLine(bool isJson)
    {
        var line = !isJson ? Join(0, 6, " ", CreatePair)
            : Pick(Blanks) + (random.Next(12) == 0 ? CreateArray(2) : CreateObject(3)) + Pick(Blanks);
        return Encode(random.Next(8) == 0 ? Fuzz.Damage(random, line, Damages) : line);
    }

    public Label[] CreateLabels() =>
        [.. Names.Where(_ => random.Next(20) == 0).Distinct().Select(name => new Label(name, Pick("x", "500", "é")))];

    public (byte[] Name, byte[] Value)[] CreateMetadata() => random.Next(3) > 0 ? []
        : [.. Enumerable.Range(0, random.Next(1, 3)).Select(_ => (Encode(CreateKey()), Encode(CreateText())))];

    private static byte[] Encode(string text) =>
        [.. text.Split(InvalidByte).SelectMany(part => Encoding.UTF8.GetBytes(part).Prepend((byte)0xff)).Skip(1)];

    private string CreateParser(bool isJson) => isJson
        ? " | json " + Join(-3, 3, ", ", () => Pick(CreateName(), $"{CreateName()}=`{Pick(Paths)}`"))
        : " | logfmt " + Pick("", "", "--strict ", "--keep-empty ")
            + Join(-3, 3, ", ", () => Pick(CreateName(), $"{CreateName()}=`{Pick(Keys)}`"));

    private string CreateStage() => random.Next(16) switch
    {
        0 => CreateParser(random.Next(2) == 0),
        1 => $" | {Pick("drop", "keep")} " + Join(1, 3, ", ", () => CreateName() + Pick("", "", "=`x`", "=~`5.*`")),
        2 => $" | line_format `{CreateTemplate()}`",
        3 => $" | label_format {CreateName()}=" + Pick(CreateName(), $"`{CreateTemplate()}`"),
        4 => Pick(" | unpack", " | decolorize", $" | regexp `(?P<{CreateName()}>[x5])`", " | pattern `<_>a<a>b<_>`"),
        5 => " |= `a`",
        6 => $" | {CreateCondition()} {Pick("and", "or", "or")} {CreateCondition()}",
        7 or 8 or 9 or 10 => $" | {CreateCondition()}",
        _ => "",
    };

    private string CreateCondition() => $"{CreateName()} {Pick(Conditions)}";

    private string CreateTemplate() => Pick(
        "b={{.N}}", "{{.N}}", "{{ .N | upper }}", "{{ index . \"N\" }}", "{{ with .a }}{{ $.N }}{{ end }}",
        "{{ range $k, $v := . }}{{ $k }}{{ end }}", "{{ duration .N }}", "{{ __line__ }}",
        "{{ define \"t\" }}{{ .N }}{{ end }}{{ template \"t\" . }}", "{{ $all := . }}{{ $all.N }}")
        .Replace("N", CreateName(), StringComparison.Ordinal);

    private string CreateKey() => Pick(random.Next(40) == 0 ? OddKeys : Keys);

    private string CreateText() => Pick(random.Next(40) == 0 ? OddTexts : Texts);

    private string CreatePair() =>
        CreateKey() + Pick("", $"={CreateText()}", $"={CreateText()}", $"=\"{CreateText()}\"");

    private string CreateObject(int levels) => "{" + Join(0, 5, "," + Pick(Blanks), () =>
        $"\"{CreateKey()}\"{Pick(Blanks)}:{Pick(Blanks)}{CreateValue(levels - 1)}{Pick(Blanks)}") + "}";

    private string CreateArray(int levels) => "[" + Join(0, 3, ", ", () => CreateValue(levels - 1)) + "]";

    private string CreateValue(int levels) => random.Next(200) switch
    {
        0 => CreateNesting(random.Next(60, 66)),
        < 40 when levels > 0 => CreateObject(levels),
        < 60 when levels > 0 => CreateArray(levels),
        < 100 => Pick(Literals),
        _ => $"\"{CreateText()}\"",
    };

    private string CreateNesting(int levels) => random.Next(2) == 0
        ? new string('[', levels) + new string(']', levels)
        : string.Concat(Enumerable.Repeat("{\"a\":", levels)) + "1" + new string('}', levels);

    private string Join(int least, int most, string separator, Func<string> create) => string.Join(
        separator, Enumerable.Range(0, Math.Max(0, random.Next(least, most + 1))).Select(_ => create()));

    private string Pick(params ReadOnlySpan<string> choices) => choices[random.Next(choices.Length)];
}
