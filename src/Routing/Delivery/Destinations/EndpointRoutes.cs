using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Routes;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>Validates the arguments <c>match</c> and <c>unmatched</c> of endpoints, and turns them into
/// routes.</summary>
internal static class EndpointRoutes
{
    /// <summary>The most characters in a selector. Every host stores it.</summary>
    public const int MatchLengthMax = 16 * 1024;

    private const string Example = "write a label selector, such as match = `{kind=\"audit\"}`";

    /// <param name="endpoints">Valid endpoints with unique names.</param>
    public static RouteSet Create(IEnumerable<IEndpointOptions> endpoints) =>
        RouteSet.Create(endpoints.Select(endpoint => (EndpointName.Of(endpoint), GetRule(endpoint))));

    public static RouteRule GetRule(IEndpointOptions endpoint) => new(endpoint.Match, endpoint.Unmatched);

    public static void Check(IEndpointOptions endpoint, bool hasSamples, OptionProblems problems)
    {
        if (endpoint.Match is null) return;

        if (endpoint.Unmatched)
            problems.Add("unmatched", "cannot be combined with match", "remove one of them");
        else if (endpoint.Match.Length == 0)
            problems.Add("match", "must not be empty", "if it is an environment variable, check that it is set");
        else if (endpoint.Match.Length > MatchLengthMax)
            problems.Add("match", $"has more than {MatchLengthMax} characters", "set a label, and match that instead");
        else
            CheckSelector(endpoint.Match, hasSamples, problems);
    }

    /// <summary>Reports a destination in which a stream could have no endpoint.</summary>
    public static void CheckCoverage(IReadOnlyList<IEndpointOptions> endpoints, OptionProblems problems)
    {
        if (endpoints.Count == 0 || endpoints.Any(endpoint => endpoint.Match is null)) return;
        problems.Add("endpoint", "every endpoint has a match, so data that none selects would have no endpoint",
            "add an endpoint without a match, or give one unmatched = true instead of its match");
    }

    private static void CheckSelector(string match, bool hasSamples, OptionProblems problems)
    {
        try
        {
            var names = LogQlParser.ParseSelectorAlone(match).Matchers.Select(matcher => matcher.Name).ToList();
            var hidden = names.Find(name => hasSamples
                ? name == FinalLabels.TenantLabel : name.StartsWith(LabelSet.HiddenPrefix, StringComparison.Ordinal));
            if (names.Count == 0) problems.Add("match", "names no label", Example);
            if (hidden is not null)
            {
                problems.Add("match", $"the label {hidden} is removed before routes are evaluated",
                    "copy it to a label that does not begin with __, and match that");
            }
        }
        catch (LogQlException malformed)
        {
            problems.Add("match", malformed.Message, Example);
        }
    }
}
