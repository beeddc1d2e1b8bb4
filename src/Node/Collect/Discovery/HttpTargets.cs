using System.Globalization;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Discovery;

namespace Weir.Node.Collect.Discovery;

/// <summary><c>discovery.http</c> discovers targets by polling an HTTP server. If a request fails, the previous targets
/// are kept.</summary>
[Component("discovery.http", Exports = typeof(DiscoveredTargets))]
public sealed record HttpTargetsOptions : IValidated
{
    /// <summary>URL that returns a JSON list of targets.</summary>
    [Argument("url", Required = true)]
    public string Url { get; init; } = "";

    /// <summary>How often the server is polled.</summary>
    [Argument("refresh_interval")]
    [Range(Min = "10ms"), Clamped]
    [Wait]
    public TimeSpan RefreshInterval { get; init; } = TimeSpan.FromSeconds(60);

    [Inline]
    public HttpClientOptions Http { get; init; } = new();

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (!HttpAddress.TryParse(Url, out _, out var problem)) problems.Add("url", problem);
    }
}

/// <summary>Runs <c>discovery.http</c>: polls a server and exports the targets that it lists.</summary>
public sealed class HttpTargets(IComponentHost host) : PolledDiscovery<HttpTargetsOptions>(host)
{
    private const string MediaType = "application/json";

    private readonly RemoteText _text = new(host.Time);
    private readonly Metric _failures = host.Events.Metrics.Counter(
        "prometheus_sd_http_failures_total", "Number of HTTP service discovery refresh failures.", "component_id")
        .With(host.Id);

    /// <inheritdoc/>
    public override ValueTask DisposeAsync()
    {
        _text.Dispose();
        return base.DisposeAsync();
    }

    private protected override FaultKind FailureKind => DiscoveryFaults.RequestFailed;

    /// <inheritdoc/>
    protected override TimeSpan PeriodOf(HttpTargetsOptions options) => options.RefreshInterval;

    /// <inheritdoc/>
    protected override async ValueTask LookAsync(HttpTargetsOptions options, CancellationToken cancel)
    {
        var isRead = false;
        try
        {
            var (targets, warning) = await AskAsync(_text, options, cancel);
            isRead = true;
            Publish(new DiscoveredTargets(targets));
            if (warning.Length > 0) Host.Report([DiscoveryFaults.ContentIgnored.Create().With("error", warning)]);
            else Host.Report(HealthState.Healthy, $"{targets.Count} targets");
        }
        finally
        {
            if (!isRead) _failures.Increment();
        }
    }

    /// <returns>The targets, and a warning about ignored parts of the response, or "" if there are none.</returns>
    /// <exception cref="ComponentException">The request failed, or the response is invalid.</exception>
    internal static async Task<(IReadOnlyList<IReadOnlyDictionary<string, string>> Targets, string Warning)> AskAsync(
        RemoteText server, HttpTargetsOptions options, CancellationToken cancel)
    {
        var text = await server.AskAsync(RequestFor(options), MediaType, cancel);
        var label = UserInfo.Without(HttpAddress.Parse(options.Url)).ToString();
        return TargetGroups.TryRead(
            text, isYaml: false, ("__meta_url", label), out var targets, out var problem, out var warning)
            ? (targets, warning.Length > 0 ? $"{new DisplayUrl(label)}: {warning}" : "")
            : throw new ComponentException($"invalid response: {problem}");
    }

    // As in Prometheus, the timeout is the refresh interval, which is also sent to the server.
    private static RemoteOptions RequestFor(HttpTargetsOptions options) => new()
    {
        Url = options.Url,
        Client = options.Http,
        PollTimeout = options.RefreshInterval,
        Headers = new Dictionary<string, Secret>
        {
            ["X-Prometheus-Refresh-Interval-Seconds"] =
                new(options.RefreshInterval.TotalSeconds.ToString(CultureInfo.InvariantCulture)),
        },
    };
}
