namespace Weir.Routing.Expressions.LogQl;

/// <summary>LogQL's arithmetic and comparisons of two numbers.</summary>
internal static class BinaryOperators
{
    public static bool IsComparison(string sign) => sign is "==" or "!=" or ">" or ">=" or "<" or "<=";

    /// <returns>1 or 0 for a comparison. NaN for a division by zero, as in Loki.</returns>
    public static double Apply(string sign, double left, double right) => sign switch
    {
        "+" => left + right,
        "-" => left - right,
        "*" => left * right,
        "/" => right == 0 ? double.NaN : left / right,
        "%" => left % right,
        "^" => Math.Pow(left, right),
        _ => Compare(sign, left, right) ? 1 : 0,
    };

    public static bool Compare(string sign, double left, double right) => sign switch
    {
        ">" => left > right,
        ">=" => left >= right,
        "<" => left < right,
        "<=" => left <= right,
        "!=" => left != right,
        _ => left == right,
    };
}
