using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Deliver.Store;

/// <summary>Evaluates one binary operator of a LogQL metric query. Series are matched at each step, among those that
/// have a value.</summary>
/// <param name="reserve">Enforces the query's limits on series and values. The operands' series have already been
/// counted, so it is called only for each result series beyond their number. Its argument is the number of
/// steps.</param>
internal sealed class BinaryOperation(BinaryQuery query, int steps, Action<int> reserve)
{
    private readonly VectorMatching _matching = query.Matching;
    private readonly bool _isFilter = !query.IsBool && BinaryOperators.IsComparison(query.Operator);

    public List<StoreSeries> Apply(IReadOnlyList<StoreSeries> series, double number) => DropEmpty(series.Select(one =>
        one with
        {
            Values = Array.ConvertAll(one.Values, value =>
                query.Left is NumberQuery ? Calculate(number, value, value) : Calculate(value, number, value)),
        }));

    /// <exception cref="StoreLimitException">A match is ambiguous, or the result has too many series.</exception>
    public List<StoreSeries> Apply(IReadOnlyList<StoreSeries> left, IReadOnlyList<StoreSeries> right) =>
        DropEmpty(query.Operator switch
        {
            "and" => Filter(left, right, keepsMatches: true),
            "unless" => Filter(left, right, keepsMatches: false),
            "or" => left.Concat(Filter(right, left, keepsMatches: false))
                .GroupBy(series => StoreSeries.KeyOf(series.Labels), StringComparer.Ordinal)
                .Select(same => same.Aggregate(FillGaps)),
            _ => _matching.Cardinality == MatchCardinality.OneToMany ? Join(right, left) : Join(left, right),
        });

    private IEnumerable<StoreSeries> Filter(
        IReadOnlyList<StoreSeries> series, IReadOnlyList<StoreSeries> others, bool keepsMatches)
    {
        var partners = Index(others, mustBeUnique: false);
        foreach (var one in series)
        {
            var (result, partnerAt) = (StoreSeries.Empty(one.Labels, steps), partners.GetValueOrDefault(GetKey(one)));
            for (var i = 0; i < steps; i++)
                if ((partnerAt?[i] is not null) == keepsMatches) result.Values[i] = one.Values[i];
            yield return result;
        }
    }

    private IEnumerable<StoreSeries> Join(IReadOnlyList<StoreSeries> many, IReadOnlyList<StoreSeries> ones)
    {
        var partners = Index(ones, mustBeUnique: true);
        var results = new Dictionary<string, Result>(StringComparer.Ordinal);
        foreach (var series in many)
        {
            if (!partners.TryGetValue(GetKey(series), out var partnerAt)) continue;
            (StoreSeries? Partner, Result? Result) match = default;
            for (var i = 0; i < steps; i++)
            {
                if (double.IsNaN(series.Values[i]) || partnerAt[i] is not { } partner) continue;
                if (!ReferenceEquals(partner, match.Partner)) match = (partner, GetResult(GetLabels(series, partner)));
                if (match.Result!.IsMatched[i])
                {
                    throw CreateError(series, _matching.Cardinality == MatchCardinality.OneToOne
                        ? "many-to-one matching must be explicit (group_left/group_right)"
                        : "grouping labels must ensure unique matches");
                }

                var (left, right) = _matching.Cardinality == MatchCardinality.OneToMany
                    ? (partner.Values[i], series.Values[i]) : (series.Values[i], partner.Values[i]);
                (match.Result.IsMatched[i], match.Result.Series.Values[i]) = (true, Calculate(left, right, left));
            }
        }

        return results.Values.Select(result => result.Series);

        Result GetResult(Dictionary<string, string> labels)
        {
            var key = StoreSeries.KeyOf(labels);
            if (results.TryGetValue(key, out var known)) return known;
            if (results.Count >= many.Count) reserve(steps);
            return results[key] = new Result(StoreSeries.Empty(labels, steps), new bool[steps]);
        }
    }

    /// <returns>For each set of matching labels, the series that has a value at each step.</returns>
    private Dictionary<string, StoreSeries?[]> Index(IReadOnlyList<StoreSeries> series, bool mustBeUnique)
    {
        var index = new Dictionary<string, StoreSeries?[]>(StringComparer.Ordinal);
        foreach (var one in series)
        {
            var key = GetKey(one);
            if (!index.TryGetValue(key, out var seriesAt)) index[key] = seriesAt = new StoreSeries?[steps];
            for (var i = 0; i < steps; i++)
            {
                if (double.IsNaN(one.Values[i])) continue;
                if (mustBeUnique && seriesAt[i] is not null)
                {
                    var side = _matching.Cardinality == MatchCardinality.OneToMany ? "left" : "right";
                    throw CreateError(one, $"the matching labels must be unique on the {side} side");
                }

                seriesAt[i] = one;
            }
        }

        return index;
    }

    private string GetKey(StoreSeries series) => StoreSeries.KeyOf(GetMatchingLabels(series));

    private Dictionary<string, string> GetMatchingLabels(StoreSeries series) => series.Labels
        .Where(label => label.Value.Length > 0 && _matching.Labels.Contains(label.Key) == _matching.IsOn)
        .ToDictionary(StringComparer.Ordinal);

    private Dictionary<string, string> GetLabels(StoreSeries series, StoreSeries partner)
    {
        if (_matching.Cardinality == MatchCardinality.OneToOne) return GetMatchingLabels(series);
        var labels = StoreSeries.Group(series.Labels, _matching.Included, isWithout: true);
        foreach (var name in _matching.Included)
            if (partner.Labels.GetValueOrDefault(name) is { Length: > 0 } value) labels[name] = value;
        return labels;
    }

    private StoreLimitException CreateError(StoreSeries series, string rule)
    {
        var labels = string.Join(", ", GetMatchingLabels(series).Select(label => $"{label.Key}=\"{label.Value}\""));
        return new StoreLimitException($"multiple matches for labels {{{labels}}} at {query.Operator}: {rule}");
    }

    /// <param name="kept">The value to return if a filtering comparison holds.</param>
    /// <returns>The result; NaN if there is no value.</returns>
    private double Calculate(double left, double right, double kept) =>
        double.IsNaN(left) || double.IsNaN(right) ? double.NaN
        : !_isFilter ? BinaryOperators.Apply(query.Operator, left, right)
        : BinaryOperators.Compare(query.Operator, left, right) ? kept : double.NaN;

    private static StoreSeries FillGaps(StoreSeries series, StoreSeries from) =>
        series with { Values = [.. series.Values.Zip(from.Values, (own, other) => double.IsNaN(own) ? other : own)] };

    private static List<StoreSeries> DropEmpty(IEnumerable<StoreSeries> series) =>
        [.. series.Where(one => one.HasValues)];

    /// <param name="IsMatched">Whether the series has a match at each step, even where a comparison has removed the
    /// value.</param>
    private sealed record Result(StoreSeries Series, bool[] IsMatched);
}
