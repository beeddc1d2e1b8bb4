using System.Net;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Expressions.Templates;
using Weir.Routing.Expressions.Time;

namespace Weir.Node.Watch.Alerting.Rules;

/// <summary>The template functions of Prometheus and of Loki's ruler.</summary>
internal static class PrometheusFunctions
{
    /// <summary>The variable name under which <see cref="TemplateSurroundings"/> supplies the external URL.</summary>
    public const string ExternalUrlVariable = "ExternalUrl";

    public const string NoQuery = "the function query is not available, because Weir evaluates rules without a store";

    private static readonly Dictionary<string, TemplateFunction> Functions = new TemplateFunction[]
    {
        new("humanize", 1, 1, call => Humanize(call.Real(0))),
        new("humanize1024", 1, 1, call => Scale(call.Real(0), 1024, ["", "ki", "Mi", "Gi", "Ti", "Pi", "Ei"])),
        new("humanizePercentage", 1, 1, call => Round(call.Real(0) * 100) + "%"),
        new("humanizeDuration", 1, 1, call => HumanizeDuration(call.Real(0))),
        new("humanizeTimestamp", 1, 1, call => ToTime(call).ToString()),
        new("toTime", 1, 1, ToTime),
        new("toUpper", 1, 1, TemplateFunctions.Find("upper").Body),
        new("toLower", 1, 1, TemplateFunctions.Find("lower").Body),
        new("urlQueryEscape", 1, 1, TemplateFunctions.Find("urlquery").Body),
        new("safeHtml", 1, 1, call => call.Text(0)),
        new("match", 2, 2, call => call.Pattern(0).IsMatch(call.AnyText(1))),
        new("reReplaceAll", 3, 3, call => call.Pattern(0).ReplaceAll(call.AnyText(2), new GoReplacement(call.Text(1)))),
        new("stripPort", 1, 1, call => call.Run.Patterns.Get(@"^(?:\[(.*)\]|([^:]*)):\d+$")
            .ReplaceAll(call.AnyText(0), new GoReplacement("$1$2"))),
        new("stripDomain", 1, 1, call => StripDomain(call.AnyText(0))),
        new("externalURL", 0, 0, GetExternalUrl),
        new("pathPrefix", 0, 0, call => Uri.TryCreate(GetExternalUrl(call), UriKind.Absolute, out var url)
            ? url.AbsolutePath.TrimEnd('/') : ""),
        new("now", 0, 0, call => call.Run.Surroundings.Now / UnixNanoseconds.PerMillisecond / 1000.0),
        new("parseDuration", 1, 1, call => ParseDuration(call.Text(0))),
        new("toDuration", 1, 1, ToDuration),
        new("graphLink", 1, 1, call => CreateLink(call, tab: 0)),
        new("tableLink", 1, 1, call => CreateLink(call, tab: 1)),
        new("args", 0, TemplateFunctions.Any, call => new SortedDictionary<string, object?>(
            call.Values.Index().ToDictionary(one => $"arg{one.Index}", one => one.Item), StringComparer.Ordinal)),
        // These functions fail when called, but a rule that uses them still loads and fires. The last four only process
        // the result of query.
        new("query", 1, 1, FailQuery),
        new("label", 2, 2, FailQuery),
        new("value", 1, 1, FailQuery),
        new("strvalue", 1, 1, FailQuery),
        new("sortByLabel", 2, 2, FailQuery),
    }.ToDictionary(function => function.Name, StringComparer.Ordinal);

    /// <summary>Falls back to the functions of Go and Sprig.</summary>
    /// <exception cref="TemplateException">The name is unknown.</exception>
    public static TemplateFunction Find(string name) =>
        Functions.GetValueOrDefault(name) ?? TemplateFunctions.Find(name);

    private static object FailQuery(TemplateCall call) => throw new TemplateException(NoQuery);

    private static string GetExternalUrl(TemplateCall call) =>
        call.Run.Surroundings.Variable(ExternalUrlVariable) ?? "";

    private static string CreateLink(TemplateCall call, int tab) =>
        $"/graph?g0.expr={TemplateFunctions.Find("urlquery").Body(call)}&g0.tab={tab}";

    /// <summary>Removes the domain from a host name. Keeps the port, and leaves an IP address as it is.</summary>
    private static string StripDomain(string address)
    {
        if (address.StartsWith('[') || address.AsSpan().Count(':') > 1) return address;
        var host = address.Split(':')[0];
        return IPAddress.TryParse(host, out _) ? address : host.Split('.')[0] + address[host.Length..];
    }

    private static double ParseDuration(string text)
    {
        if (text == "0") return 0;
        if (!LogQlQuantity.TryDuration(text.TrimStart('-'), out var duration))
            throw new TemplateException($"error calling parseDuration: \"{text}\" is not a duration");
        return text.StartsWith('-') ? -duration.TotalSeconds : duration.TotalSeconds;
    }

    private static string ToDuration(TemplateCall call)
    {
        var seconds = call.Real(0);
        return Math.Abs(seconds) < long.MaxValue / 1e9 ? GoDuration.Format(TimeSpan.FromSeconds(seconds))
            : throw new TemplateException("error calling toDuration: the number is out of range");
    }

    private static TemplateTime ToTime(TemplateCall call) =>
        TemplateTime.OfNanoseconds((long)(call.Real(0) * 1000) * UnixNanoseconds.PerMillisecond, TimeZoneInfo.Utc);

    private static string Round(double value) => TemplateFormat.Format("%.4g", [value], null);

    private static string Humanize(double value) => Math.Abs(value) is > 0 and < 1
        ? Scale(value * 1e12, 1000, ["p", "n", "u", "m"])
        : Scale(value, 1000, ["", "k", "M", "G", "T", "P", "E"]);

    private static string Scale(double value, int step, string[] prefixes)
    {
        var power = 0;
        for (; double.IsFinite(value) && Math.Abs(value) >= step && power < prefixes.Length - 1; power++) value /= step;
        return Round(value) + prefixes[power];
    }

    private static string HumanizeDuration(double seconds) => (long)seconds switch
    {
        _ when !double.IsFinite(seconds) => Round(seconds),
        < 0 => "-" + HumanizeDuration(-seconds),
        < 60 => Humanize(seconds) + "s",
        < 3600 and var s => $"{s / 60}m {s % 60}s",
        < 86_400 and var s => $"{s / 3600}h {s / 60 % 60}m {s % 60}s",
        var s => $"{s / 86_400}d {s / 3600 % 24}h {s / 60 % 60}m {s % 60}s",
    };
}
