using System.Globalization;
using Weir.Protocol.Otlp;

namespace Weir.Routing.Tests.Pipeline.Ottl;

/// <summary>Random trees are written with as few parentheses as their operators allow. They must come to the value
/// that the tree has.</summary>
public sealed class OttlParserPropertyTests
{
    private const int Atom = 3; // binds tighter than any operator

    [Fact]
    public void Arithmetic_binds_as_written() => Fuzz.Run(1000, random =>
    {
        var (text, value, _) = Number(random, 4);

        Assert.Equal(value?.ToString(CultureInfo.InvariantCulture) ?? OttlRig.Fault, OttlRig.Value(text));
    });

    [Fact]
    public void Conditions_bind_as_written() => Fuzz.Run(1000, random =>
    {
        var (text, holds, _) = Condition(random, 4);

        Assert.Equal(holds ? "true" : "false", OttlRig.Value(text));
    });

    [Fact]
    public void A_literal_and_its_json_are_the_same_value() => Fuzz.Run(500, random =>
    {
        var json = OtlpValueJson.Write(new List<object?> { Literal(random, 3) });

        Assert.Equal("true", OttlRig.Value(
            $"ParseJSON(String({json.Replace("null", "nil", StringComparison.Ordinal)})) == ParseJSON('"
            + json.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)
            + "')"));
    });

    private static (string Text, long? Value, int Rank) Number(Random random, int depth)
    {
        if (depth == 0 || random.Next(5) == 0)
        {
            var number = random.Next(-9, 10);
            return number == 4 ? ("Len(body)", 4, Atom) : (number.ToString(CultureInfo.InvariantCulture), number, Atom);
        }

        var (left, right, sign) = (Number(random, depth - 1), Number(random, depth - 1), "+-*/"[random.Next(4)]);
        var rank = sign is '+' or '-' ? 1 : 2;
        var value = sign switch
        {
            '+' => left.Value + right.Value,
            '-' => left.Value - right.Value,
            '*' => left.Value * right.Value,
            _ => right.Value == 0 ? null : left.Value / right.Value,
        };
        var blank = new string(' ', random.Next(2));
        return (Wrap(left.Text, left.Rank < rank) + blank + sign + Wrap(right.Text, right.Rank <= rank), value, rank);
    }

    private static (string Text, bool Holds, int Rank) Condition(Random random, int depth)
    {
        if (depth == 0 || random.Next(5) == 0)
        {
            var number = random.Next(8);
            return ($"(Len(body) - 1) * 1 < {number}", number > 3, Atom);
        }

        var (left, right, rank) = (Condition(random, depth - 1), Condition(random, depth - 1), random.Next(1, 4));
        var (first, second) = (Wrap(left.Text, left.Rank < rank), Wrap(right.Text, right.Rank < rank));
        return rank switch
        {
            1 => ($"{first} or {second}", left.Holds || right.Holds, rank),
            2 => ($"{first} and {second}", left.Holds && right.Holds, rank),
            _ => ($"not {first}", !left.Holds, rank),
        };
    }

    private static object? Literal(Random random, int depth) => random.Next(depth == 0 ? 4 : 6) switch
    {
        0 => null,
        1 => random.Next(2) == 0,
        2 => (random.NextDouble() - 0.5) * Math.Pow(10, random.Next(-30, 30)),
        3 => Word(random),
        4 => Enumerable.Range(0, random.Next(4)).Select(_ => Literal(random, depth - 1)).ToList(),
        _ => Enumerable.Range(0, random.Next(4)).ToDictionary(i => Word(random) + i, _ => Literal(random, depth - 1)),
    };

    private static string Word(Random random) => random.GetString("aä\"\\/<\n\t\u0001\u2028 ", random.Next(6));

    private static string Wrap(string text, bool isNeeded) => isNeeded ? $"({text})" : text;
}
