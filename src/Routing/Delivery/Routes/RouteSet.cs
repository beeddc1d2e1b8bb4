using System.Collections.Concurrent;
using System.Collections.Frozen;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Routing.Delivery.Routes;

/// <summary>The routes of all endpoints of a destination, which decide the endpoints of each stream or series.
/// Thread-safe.</summary>
/// <seealso href="docs/routes.md"/>
internal sealed class RouteSet
{
    private readonly Route[] _routes;
    private readonly ConcurrentDictionary<string, EndpointChoice> _choices = new(StringComparer.Ordinal);

    private RouteSet(Route[] routes)
    {
        _routes = routes;
        Text = string.Concat(routes.Select(route => $"{route.Endpoint}\0{route.Rule}\0"));
        LabelNames = routes.SelectMany(route => route.Selector?.Matchers ?? [])
            .Select(matcher => matcher.Name).ToFrozenSet(StringComparer.Ordinal);
    }

    /// <summary>The routes of a destination in which every endpoint gets every stream.</summary>
    public static RouteSet None { get; } = new([]);

    public bool IsEmpty => _routes.Length == 0;

    /// <summary>Identifies the routes: sets with the same text make the same choices. Empty for
    /// <see cref="None"/>.</summary>
    public string Text { get; }

    /// <summary>The labels that the selectors name.</summary>
    public IReadOnlySet<string> LabelNames { get; }

    /// <returns><see cref="None"/> if no endpoint has a <c>match</c>.</returns>
    /// <exception cref="LogQlException">A selector is invalid.</exception>
    public static RouteSet Create(IEnumerable<(string Endpoint, RouteRule Rule)> rules)
    {
        Route[] routes = [.. rules.Select(route => new Route(route.Endpoint, route.Rule, Parse(route.Rule.Match)))];
        return Array.Exists(routes, route => route.Selector is not null) ? new RouteSet(routes) : None;
    }

    public RouteRule GetRule(string endpoint) =>
        Array.Find(_routes, route => route.Endpoint == endpoint)?.Rule ?? default;

    /// <summary>Returns a text that changes whenever the endpoint's selection can change. That of an
    /// <c>unmatched</c> endpoint depends on all selectors.</summary>
    /// <returns>"" if the endpoint gets every stream.</returns>
    public string DescribeSelection(string endpoint)
    {
        var rule = GetRule(endpoint);
        if (!rule.IsUnmatched) return rule.ToString();

        var selectors = _routes.Select(route => route.Rule.Match).OfType<string>().Distinct();
        return $"not {string.Join(' ', selectors.Order(StringComparer.Ordinal))}";
    }

    /// <summary>Evaluates every selector, so callers cache the result for each label set.</summary>
    /// <returns>Null if there are no routes.</returns>
    public EndpointChoice? Choose(LabelSet labels)
    {
        if (IsEmpty) return null;

        var matches = Array.ConvertAll(_routes, route => route.Selector?.IsMatch(labels) == true);
        var isMatched = matches.Contains(true);
        var endpoints = new List<string>();
        foreach (var (index, route) in _routes.Index())
        {
            var isChosen = route.Selector is null ? !route.Rule.IsUnmatched || !isMatched : matches[index];
            if (isChosen) endpoints.Add(route.Endpoint);
        }

        return GetChoice([.. endpoints]);
    }

    public EndpointChoice GetChoice(params string[] endpoints) =>
        _choices.GetOrAdd(string.Join('\0', endpoints), _ => new EndpointChoice(this, endpoints));

    private static StreamSelector? Parse(string? match) => match is null ? null : LogQlParser.ParseSelectorAlone(match);

    private sealed record Route(string Endpoint, RouteRule Rule, StreamSelector? Selector);
}
