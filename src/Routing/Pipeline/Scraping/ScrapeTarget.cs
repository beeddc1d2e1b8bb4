using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.Time;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Pipeline.Scraping;

/// <summary>A component's scrape settings for all its targets. The labels of a target override them.</summary>
public sealed record TargetDefaults
{
    public required string JobName { get; init; }

    public string Scheme { get; init; } = "http";

    public string MetricsPath { get; init; } = "/metrics";

    /// <summary>The query parameters, by name.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> Parameters { get; init; } =
        new Dictionary<string, IReadOnlyList<string>>();

    public TimeSpan Interval { get; init; } = TimeSpan.FromMinutes(1);

    public TimeSpan Timeout { get; init; } = TimeoutMax;

    /// <summary>The default timeout of a scrape. If the scrape interval is shorter, the interval is used
    /// instead.</summary>
    public static TimeSpan TimeoutMax { get; } = TimeSpan.FromSeconds(10);
}

/// <summary>A target: where it is scraped, how often, and what its series are labelled with.</summary>
/// <param name="Address">Host and port, as discovery found them.</param>
/// <param name="Path">The URL path, without the query.</param>
/// <param name="Labels">The target's labels, including <c>job</c> and <c>instance</c>, but without those that begin
/// with <c>__</c>.</param>
public sealed record ScrapeTarget(
    string Address, string Path, Uri Url, LabelSet Labels, TimeSpan Interval, TimeSpan Timeout)
{
    private const string ParameterPrefix = "__param_";

    /// <summary>Overrides the job's <c>scrape_native_histograms</c>, unless it is null.</summary>
    public bool? ScrapesNativeHistograms { get; init; }

    /// <summary>Overrides the job's <c>scrape_classic_histograms</c>, unless it is null.</summary>
    public bool? ScrapesClassicHistograms { get; init; }

    /// <summary>Overrides the job's <c>convert_classic_histograms_to_nhcb</c>, unless it is null.</summary>
    public bool? ConvertsClassicHistograms { get; init; }

    /// <summary>The URL for logs and the status.</summary>
    internal DisplayUrl Shown => new(Url.AbsoluteUri);

    /// <summary>Reads a target's labels as Prometheus does.</summary>
    /// <returns>Null if the target cannot be scraped.</returns>
    public static ScrapeTarget? Create(
        IReadOnlyDictionary<string, string> labels, TargetDefaults defaults, LabelSets sets, out string problem)
    {
        var address = labels.GetValueOrDefault("__address__", "");
        var shown = new DisplayUrl(address);
        var path = ValueOr(labels, "__metrics_path__", defaults.MetricsPath);
        problem = address.Length == 0 ? "a target has no __address__"
            : address.Contains('/', StringComparison.Ordinal)
                ? $"__address__ is \"{shown}\", not a host and a port: the rest belongs in metrics_path and scheme"
            : "";
        var interval = ReadTime(labels, "__scrape_interval__", defaults.Interval, ref problem);
        var timeoutMax = interval < defaults.Timeout ? interval : defaults.Timeout;
        var timeout = ReadTime(labels, "__scrape_timeout__", timeoutMax, ref problem);
        if (problem.Length == 0 && timeout > interval)
            problem = $"{shown}: __scrape_timeout__ is longer than __scrape_interval__";
        if (timeout > WaitAttribute.Max) timeout = WaitAttribute.Max;
        var scheme = ValueOr(labels, "__scheme__", defaults.Scheme);
        if (problem.Length == 0 && scheme.ToLowerInvariant() is not ("http" or "https"))
            problem = $"{shown}: __scheme__ is \"{scheme}\", not \"http\" or \"https\"";
        var text = $"{scheme}://{address}{Escape(path)}{QueryOf(labels, defaults)}";
        if (!Uri.TryCreate(text, UriKind.Absolute, out var url) && problem.Length == 0)
            problem = $"{new DisplayUrl(text)} is not an address: check the host and the port in __address__";
        var native = ReadSwitch(labels, "__scrape_native_histograms__", ref problem);
        var classic = ReadSwitch(labels, "__always_scrape_classic_histograms__", ref problem);
        var converts = ReadSwitch(labels, "__convert_classic_histograms_to_nhcb__", ref problem);
        if (problem.Length > 0) return null;
        return new ScrapeTarget(address, path, url!, PublicLabels(labels, address, defaults, sets), interval, timeout)
        {
            ScrapesNativeHistograms = native,
            ScrapesClassicHistograms = classic,
            ConvertsClassicHistograms = converts,
        };
    }

    private static LabelSet PublicLabels(
        IReadOnlyDictionary<string, string> labels, string address, TargetDefaults defaults, LabelSets sets)
    {
        var shown = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in labels)
            if (!name.StartsWith(LabelSet.HiddenPrefix, StringComparison.Ordinal)) shown[name] = value;
        shown["job"] = ValueOr(labels, "job", defaults.JobName);
        shown["instance"] = ValueOr(labels, "instance", address);
        return sets.Of(shown);
    }

    private static string ValueOr(IReadOnlyDictionary<string, string> labels, string name, string other) =>
        labels.GetValueOrDefault(name) is { Length: > 0 } value ? value : other;

    private static TimeSpan ReadTime(
        IReadOnlyDictionary<string, string> labels, string name, TimeSpan other, ref string problem)
    {
        if (labels.GetValueOrDefault(name) is not { Length: > 0 } text) return other;
        if (GoDuration.TryParse(PrometheusDuration.ToGo(text), out var time, out _) && time > TimeSpan.Zero)
            return time;
        if (problem.Length == 0) problem = $"{name} is \"{text}\", not a duration such as \"15s\"";
        return other;
    }

    /// <summary>Reads a label with the spellings of Go's <c>strconv.ParseBool</c>.</summary>
    /// <returns>Null if the label is not set or invalid.</returns>
    private static bool? ReadSwitch(IReadOnlyDictionary<string, string> labels, string name, ref string problem)
    {
        var text = labels.GetValueOrDefault(name, "");
        if (text is "1" or "t" or "T" or "true" or "TRUE" or "True") return true;
        if (text is "0" or "f" or "F" or "false" or "FALSE" or "False") return false;
        if (text.Length > 0 && problem.Length == 0) problem = $"{name} is \"{text}\", not \"true\" or \"false\"";
        return null;
    }

    private static string Escape(string path) =>
        (path.StartsWith('/') ? path : "/" + path).Replace("%", "%25", StringComparison.Ordinal)
        .Replace("?", "%3F", StringComparison.Ordinal).Replace("#", "%23", StringComparison.Ordinal);

    /// <summary>Builds the query string from the configured parameters. A label <c>__param_x</c> replaces the first
    /// value of <c>x</c>.</summary>
    private static string QueryOf(IReadOnlyDictionary<string, string> labels, TargetDefaults defaults)
    {
        var parameters = new SortedDictionary<string, List<string>>(StringComparer.Ordinal);
        foreach (var (name, values) in defaults.Parameters)
            if (values.Count > 0) parameters[name] = [.. values];
        foreach (var (name, value) in labels)
        {
            if (!name.StartsWith(ParameterPrefix, StringComparison.Ordinal) || value.Length == 0) continue;
            var parameter = name[ParameterPrefix.Length..];
            if (parameters.TryGetValue(parameter, out var known)) known[0] = value;
            else parameters[parameter] = [value];
        }

        var text = new StringBuilder();
        foreach (var (name, values) in parameters)
        foreach (var value in values)
        {
            text.Append(text.Length == 0 ? '?' : '&').Append(Uri.EscapeDataString(name)).Append('=')
                .Append(Uri.EscapeDataString(value));
        }

        return text.ToString();
    }
}
