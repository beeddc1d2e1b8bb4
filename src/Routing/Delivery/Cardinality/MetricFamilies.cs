namespace Weir.Routing.Delivery.Cardinality;

/// <summary>Identifies, by their names, the series that form one classic histogram or summary.</summary>
internal static class MetricFamilies
{
    /// <returns>The name without <c>_bucket</c>, <c>_sum</c> or <c>_count</c>.</returns>
    public static ReadOnlySpan<char> GetBase(string name)
    {
        foreach (var suffix in (ReadOnlySpan<string>)["_bucket", "_sum", "_count"])
        {
            if (name.Length > suffix.Length && name.EndsWith(suffix, StringComparison.Ordinal))
                return name.AsSpan(0, name.Length - suffix.Length);
        }

        return name;
    }

    /// <summary>Whether the label only tells the buckets of a histogram or the quantiles of a summary apart.</summary>
    public static bool IsPartLabel(string label) => label is "le" or "quantile";
}
