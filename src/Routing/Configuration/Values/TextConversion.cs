using System.Collections.Concurrent;
using System.Reflection;
using Weir.Routing.Expressions.Time;

namespace Weir.Routing.Configuration.Values;

/// <summary>Parses the types that the configuration writes as strings. These have a public static method <c>bool
/// TryParse(string text, out T value, out string problem)</c>. <see cref="TimeSpan"/> is parsed by
/// <see cref="GoDuration"/>.</summary>
public static class TextConversion
{
    private static readonly ConcurrentDictionary<Type, MethodInfo?> Parsers = new();

    /// <summary>Whether values of the type are written as strings.</summary>
    public static bool IsTextual(Type type) => ParserOf(type) is not null;

    /// <summary>Reads a value of a textual type.</summary>
    /// <param name="type">A type for which <see cref="IsTextual"/> is true.</param>
    /// <param name="text">The text from the configuration.</param>
    /// <param name="value">The value; null when false is returned.</param>
    /// <param name="problem">What is wrong; empty when true is returned.</param>
    public static bool TryParse(Type type, string text, out object? value, out string problem)
    {
        var arguments = new object?[] { text, null, null };
        var parsed = (bool)ParserOf(type)!.Invoke(null, BindingFlags.DoNotWrapExceptions, null, arguments, null)!;
        value = parsed ? arguments[1] : null;
        problem = parsed ? "" : (string)arguments[2]!;
        return parsed;
    }

    private static MethodInfo? ParserOf(Type type) => Parsers.GetOrAdd(type, static type =>
    {
        var owner = type == typeof(TimeSpan) ? typeof(GoDuration) : type;
        var method = owner.GetMethod("TryParse", BindingFlags.Public | BindingFlags.Static,
            [typeof(string), type.MakeByRefType(), typeof(string).MakeByRefType()]);
        return method is { ReturnType: var result } && result == typeof(bool)
            && method.GetParameters()[2].IsOut ? method : null;
    });
}
