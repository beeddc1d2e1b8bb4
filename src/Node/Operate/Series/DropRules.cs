using System.Globalization;
using System.Text;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Delivery.Series;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.Series;

/// <summary>Generates the relabel rules that <c>weir series --drop</c> suggests, one for each place in the nodes'
/// configurations that needs a rule.</summary>
/// <remarks>A rule always drops whole series. Removing a label that tells series apart would make duplicates.</remarks>
internal sealed class DropRules(SeriesQuery query)
{
    public static readonly SuggestedCommand Apply = new("weir config apply FOLDER");

    /// <summary>The maximum number of nodes that an instruction names.</summary>
    private const int NodesMax = 5;

    private const string Special = @"\.+*?()|[]{}^$";

    private readonly Dictionary<Place, SortedSet<string>> _candidates = [];
    private readonly Dictionary<Place, SortedSet<string>> _dropping = [];

    /// <exception cref="InvalidDataException">The expression is invalid.</exception>
    public static GoRegex Compile(string expression) =>
        GoRegex.TryCompileAnchored(expression, out var regex, out var error)
            ? regex : throw new InvalidDataException($"drop: {error}");

    public static bool Matches(GoRegex regex, SeriesRowKey row) =>
        row != SeriesRowKey.Overflow && regex.IsMatch(row.Metric);

    /// <summary>Records where a rule for this destination would go, if the node sends a matching metric to
    /// it.</summary>
    public void AddSender(Member node, string name, SeriesGroupPart sent, IEnumerable<RulePlace> places)
    {
        var asked = query.Drop!;
        if (places.FirstOrDefault(one => one.Destination == sent.Destination) is not { } place || !sent.Rows.Any(
            row => asked.IsMatch(row.Metric) || asked.IsMatch(MetricFamilies.GetBase(row.Metric).ToString()))) return;
        Add(_candidates, node, name, place);
    }

    /// <summary>Records the places where <c>series_guard</c> drops series, as candidates for the suggested drop rule.
    /// If the guard drops all series of a metric, the metric is missing from the series that were sent, and its place
    /// would otherwise not be found.</summary>
    public void AddDropping(Member node, string name, IEnumerable<RulePlace> places)
    {
        foreach (var place in places.Where(one => one.IsDropping))
        {
            Add(_candidates, node, name, place);
            Add(_dropping, node, name, place);
        }
    }

    public DropAnswer Describe(IEnumerable<ObservedGroup> groups)
    {
        var asked = query.Drop!;
        var (extended, split) = (new SortedSet<string>(StringComparer.Ordinal), new List<string>());
        var (isMatched, dropsUp) = (false, false);
        foreach (var group in groups)
        {
            var rows = new SeriesRows(group);
            foreach (var family in group.Rows.Keys.GroupBy(row => rows.GetFamily(row.Metric)))
            {
                var matched = family.Count(row => Matches(asked, row));
                var isNamed = asked.IsMatch(family.Key) && family.Key != SeriesRowKey.Overflow.Metric;
                if (isNamed && matched < family.Count()) extended.Add(family.Key);
                if (!isNamed && matched > 0 && matched < family.Count()) split.Add(family.Key);
                isMatched |= isNamed || matched > 0;
                dropsUp |= isNamed && family.Key == "up";
            }
        }

        var regex = Extend(query.Expression, extended);
        var warnings = new List<string>();
        if (dropsUp) warnings.Add("The rule drops `up`, which alerts on failed scrapes depend on.");
        if (split.Count > 0)
        {
            warnings.Add($"The rule drops only a part of {Amount.Of(split.Distinct().Count(), "histogram")}, such as "
                + $"{split[0]}. To drop all of it, use that name.");
        }

        if (query.IsNarrowed)
            warnings.Add("The saving covers only the chosen tenant or node, but the rule is not limited to it.");
        if (!isMatched && _dropping.Count > 0)
            warnings.Add("Saves 0 series: none that is sent matches. The rule helps only if series_guard drops them.");
        var rules = (isMatched ? _candidates : _dropping).Select(one => Write(one.Key, one.Value, regex));
        return new DropAnswer(regex, [.. rules.OrderBy(rule => rule.Instruction, StringComparer.Ordinal)], warnings);
    }

    private static void Add(Dictionary<Place, SortedSet<string>> places, Member node, string name, RulePlace place)
    {
        var senders = place.Kind == RulePlace.Types.Kind.Endpoints ? "" : string.Join(", ", place.Senders);
        var key = new Place(place.Destination, place.Kind, senders, place.FreeLabel, node.State.Managed?.File ?? "");
        places.TryAdd(key, new SortedSet<string>(StringComparer.Ordinal));
        places[key].Add(name);
    }

    /// <summary>Extends the expression to the <c>_bucket</c>, <c>_sum</c> and <c>_count</c> series of these histograms
    /// and summaries. For example, <c>latency</c> becomes <c>latency(_bucket|_sum|_count)?</c>.</summary>
    private static string Extend(string expression, SortedSet<string> families)
    {
        if (families.Count == 0) return expression;
        const string Parts = "(_bucket|_sum|_count)";
        var names = string.Join('|', families.Select(Escape));
        if (names == expression && families.Count == 1) return $"{names}{Parts}?";
        // The parentheses limit flags such as (?i) to the original expression.
        return $"({expression})|({names}){Parts}";
    }

    private static string Escape(string name) =>
        string.Concat(name.Select(one => Special.Contains(one, StringComparison.Ordinal) ? $@"\{one}" : $"{one}"));

    private static DropRuleAnswer Write(Place place, SortedSet<string> nodes, string regex)
    {
        var receiver = $"{place.Destination[(place.Destination.LastIndexOf('/') + 1)..]}.receiver";
        var (component, step, text) = place.Kind switch
        {
            RulePlace.Types.Kind.Endpoints => (
                place.Destination, $"add this block at the end of each endpoint block of {place.Destination}",
                WriteBlock("write_relabel_config", regex, "")),
            RulePlace.Types.Kind.Senders => (
                place.Senders, $"add this rule after the last rule of {place.Senders}", WriteBlock("rule", regex, "")),
            _ => (
                place.Destination,
                $"replace each use of {receiver} with prometheus.relabel.{place.FreeLabel}.receiver (its senders are "
                + $"{place.Senders}), and add this component next to {place.Destination}",
                $"prometheus.relabel \"{place.FreeLabel}\" {{\n  forward_to = [{receiver}]\n\n"
                + $"{WriteBlock("rule", regex, "  ")}\n}}"),
        };
        var named = string.Join(", ", nodes.Take(NodesMax))
            + (nodes.Count > NodesMax ? $" and {Amount.Of(nodes.Count - NodesMax, "more node")}" : "");
        var instruction = place.File.Length > 0
            ? $"In {place.File} of the fleet's configuration (for {named}), {step}. Then run {Apply}."
            : place.Destination.StartsWith("remotecfg/", StringComparison.Ordinal)
            ? $"In the configuration that the remotecfg server has for {named}, {step}."
            : $"In the configuration of {named}, {step}. Then run `weir reload` there.";
        return new DropRuleAnswer(component, [.. nodes.Take(SeriesLimits.NamedMax)], instruction, text);
    }

    private static string WriteBlock(string name, string regex, string indent) =>
        $"{indent}{name} {{\n{indent}  source_labels = [\"__name__\"]\n{indent}  regex         = {Quote(regex)}\n"
        + $"{indent}  action        = \"drop\"\n{indent}}}";

    private static string Quote(string text)
    {
        var quoted = new StringBuilder("\"");
        foreach (var one in text)
        {
            if (char.IsControl(one)) quoted.Append(CultureInfo.InvariantCulture, $"\\u{(int)one:x4}");
            else quoted.Append(one is '"' or '\\' ? "\\" : "").Append(one);
        }

        return quoted.Append('"').ToString();
    }

    /// <param name="File">The node's file in the fleet's configuration. Empty unless the node is a managed
    /// host.</param>
    private sealed record Place(
        string Destination, RulePlace.Types.Kind Kind, string Senders, string FreeLabel, string File);
}
