using System.Globalization;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Deliver.Store;

/// <summary>Parameters of a query, from the URL or a form. Times are ns since the epoch; -1 where malformed.</summary>
internal sealed class QueryRequest
{
    public const string MalformedTime = "start, end, time and since accept seconds, nanoseconds, RFC 3339 or durations";

    /// <summary>The number of steps into which a range is divided if the request gives no step.</summary>
    private const int StepsDefault = 250;

    private const long Second = UnixNanoseconds.PerSecond;
    private const int DigitsOfSecondsMax = 10;

    private string _limit = "";
    private string _direction = "";

    public string Query { get; private init; } = "";

    /// <summary>The inclusive start of the range.</summary>
    public long From { get; private init; }

    /// <summary>The exclusive end of the range, or the time of an instant query.</summary>
    public long To { get; private init; }

    public long Step { get; private init; }

    /// <summary>The minimum time between two lines of the result; 0 returns all lines.</summary>
    public long Interval { get; private init; }

    public bool IsForward => _direction == "forward";

    public int Limit { get; private set; }

    /// <summary>Whether the query mentions <c>detected_level</c>.</summary>
    public bool DetectsLevel => Query.Contains(DetectedLevel.Name, StringComparison.Ordinal);

    /// <param name="span">The default length of the range, in ns.</param>
    public static async Task<QueryRequest> ReadAsync(HttpContext context, TimeProvider time, long span)
    {
        var now = UnixNanoseconds.Of(time.GetUtcNow());
        var end = await OneAsync(context, "end");
        var to = Time(end.Length > 0 ? end : await OneAsync(context, "time"), now);
        if (await OneAsync(context, "since") is { Length: > 0 } since)
            span = LogQlQuantity.TryDuration(since, out var duration) ? UnixNanoseconds.Of(duration) : -1;
        var from = Time(await OneAsync(context, "start"), to - span);
        return new QueryRequest
        {
            Query = await OneAsync(context, "query"),
            To = to,
            From = span < 0 ? -1 : from,
            Step = Duration(await OneAsync(context, "step"), Math.Max((to - from) / StepsDefault / Second, 1) * Second),
            Interval = Duration(await OneAsync(context, "interval"), 0),
            _direction = (await OneAsync(context, "direction")).ToLowerInvariant(),
            _limit = await OneAsync(context, "limit"),
        };
    }

    /// <summary>Checks that the query is present, and that its time range is valid.</summary>
    public bool TryCheckRange(out string fault)
    {
        fault = Query.Length == 0 ? "the parameter query is missing"
            : From < 0 || To < 0 ? MalformedTime
            : From > To ? "start must not be later than end"
            : "";
        return fault.Length == 0;
    }

    /// <summary>Checks all parameters, and sets <see cref="Limit"/>.</summary>
    public bool TryCheck(int limitDefault, int limitMax, out string fault)
    {
        if (!TryCheckRange(out fault)) return false;
        fault = Step <= 0 ? "step must be a positive number of seconds or duration"
            : (To - From) / Step > MetricEvaluation.StepsMax
                ? $"the range has more than {MetricEvaluation.StepsMax} steps"
            : Interval < 0 ? "interval must be a number of seconds or a duration, and not negative"
            : _direction is not ("" or "forward" or "backward") ? "direction must be forward or backward"
            : "";
        return fault.Length == 0 && TryCheckLimit(limitDefault, limitMax, out fault);
    }

    public bool TryCheckLimit(int limitDefault, int limitMax, out string fault)
    {
        (Limit, fault) = (limitDefault, "");
        if (_limit.Length == 0) return true;
        if (int.TryParse(_limit, NumberStyles.None, CultureInfo.InvariantCulture, out var limit)
            && limit > 0 && limit <= limitMax) Limit = limit;
        else fault = $"limit must be a number up to {limitMax}";
        return fault.Length == 0;
    }

    /// <summary>Returns the next nanosecond, without overflowing.</summary>
    public static long Behind(long instant) => instant < long.MaxValue ? instant + 1 : instant;

    private static async Task<string> OneAsync(HttpContext context, string name)
    {
        var values = await LokiAnswer.ParametersAsync(context, name);
        return values.Count > 0 ? values[0] : "";
    }

    private static long Duration(string text, long otherwise)
    {
        if (text.Length == 0) return otherwise;
        if (double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var seconds))
            return Nanoseconds(seconds);
        return LogQlQuantity.TryDuration(text, out var duration) ? UnixNanoseconds.Of(duration) : -1;
    }

    /// <summary>Parses a time. As in Loki, integers of more than 10 digits are nanoseconds, and other numbers are
    /// seconds.</summary>
    private static long Time(string text, long otherwise)
    {
        if (text.Length == 0) return otherwise;
        if (long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var whole))
            return text.Length > DigitsOfSecondsMax ? whole : whole * Second;
        if (double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var seconds))
            return Nanoseconds(seconds);
        return Rfc3339.TryParse(System.Text.Encoding.UTF8.GetBytes(text), out var nanoseconds) ? nanoseconds : -1;
    }

    /// <summary>Converts seconds to nanoseconds, rounded to the millisecond, because a double of that size cannot hold
    /// nanoseconds.</summary>
    private static long Nanoseconds(double seconds) =>
        double.Abs(seconds) < long.MaxValue / Second
            ? (long)Math.Round(seconds * 1000) * UnixNanoseconds.PerMillisecond : -1;
}
