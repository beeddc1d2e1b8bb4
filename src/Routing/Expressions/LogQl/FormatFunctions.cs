using System.Globalization;
using System.Text;
using Weir.Routing.Expressions.Templates;

namespace Weir.Routing.Expressions.LogQl;

/// <summary>The functions of <c>line_format</c> and <c>label_format</c>: those of templates, and Loki's own.</summary>
internal static class FormatFunctions
{
    /// <summary>The name of the function that returns the current line, and of the variable in
    /// <see cref="TemplateSurroundings"/> that holds the line.</summary>
    public const string Line = "__line__";

    private static readonly Dictionary<string, TemplateFunction> Own = new TemplateFunction[]
    {
        new(Line, 0, 0, call => call.Run.Surroundings.Variable(Line) ?? ""),
        new("__timestamp__", 0, 0, call => TemplateTime.OfNanoseconds(call.Run.Surroundings.Now, TimeZoneInfo.Utc)),
        new("count", 2, 2, Count),
        new("urlencode", 1, 1, TemplateFunctions.Find("urlquery").Body),
        new("urldecode", 1, 1, call => Uri.UnescapeDataString(call.Text(0).Replace('+', ' '))),
        new("bytes", 1, 1, call => Read(call, NumberUnit.Bytes)),
        new("duration", 1, 1, call => Read(call, NumberUnit.Duration)),
        new("duration_seconds", 1, 1, call => Read(call, NumberUnit.Duration)),
        new("unixEpochMillis", 1, 1, call => WriteEpoch(call, 1_000_000)),
        new("unixEpochNanos", 1, 1, call => WriteEpoch(call, 1)),
        new("unixToTime", 1, 1, ReadEpoch),
        new("alignLeft", 2, 2, call => Align(call, isLeft: true)),
        new("alignRight", 2, 2, call => Align(call, isLeft: false)),
    }.ToDictionary(function => function.Name, StringComparer.Ordinal);

    /// <exception cref="TemplateException">There is no supported function with that name.</exception>
    public static TemplateFunction Find(string name) => name is "now" or "ago" or "env" or "expandenv" or "toDateInZone"
        ? throw new TemplateException($"function \"{name}\" is not supported: query Loki directly")
        : Own.GetValueOrDefault(name) ?? TemplateFunctions.Find(name);

    private static object Count(TemplateCall call)
    {
        var (pattern, count) = (call.Pattern(0), 0L);
        Span<int> bounds = new int[pattern.BoundsEach];
        using var search = pattern.Search(Encoding.UTF8.GetBytes(call.Text(1)));
        while (search.TryNext(bounds)) count++;
        return count;
    }

    private static double Read(TemplateCall call, NumberUnit unit) =>
        LabelFilterEvaluation.TryRead(call.Text(0), unit, out var number)
            ? number : throw new TemplateException($"{call.Name} cannot read \"{call.Text(0)}\"");

    private static string WriteEpoch(TemplateCall call, int unit) => call[0] is TemplateTime time
        ? ((time.Seconds * 1_000_000_000 + time.Nanosecond) / unit).ToString(CultureInfo.InvariantCulture)
        : throw call.Misfit(0, "time.Time");

    /// <summary>Parses a Unix time. The number of digits determines the unit, from days to nanoseconds.</summary>
    private static TemplateTime ReadEpoch(TemplateCall call)
    {
        var text = call.Text(0);
        var unit = text.Length switch
        {
            5 => 86_400_000_000_000, 10 => 1_000_000_000, 13 => 1_000_000, 16 => 1_000, 19 => 1, _ => 0,
        };
        return unit > 0 && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? TemplateTime.OfNanoseconds(number * unit, TimeZoneInfo.Utc)
            : throw new TemplateException($"unable to parse time '{text}'");
    }

    private static string Align(TemplateCall call, bool isLeft)
    {
        var (width, text) = ((int)Math.Clamp(call.Whole(0), -1, TemplateFormat.WidthMax), call.Text(1));
        Rune[] runes = [.. text.EnumerateRunes()];
        if (width < 0) return text;
        if (width < runes.Length) return string.Concat(isLeft ? runes[..width] : runes[^width..]);
        var blanks = new string(' ', width - runes.Length);
        return isLeft ? text + blanks : blanks + text;
    }
}
