namespace Weir.Routing.Pipeline.Ottl;

/// <summary>Comparisons and arithmetic, by the rules of OTTL.</summary>
internal static class OttlOperators
{
    private static readonly OttlFault ByZero = new("division by zero");

    /// <returns>A bool or a fault. For values of incomparable types, only <c>!=</c> is true.</returns>
    public static object Compare(string sign, object? left, object? right)
    {
        if ((left as OttlFault ?? right as OttlFault) is { } fault) return fault;
        if (sign is "==" or "!=") return AreEqual(left, right) == (sign == "==");
        return OrderOf(left, right) is { } order && sign switch
        {
            "<" => order < 0,
            ">" => order > 0,
            "<=" => order <= 0,
            _ => order >= 0,
        };
    }

    /// <summary>Whether two OTTL values are equal. An integer can equal a float, except inside lists and
    /// maps.</summary>
    public static bool AreEqual(object? left, object? right) => (left, right) switch
    {
        (string a, string b) => a == b,
        (List<object?> a, List<object?> b) => a.Count == b.Count && a.Zip(b, AreSame).All(same => same),
        (Dictionary<string, object?> a, Dictionary<string, object?> b) => a.Count == b.Count
            && a.All(pair => b.TryGetValue(pair.Key, out var other) && AreSame(pair.Value, other)),
        _ => OrderOf(left, right) == 0,
    };

    /// <summary>Compares strings by their UTF-8 bytes, so that surrogate pairs sort after all other
    /// characters.</summary>
    public static int CompareTexts(string left, string right)
    {
        var at = left.AsSpan().CommonPrefixLength(right);
        if (at == left.Length || at == right.Length) return left.Length - right.Length;
        var (a, b) = (char.IsSurrogate(left[at]), char.IsSurrogate(right[at]));
        return a == b ? left[at] - right[at] : a.CompareTo(b);
    }

    /// <returns>A value or a fault. Integer division discards the remainder.</returns>
    public static object Calculate(string sign, object? left, object? right) => (left, sign, right) switch
    {
        (OttlFault fault, _, _) => fault,
        (_, _, OttlFault fault) => fault,
        (long or double, "/", 0L or 0.0) => ByZero,
        (long a, _, long b) => sign switch { "+" => a + b, "-" => a - b, "*" => a * b, _ => b == -1 ? -a : a / b },
        (long a, _, double b) => OfFloats(sign, a, b),
        (double a, _, long b) => OfFloats(sign, a, b),
        (double a, _, double b) => OfFloats(sign, a, b),
        (OttlTime a, "-", OttlTime b) =>
            new OttlDuration(long.CreateSaturating((Int128)a.UnixNanoseconds - b.UnixNanoseconds)),
        (OttlTime a, "+", OttlDuration b) => a.Add(b.Nanoseconds),
        (OttlTime a, "-", OttlDuration b) => a.Add(-(Int128)b.Nanoseconds),
        (OttlDuration a, "+", OttlTime b) => b.Add(a.Nanoseconds),
        (OttlDuration a, "+", OttlDuration b) => new OttlDuration(a.Nanoseconds + b.Nanoseconds),
        (OttlDuration a, "-", OttlDuration b) => new OttlDuration(a.Nanoseconds - b.Nanoseconds),
        _ => (object)new OttlFault($"{OttlValues.NameOf(left)} {sign} {OttlValues.NameOf(right)} is not supported"),
    };

    public static object? Negate(object? value) => value switch
    {
        long number => -number,
        double number => -number,
        _ => OttlValues.Expected("a number after the minus", value),
    };

    private static double OfFloats(string sign, double a, double b) =>
        sign switch { "+" => a + b, "-" => a - b, "*" => a * b, _ => a / b };

    private static bool AreSame(object? left, object? right) =>
        left is long == right is long && AreEqual(left, right);

    /// <returns>Null if the values cannot be ordered.</returns>
    private static int? OrderOf(object? left, object? right) => (left, right) switch
    {
        (null, null) => 0,
        (double.NaN, _) or (_, double.NaN) => null,
        (bool a, bool b) => a.CompareTo(b),
        (long a, long b) => a.CompareTo(b),
        (double a, double b) => a.CompareTo(b),
        (long a, double b) => ((double)a).CompareTo(b),
        (double a, long b) => a.CompareTo(b),
        (string a, string b) => CompareTexts(a, b),
        (OttlTime a, OttlTime b) => a.UnixNanoseconds.CompareTo(b.UnixNanoseconds),
        (OttlDuration a, OttlDuration b) => a.Nanoseconds.CompareTo(b.Nanoseconds),
        (byte[] a, byte[] b) => a.AsSpan().SequenceCompareTo(b),
        _ => null,
    };
}
