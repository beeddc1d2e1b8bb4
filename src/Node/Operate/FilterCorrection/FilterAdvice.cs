namespace Weir.Node.Operate.FilterCorrection;

/// <summary>Why a filter does not mean what its author probably meant, and the filter that does.</summary>
/// <param name="Code">Identifies the first mistake found. Codes are stable across releases.</param>
/// <param name="Terms">The terms of the corrected filter, or one LogQL query. Empty if there is no equivalent.</param>
internal sealed record FilterAdvice(string Code, string Reason, IReadOnlyList<string> Terms)
{
    public const string Operator = "operator";
    public const string Name = "name";
    public const string RegularExpression = "regular_expression";
    public const string LogQl = "logql";
    public const string HiddenField = "hidden_field";

    /// <summary>The node to search, if a term has named one.</summary>
    public string? Node { get; init; }

    /// <summary>Whether the correction is a LogQL query. Its selector already includes the terms of
    /// <see cref="FilterAdviser.Within"/>, so the caller must not apply them again.</summary>
    public bool IsQuery { get; init; }
}
