using Google.Protobuf;
using Weir.Node.Deliver.Store;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Counting;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Watch.Alerting.Rules;

/// <summary>The lines that a rule covers.</summary>
/// <param name="Tenants">Empty for every tenant.</param>
/// <param name="Destination">The component whose lines are counted; "" if there is only one.</param>
internal sealed record RuleScope(IReadOnlyList<string> Tenants, string Destination, bool KeepsExample)
{
    public RuleScope Override(IReadOnlyList<string> tenants, string destination) => new(
        tenants.Count > 0 ? tenants : Tenants, destination.Length > 0 ? destination : Destination, KeepsExample);
}

/// <summary>A rule that fires when <paramref name="Count"/> lines match a search filter.</summary>
/// <param name="By">The labels to group by. Each combination of their values gets its own alert.</param>
internal sealed record ShortForm(string Filter, int Count, TimeSpan Window, IReadOnlyList<string> By)
{
    public bool IsNew { get; private init; }

    /// <summary>Creates a rule for new kinds of errors. Its window is how long a node keeps kinds that it cannot
    /// report.</summary>
    public static ShortForm CreateNew(string filter) =>
        new(filter, 1, TimeSpan.FromMilliseconds(CountLimits.LateMsMax), []) { IsNew = true };
}

/// <summary>The value of one group of a counter.</summary>
/// <param name="Counter">The id of the counter in the expression.</param>
internal sealed record GroupValue(string Counter, CountSeries Series, Dictionary<string, string> Labels, double Value);

/// <summary>Splits an expression into counters, which the hosts run, and an outer query over their results, which the
/// store's engine evaluates.</summary>
internal sealed class RuleExpression
{
    private const string Service = "service";

    private readonly List<LineCounter> _counters = [];
    private readonly Dictionary<string, string> _fingerprints = [];
    private readonly List<KeptLabels.Leaf> _keptLabels;
    private readonly LogQlQuery _outer;
    private int _position;

    /// <exception cref="LogQlException">The expression is invalid, or cannot be counted on separate hosts.</exception>
    public RuleExpression(string text, RuleScope scope)
    {
        (Text, Scope) = (text, scope);
        var query = LogQlParser.Parse(text);
        _outer = Split(query, null);
        _keptLabels = KeptLabels.Find(_outer);
        Trend = RuleTrends.Find(query, DetectsAbsence);
    }

    /// <summary>Creates the expression of a rule in the short form.</summary>
    /// <exception cref="LogQlException">The filter is invalid.</exception>
    public RuleExpression(ShortForm rule, RuleScope scope)
    {
        (Text, Scope, SearchFilter) = ($"{rule.Filter} >= {rule.Count}", scope, rule.Filter);
        Short = rule;
        var spec = new CounterSpec { Text = rule.Filter, WindowMs = (long)rule.Window.TotalMilliseconds };
        spec.ListsKinds = rule.IsNew;
        spec.By.Add(rule.By.Select(name => name == Service ? ServiceName.Name : name).Distinct()
            .Order(StringComparer.Ordinal));
        var lines = AddCounter(spec, new([]), CounterText.NormalizeFilter(rule.Filter) + (rule.IsNew ? "\0new" : ""));
        _outer = new BinaryQuery(">=", lines, new NumberQuery(rule.Count), IsBool: false);
        _keptLabels = KeptLabels.Find(_outer);
    }

    public string Text { get; }

    /// <summary>The short form that the expression was built from; null for a rule from a rule file.</summary>
    public ShortForm? Short { get; }

    public RuleTrend Trend { get; }

    public RuleScope Scope { get; }

    public IReadOnlyList<LineCounter> Counters => _counters;

    /// <summary>A search filter that finds the lines of the first counter; "" without counters.</summary>
    public string SearchFilter { get; private set; } = "";

    /// <summary>Whether the rule can fire in a tenant without lines, as with <c>absent_over_time</c>, <c>unless</c> or
    /// <c>&lt;</c>.</summary>
    public bool DetectsAbsence { get; private set; }

    /// <returns>A hash that is equal for counters that count the same lines, however they are written.</returns>
    public string GetFingerprint(LineCounter counter) => _fingerprints[counter.Id];

    /// <param name="find">Gives the series of a counter.</param>
    /// <returns>The groups that have lines in their window.</returns>
    public List<GroupValue> ReadGroups(Func<LineCounter, IEnumerable<CountSeries>> find, long nowMs) =>
    [
        .. from counter in _counters
        from series in find(counter)
        let value = counter.Evaluate(series, nowMs)
        where value is not null
        select new GroupValue(counter.Id, series, ParseGroup(series.Group), value.Value),
    ];

    /// <returns>A function that returns the groups from which a result with the given labels was computed, beginning
    /// with those of the leftmost counter.</returns>
    public Func<IReadOnlyDictionary<string, string>, IEnumerable<GroupValue>> Index(List<GroupValue> groups)
    {
        var leaves = _keptLabels.ConvertAll(leaf => (
            Leaf: leaf,
            Groups: groups.Where(one => one.Counter == leaf.Counter).ToLookup(one => leaf.GetKey(one.Labels))));
        return result => leaves.SelectMany(one => one.Groups[one.Leaf.GetKey(result)]);
    }

    /// <returns>The series for which the rule's condition holds.</returns>
    /// <exception cref="StoreLimitException">There are too many series, or a vector match is ambiguous.</exception>
    public List<StoreSeries> Evaluate(IEnumerable<GroupValue> groups) => Evaluate(_outer, groups);

    /// <summary>Evaluates the expression without its final comparison with a number.</summary>
    /// <returns>The values of the series, the nearest to firing first.</returns>
    /// <inheritdoc cref="Evaluate(IEnumerable{GroupValue})" path="/exception"/>
    public List<double> Measure(IEnumerable<GroupValue> groups)
    {
        var (measured, sign) = (_outer, 1);
        if (_outer is BinaryQuery { IsBool: false } test && BinaryOperators.IsComparison(test.Operator))
        {
            if (test.Right is NumberQuery) (measured, sign) = (test.Left, test.Operator[0] == '<' ? -1 : 1);
            else if (test.Left is NumberQuery) (measured, sign) = (test.Right, test.Operator[0] == '>' ? -1 : 1);
        }

        return [.. Evaluate(measured, groups).Select(one => one.Values[0]).OrderByDescending(value => sign * value)];
    }

    private static List<StoreSeries> Evaluate(LogQlQuery query, IEnumerable<GroupValue> groups)
    {
        var byCounter = groups.ToLookup(group => group.Counter);
        var evaluation = new MetricEvaluation((read, found) =>
        {
            foreach (var group in byCounter[((UnwrapStage)read.Lines.Stages[0]).Label])
                found(new FoundEntry(group.Labels, read.To - 1, "") { Number = group.Value });
        });
        return [.. evaluation.Evaluate(query, [0]).Where(series => series.HasValues)];
    }

    private Dictionary<string, string> ParseGroup(string key)
    {
        var labels = GroupKey.Parse(key);
        if (Short?.By.Contains(Service) == true && labels.Remove(ServiceName.Name, out var service))
            labels[Service] = service;
        return labels;
    }

    private LogQlQuery Split(LogQlQuery query, AggregateQuery? parent)
    {
        DetectsAbsence |= query is RangeQuery { Function: "absent_over_time" }
            or BinaryQuery { Operator: "unless" or "==" }
            or BinaryQuery { Operator: "!=", Right: not NumberQuery { Value: 0 } }
            or BinaryQuery { Operator: "<" or "<=" or "-", Left: not NumberQuery }
            or BinaryQuery { Operator: ">" or ">=" or "-", Right: not NumberQuery }
            or BinaryQuery { Operator: "or", Right: VectorQuery { Value: not 0 } };
        return query switch
        {
            RangeQuery range => SplitRange(range, parent),
            AggregateQuery aggregate => aggregate with { Inner = Split(aggregate.Inner, aggregate) },
            LabelReplaceQuery replace => replace with { Inner = Split(replace.Inner, null) },
            BinaryQuery binary => binary with { Left = Split(binary.Left, null), Right = Split(binary.Right, null) },
            NumberQuery or VectorQuery => query,
            _ => throw new LogQlException(Text, 0, "a rule needs a metric query: wrap it in count_over_time or rate"),
        };
    }

    private RangeQuery SplitRange(RangeQuery range, AggregateQuery? parent)
    {
        var (start, text) = ReadText(range.Function);
        if (!LineCounter.IsCombinable(range.Function))
        {
            throw new LogQlException(Text, start,
                $"{range.Function} cannot be combined across hosts: use a count, sum, average, minimum or maximum");
        }

        if (range.Offset < TimeSpan.Zero || range.Offset / CountLimits.BucketsPerOffset > range.Range)
            throw new LogQlException(Text, start, $"an offset must be 0 to {CountLimits.BucketsPerOffset} windows");

        // Hosts drop the labels that the enclosing aggregation would drop, if that does not change its result.
        (IReadOnlyList<string>? By, bool IsWithout) grouping = (parent?.Function, range.Function) switch
        {
            (_, "absent_over_time") => (null, false),
            _ when range.By is not null => (range.By, range.IsWithout),
            ("sum", not ("avg_over_time" or "min_over_time" or "max_over_time")) or ("min", "min_over_time")
                or ("max", "max_over_time") => (parent!.By, parent.IsWithout),
            _ => (null, true),
        };
        var by = (grouping.By ?? []).Distinct().Order(StringComparer.Ordinal);
        var spec = new CounterSpec { Text = text, By = { by }, IsWithout = grouping.IsWithout };
        var leaf = AddCounter(spec, range.Lines.Selector, CounterText.NormalizeRange(text, range));
        return range.Function == "absent_over_time" ? leaf with { Function = range.Function } : leaf;
    }

    /// <returns>A query that reads one number for each group. Its unwrapped label is the counter's id.</returns>
    private RangeQuery AddCounter(CounterSpec spec, StreamSelector selector, string normalized)
    {
        spec.Tenants.Add(Scope.Tenants);
        (spec.Destination, spec.KeepsExample) = (Scope.Destination, Scope.KeepsExample);
        spec.Id = AlertRule.Hash(spec.ToByteString().ToBase64());
        // Set this after the id is computed, because stored counters and kinds have the id without it.
        spec.ListsDetails = spec.ListsKinds;
        _fingerprints[spec.Id] = AlertRule.Hash(
            normalized, $"{spec.WindowMs} {spec.IsWithout} {string.Join(',', spec.By)}", spec.Destination,
            string.Join(',', spec.Tenants.Order(StringComparer.Ordinal)));
        if (!_counters.Exists(counter => counter.Id == spec.Id)) _counters.Add(new LineCounter(spec));
        var lines = new LogQuery(selector, [new UnwrapStage(spec.Id, NumberUnit.None)]);
        return new RangeQuery("sum_over_time", lines, TimeSpan.FromSeconds(1), TimeSpan.Zero);
    }

    /// <summary>Finds the source text of the next range expression. The syntax tree has no positions, but its ranges
    /// are in the same order as in the text.</summary>
    private (int Start, string Text) ReadText(string function)
    {
        var tokens = LogQlLexer.Scan(Text).SkipWhile(token => token.Position < _position).ToList();
        var first = Enumerable.Range(0, tokens.Count - 1).First(i =>
            tokens[i].Text.Equals(function, StringComparison.OrdinalIgnoreCase) && tokens[i + 1].Is("("));
        _position = tokens[FindClosing(tokens, first + 2)].Position + 1;
        if (SearchFilter.Length == 0)
        {
            var selector = tokens.FindIndex(first, token => token.Is("{"));
            var end = tokens.FindIndex(selector, token => token.Is("[") || token.IsName("unwrap"));
            end = Math.Min(tokens[end - 1].Is("|") ? end - 1 : end, FindClosing(tokens, selector));
            SearchFilter = Text[tokens[selector].Position..tokens[end].Position].Trim();
        }

        return (tokens[first].Position, Text[tokens[first].Position.._position]);
    }

    private static int FindClosing(List<LogQlToken> tokens, int start)
    {
        var depth = 1;
        return tokens.FindIndex(start, token => (depth += token.Is("(") ? 1 : token.Is(")") ? -1 : 0) == 0);
    }
}
