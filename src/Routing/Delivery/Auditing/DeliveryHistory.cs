using System.Globalization;
using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Routes;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>A period in which an endpoint received the lines of a destination. Times are Unix milliseconds.</summary>
/// <param name="UntilMs"><see cref="Open"/> while the endpoint is configured this way.</param>
internal sealed record EndpointPeriod(EndpointScope Scope, long SinceMs, long UntilMs)
{
    public const long Open = long.MaxValue;
}

/// <param name="TenantId">The endpoint's default tenant.</param>
/// <param name="Tenant">One listed tenant of an endpoint that skips unlisted tenants; null if the endpoint receives all
/// tenants.</param>
internal readonly record struct EndpointScope(
    string Destination, string Name, string Host, string TenantId, string? Tenant)
{
    /// <inheritdoc cref="RouteSet.DescribeSelection"/>
    public string Route { get; init; } = "";
}

/// <summary>Records where a node sent lines, and when. An audit needs it to tell a lost line from one that was
/// delivered under an earlier configuration.</summary>
/// <seealso href="docs/reference/ledger.md"/>
internal sealed class DeliveryHistory
{
    /// <summary>The <see cref="Topology"/> of a node that uses RabbitMQ.</summary>
    public const string Broker = "broker";

    /// <summary>The agents and writers of a new RabbitMQ fleet start in any order, within about this time.</summary>
    private const long StartSpreadMs = 60_000;

    /// <summary>The most ended periods that are kept, which is about 1 MB.</summary>
    private const int EndedMax = 10_000;

    private const string Version = "1";

    /// <summary>Begins the optional last field of a period. No percent-encoded field has this character.</summary>
    private const string RouteField = " route=";

    private readonly Lock _gate = new();
    private List<EndpointPeriod> _periods = [];
    private long _recordedSinceMs;

    /// <summary>Called with the text for <see cref="Parse"/> after each change.</summary>
    public Action<string>? Changed { get; set; }

    /// <summary>Identifies how the node delivers: alone, through a broker, or as one member of a cluster.</summary>
    public string Topology { get; private set; } = "";

    public long TopologySinceMs { get; private set; }

    /// <summary>Whether the node counted lines before <see cref="TopologySinceMs"/>.</summary>
    public bool HasEarlierLines { get; private set; }

    public void SetTopology(string topology, bool hasEarlierLines, DateTimeOffset now)
    {
        lock (_gate)
        {
            if (Topology.Length == 0) _recordedSinceMs = now.ToUnixTimeMilliseconds();
            (Topology, TopologySinceMs, HasEarlierLines) = (topology, now.ToUnixTimeMilliseconds(), hasEarlierLines);
            Changed?.Invoke(Format());
        }
    }

    /// <summary>Ends the periods that the settings no longer have, and starts the new ones.</summary>
    public void Record(string destination, DestinationSettings settings, DateTimeOffset now)
    {
        if (FragmentKinds.Of(destination) != FragmentKind.LokiPush) return;
        var added = settings.Endpoints.SelectMany(one => GetScopes(destination, one, settings))
            .ToHashSet();
        lock (_gate)
        {
            var (at, hasEnded) = (now.ToUnixTimeMilliseconds(), false);
            for (var i = 0; i < _periods.Count; i++)
            {
                var period = _periods[i];
                if (period.UntilMs != EndpointPeriod.Open || period.Scope.Destination != destination
                    || added.Remove(period.Scope)) continue;
                (_periods[i], hasEnded) = (period with { UntilMs = at }, true);
            }

            if (!hasEnded && added.Count == 0) return;
            _periods.AddRange(added.Select(scope => new EndpointPeriod(scope, at, EndpointPeriod.Open)));
            Prune();
            Changed?.Invoke(Format());
        }
    }

    public EndpointPeriods GetPeriods()
    {
        lock (_gate)
            return new EndpointPeriods([.. _periods], _recordedSinceMs, Topology == Broker ? StartSpreadMs : 0);
    }

    /// <returns>An empty history if the text is damaged or has an unknown version.</returns>
    public static DeliveryHistory Parse(string text)
    {
        var lines = text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split(RouteField));
        var rows = lines.Select(line => line[0].Split(' ').Select(Uri.UnescapeDataString).ToArray()).ToList();
        if (rows is not [[Version, var recorded, var topology, var since, var earlier], ..]
            || !TryParse(recorded, out var recordedMs) || !TryParse(since, out var topologyMs)) return new();
        var periods = new List<EndpointPeriod>();
        foreach (var (row, line) in rows.Zip(lines).Skip(1))
        {
            if (row.Length is not (6 or 7) || !TryParse(row[0], out var sinceMs) || !TryParse(row[1], out var untilMs))
                return new();
            var scope = new EndpointScope(row[2], row[3], row[4], row[5], row.ElementAtOrDefault(6))
            {
                Route = Uri.UnescapeDataString(line.ElementAtOrDefault(1) ?? ""),
            };
            periods.Add(new EndpointPeriod(scope, sinceMs, untilMs));
        }

        return new DeliveryHistory
        {
            _periods = periods, _recordedSinceMs = recordedMs, Topology = topology, TopologySinceMs = topologyMs,
            HasEarlierLines = earlier == "1",
        };

        static bool TryParse(string field, out long ms) => long.TryParse(field, CultureInfo.InvariantCulture, out ms);
    }

    private string Format()
    {
        var header = Join(
            Version, Number(_recordedSinceMs), Topology, Number(TopologySinceMs), HasEarlierLines ? "1" : "0");
        return header + "\n" + string.Concat(_periods.Select(one => Join(
            Number(one.SinceMs), Number(one.UntilMs), one.Scope.Destination, one.Scope.Name, one.Scope.Host,
            one.Scope.TenantId, one.Scope.Tenant) + FormatRoute(one.Scope.Route) + "\n"));

        static string Number(long ms) => ms.ToString(CultureInfo.InvariantCulture);

        static string Join(params string?[] fields) =>
            string.Join(' ', fields.OfType<string>().Select(Uri.EscapeDataString));

        static string FormatRoute(string route) => route.Length > 0 ? RouteField + Uri.EscapeDataString(route) : "";
    }

    private void Prune()
    {
        var newestDropped = _periods.Select(one => one.UntilMs).Where(until => until != EndpointPeriod.Open)
            .OrderDescending().ElementAtOrDefault(EndedMax);
        if (newestDropped == 0) return;
        _periods.RemoveAll(one => one.UntilMs <= newestDropped);
        _recordedSinceMs = Math.Max(_recordedSinceMs, newestDropped);
    }

    private static IEnumerable<EndpointScope> GetScopes(
        string destination, EndpointSettings endpoint, DestinationSettings settings)
    {
        var all = new EndpointScope(destination, endpoint.Name, endpoint.Host, endpoint.TenantId, null)
        {
            Route = settings.Routes.DescribeSelection(endpoint.Name),
        };
        var routing = settings.GetTenants(endpoint.Name);
        return routing.Others == TenantRule.Skip ? routing.Listed.Select(id => all with { Tenant = id }) : [all];
    }
}
