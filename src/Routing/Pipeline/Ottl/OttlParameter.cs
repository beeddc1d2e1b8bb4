using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>A parameter of a function.</summary>
/// <param name="Names">The name, followed by any aliases after <c>|</c>, as in <c>vals|values</c>.</param>
/// <param name="Take">Converts an argument to the value that the function uses, or returns a fault. If it is null, any
/// value is passed unchanged. A constant is converted once, so its errors are reported when the configuration
/// loads.</param>
internal sealed record OttlParameter(string Names, Func<object?, object?>? Take = null)
{
    public string Name => Names.Split('|')[0];

    /// <summary>Null if the argument is required.</summary>
    public OttlNode? Default { get; private init; }

    /// <summary>Whether the function writes to this argument.</summary>
    public bool IsTarget { get; init; }

    /// <summary>Whether the argument is the name of a converter.</summary>
    public bool IsFunction { get; init; }

    /// <summary>Whether the parameter uses the argument's <see cref="OttlNode.Bytes"/> if it has them.</summary>
    public bool IsBinary { get; init; }

    /// <summary>Gives more detail about an invalid constant. Unlike a fault, this text may quote the value.</summary>
    private Func<object?, string>? Explain { get; init; }

    public static OttlParameter Any(string names) => new(names);

    public static OttlParameter Text(string names) => Of<string>(names, "a string");

    public static OttlParameter Whole(string names) => Of<long>(names, "an integer");

    public static OttlParameter Truth(string names) => Of<bool>(names, "a boolean");

    public static OttlParameter Map(string names) => Of<Dictionary<string, object?>>(names, "a map");

    public static OttlParameter List(string names) => Of<List<object?>>(names, "a list");

    public static OttlParameter Time(string names) => Of<OttlTime>(names, "a time");

    public static OttlParameter Duration(string names) => Of<OttlDuration>(names, "a duration");

    /// <summary>A string parameter whose value is parsed by <paramref name="read"/>.</summary>
    public static OttlParameter Text(string names, Func<string, object?> read) =>
        new(names, value => value is string text ? read(text) : OttlValues.Expected("a string", value));

    /// <summary>A list of strings, as an array.</summary>
    public static OttlParameter Texts(string names) => new(names, value =>
        value is List<object?> list && list.TrueForAll(element => element is string)
            ? list.Cast<string>().ToArray() : new OttlFault("expected a list of strings"));

    public static OttlParameter Whole(string names, long min) => new(names, value => value switch
    {
        long number => number >= min ? value : new OttlFault($"{names} must be at least {min}"),
        _ => OttlValues.Expected("an integer", value),
    });

    public static OttlParameter Choice(string names, params string[] choices) => Text(names, text =>
        choices.Contains(text) ? text : new OttlFault($"expected one of \"{string.Join("\", \"", choices)}\""));

    /// <summary>A regular expression or a glob, as a <see cref="GoRegex"/>.</summary>
    public static OttlParameter Pattern(string names, bool isGlob = false) =>
        Text(names, text => OttlPatterns.Of(text, isGlob) ?? (object)new OttlFault("invalid pattern")) with
        {
            Explain = value => value is string text && !OttlPatterns.TryCompile(text, isGlob, out _, out var error)
                ? $": {error}" : "",
        };

    public OttlParameter Or(object value) => this with { Default = OttlNode.Of(Take is null ? value : Take(value)) };

    public OttlParameter OrNone() => this with { Default = OttlNode.Absent };

    /// <summary>Whether this parameter has the name, in snake case or in camel case.</summary>
    public bool IsNamed(string name) => Array.Exists(
        Names.Split('|'), own => Joined(own).Equals(Joined(name), StringComparison.OrdinalIgnoreCase));

    /// <returns>The node that the function gets for the argument, including the parameter's conversion.</returns>
    /// <exception cref="OttlException">The argument is invalid for every record.</exception>
    public OttlNode Bind(OttlNode argument)
    {
        if (IsTarget && !argument.CanSet) throw new OttlException("the target is not writable");
        if (IsBinary) argument = argument.Bytes ?? argument;
        if (Take is null) return argument;
        if (!argument.IsConstant) return argument.Then(Take);
        var taken = Take(argument.Constant);
        return taken is OttlFault fault
            ? throw new OttlException(fault.Text + Explain?.Invoke(argument.Constant)) : OttlNode.Of(taken);
    }

    private static OttlParameter Of<T>(string names, string type) =>
        new(names, value => value is T ? value : OttlValues.Expected(type, value));

    private static string Joined(string name) => name.Replace("_", "", StringComparison.Ordinal);
}
