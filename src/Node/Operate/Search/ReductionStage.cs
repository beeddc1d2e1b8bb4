using System.Globalization;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Node.Operate.Search;

/// <summary>A stage that drops or samples the lines of a pattern.</summary>
/// <param name="Id">The pattern's id. It becomes part of the drop reason in the ledger and in metrics.</param>
/// <param name="Expression">RE2, without control characters.</param>
/// <param name="Keep">The share of matching lines to keep; 0 drops them all.</param>
internal sealed record ReductionStage(string Id, string Expression, double Keep)
{
    public string Reason => $"pattern_{Id}";

    // The selector for stage.match. Alloy requires a label matcher, so this uses one that every stream passes.
    private string Selector => $"{{job=~\".*\"}} |~ {Quote(Expression)}";

    private string Rate => Keep.ToString("0.###############", CultureInfo.InvariantCulture);

    public IStageOptions ToOptions() => Keep == 0
        ? new DropOptions { Expression = Expression, Reason = Reason }
        : new MatchOptions { Selector = Selector, Stages = [new SamplingOptions { Rate = Keep, Reason = Reason }] };

    public string ToAlloy() => Keep == 0
        ? $$"""
            stage.drop {
              expression          = {{QuoteRaw(Expression)}}
              drop_counter_reason = "{{Reason}}"
            }
            """
        : $$"""
            stage.match {
              selector = {{QuoteRaw(Selector)}}

              stage.sampling {
                rate                = {{Rate}}
                drop_counter_reason = "{{Reason}}"
              }
            }
            """;

    /// <summary>An element of <c>pipeline_stages</c>, on one line.</summary>
    public string ToPromtail() => Keep == 0
        ? $"- drop: {{expression: {QuoteYaml(Expression)}, drop_counter_reason: {Reason}}}"
        : $"- match: {{selector: {QuoteYaml(Selector)}, stages: [sampling: {{rate: {Rate}, "
            + $"drop_counter_reason: {Reason}}}]}}";

    private static string QuoteYaml(string text) => $"'{text.Replace("'", "''", StringComparison.Ordinal)}'";

    private static string QuoteRaw(string text) => text.Contains('`') ? Quote(text) : $"`{text}`";

    private static string Quote(string text) =>
        $"\"{text.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";
}
