namespace Weir.Node.Collect.Kubernetes.Api;

/// <summary>Selects objects by their labels, as Kubernetes does. An empty one selects all.</summary>
internal sealed record LabelSelector(
    IReadOnlyDictionary<string, string>? MatchLabels, IReadOnlyList<LabelCondition>? MatchExpressions)
{
    public static readonly LabelSelector All = new(null, null);

    public bool Matches(IReadOnlyDictionary<string, string>? labels)
    {
        foreach (var (name, value) in MatchLabels ?? new Dictionary<string, string>())
            if (labels?.GetValueOrDefault(name) != value) return false;
        return (MatchExpressions ?? []).All(one => one.Matches(labels?.GetValueOrDefault(one.Key)));
    }
}

/// <param name="Operator">In, NotIn, Exists or DoesNotExist.</param>
internal sealed record LabelCondition(string Key, string Operator, IReadOnlyList<string>? Values)
{
    /// <param name="value">The label's value, or null if the label is absent.</param>
    public bool Matches(string? value) => Operator switch
    {
        "In" => value is not null && Values?.Contains(value) == true,
        "NotIn" => value is null || Values?.Contains(value) != true,
        "Exists" => value is not null,
        "DoesNotExist" => value is null,
        _ => false,
    };
}
