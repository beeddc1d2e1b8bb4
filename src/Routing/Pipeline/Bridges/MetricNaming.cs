using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Pipeline.Bridges;

/// <summary>Converts the names and units of metrics between OpenTelemetry and Prometheus.</summary>
internal static class MetricNaming
{
    private const string Total = "total";
    private const string Ratio = "ratio";

    private static readonly Dictionary<string, string> Units = new(StringComparer.Ordinal)
    {
        ["d"] = "days", ["h"] = "hours", ["min"] = "minutes", ["s"] = "seconds", ["ms"] = "milliseconds",
        ["us"] = "microseconds", ["ns"] = "nanoseconds",
        ["By"] = "bytes", ["KiBy"] = "kibibytes", ["MiBy"] = "mebibytes", ["GiBy"] = "gibibytes",
        ["TiBy"] = "tibibytes", ["KBy"] = "kilobytes", ["MBy"] = "megabytes", ["GBy"] = "gigabytes",
        ["TBy"] = "terabytes",
        ["m"] = "meters", ["V"] = "volts", ["A"] = "amperes", ["J"] = "joules", ["W"] = "watts", ["g"] = "grams",
        ["Cel"] = "celsius", ["Hz"] = "hertz", ["1"] = "", ["%"] = "percent",
    };

    private static readonly Dictionary<string, string> Periods = new(StringComparer.Ordinal)
    {
        ["s"] = "second", ["m"] = "minute", ["h"] = "hour", ["d"] = "day", ["w"] = "week", ["mo"] = "month",
        ["y"] = "year",
    };

    /// <summary>Returns the Prometheus name of a metric, with suffixes for its unit and type.</summary>
    /// <param name="isCounter">Whether the metric is a monotonic sum.</param>
    public static string WithSuffixes(string name, string unit, bool isCounter, bool isGauge)
    {
        var words = WordsOf(name);
        AddUnit(words, unit);
        if (isCounter) MoveToEnd(words, Total);
        if (isGauge && unit == "1") MoveToEnd(words, Ratio);
        return Begin(string.Join('_', words));
    }

    /// <summary>Returns the Prometheus name of a metric without suffixes. Each inner run of invalid characters becomes
    /// one underscore.</summary>
    public static string Plain(string name) => Begin(string.Join('_', WordsOf(name, keepsUnderscores: true)));

    /// <summary>Converts a unit of OpenMetrics: <c>bytes_per_second</c> becomes <c>By/s</c>.</summary>
    public static string ToOtlpUnit(string unit)
    {
        var words = unit.Split("_per_", 2);
        var main = words[0] == Ratio ? "1" : FindSymbol(Units, words[0]);
        return words is [_, not ""] ? $"{main}/{FindSymbol(Periods, words[1])}" : main;
    }

    /// <summary>The value of the label <c>le</c> or <c>quantile</c>, which never has an exponent.</summary>
    public static string FormatBound(double bound) => GoNumber.Shortest(bound, int.MaxValue, int.MinValue);

    private static string FindSymbol(Dictionary<string, string> symbols, string word) =>
        symbols.FirstOrDefault(pair => pair.Value == word && word.Length > 0).Key ?? word;

    private static string Begin(string name) => name.Length > 0 && char.IsAsciiDigit(name[0]) ? $"_{name}" : name;

    private static List<string> WordsOf(string name, bool keepsUnderscores = false)
    {
        var words = new List<string>();
        var start = 0;
        for (var at = 0; at <= name.Length; at++)
        {
            if (at < name.Length && (char.IsAsciiLetterOrDigit(name[at]) || name[at] == ':')) continue;
            if (at < name.Length && keepsUnderscores && name[at] == '_') continue;
            if (at > start) words.Add(name[start..at]);
            start = at + 1;
        }

        return words;
    }

    private static void AddUnit(List<string> words, string unit)
    {
        var slash = unit.IndexOf('/');
        var main = (slash < 0 ? unit : unit[..slash]).Trim();
        var period = slash < 0 ? "" : unit[(slash + 1)..].Trim();
        if (main.Length > 0 && !main.AsSpan().ContainsAny('{', '}'))
            Add(words, Units.GetValueOrDefault(main) ?? string.Join('_', WordsOf(main)), "");
        if (period.Length > 0 && !period.AsSpan().ContainsAny('{', '}'))
            Add(words, Periods.GetValueOrDefault(period) ?? string.Join('_', WordsOf(period)), "per");
    }

    private static void Add(List<string> words, string unit, string before)
    {
        if (unit.Length == 0 || words.Contains(unit)) return;
        if (before.Length > 0) words.Add(before);
        words.Add(unit);
    }

    private static void MoveToEnd(List<string> words, string word)
    {
        words.RemoveAll(one => one == word);
        words.Add(word);
    }
}
