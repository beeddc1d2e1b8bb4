using System.Diagnostics.CodeAnalysis;
using Weir.Routing.Configuration.Binding;

namespace Weir.Routing.Configuration.Values;

/// <summary>The type of a value. Error messages use its name in lower case.</summary>
public enum ValueKind
{
    /// <summary>No value.</summary>
    Null,

    /// <summary>A whole or floating-point number.</summary>
    Number,

    /// <summary>A string.</summary>
    String,

    /// <summary>True or false.</summary>
    Bool,

    /// <summary>An ordered list.</summary>
    Array,

    /// <summary>A map of names to values.</summary>
    Object,

    /// <summary>A function.</summary>
    Function,

    /// <summary>An opaque .NET object, such as a receiver of logs.</summary>
    Capsule,

    /// <summary>A string that must not be shown.</summary>
    Secret,

    /// <summary>Known only when the configuration runs; stands for another component's export during the static
    /// check.</summary>
    Unknown,
}

/// <summary>A value of the configuration language. Immutable.</summary>
public abstract class Value
{
    public abstract ValueKind Kind { get; }

    /// <summary>The name of the value's type in error messages.</summary>
    public virtual string TypeName => Kind.ToString().ToLowerInvariant();

    /// <summary>Shows only the type, because a value may contain a secret.</summary>
    public sealed override string ToString() => $"({TypeName})";
}

/// <summary><c>null</c></summary>
public sealed class NullValue : Value
{
    /// <summary>The shared instance. Test for null by type, not by reference.</summary>
    public static readonly NullValue Instance = new();

    internal NullValue()
    {
    }

    /// <inheritdoc/>
    public override ValueKind Kind => ValueKind.Null;
}

/// <summary>True or false.</summary>
public sealed class BoolValue : Value
{
    /// <summary><c>true</c></summary>
    public static readonly BoolValue True = new(true);

    /// <summary><c>false</c></summary>
    public static readonly BoolValue False = new(false);

    private BoolValue(bool value) => Value = value;

    /// <inheritdoc/>
    public override ValueKind Kind => ValueKind.Bool;

    public bool Value { get; }

    /// <summary>Returns <see cref="True"/> or <see cref="False"/>.</summary>
    public static BoolValue Of(bool value) => value ? True : False;
}

/// <summary>A string.</summary>
public sealed class StringValue(string text) : Value
{
    /// <inheritdoc/>
    public override ValueKind Kind => ValueKind.String;

    public string Text => text;
}

/// <summary>A string that must not be shown.</summary>
public sealed class SecretValue(string text) : Value
{
    /// <inheritdoc/>
    public override ValueKind Kind => ValueKind.Secret;

    /// <summary>Returns the secret's text. Do not put it into a log or an error message.</summary>
    public string Reveal() => text;
}

/// <summary>An ordered list.</summary>
public sealed class ArrayValue(IReadOnlyList<Value> elements) : Value
{
    /// <inheritdoc/>
    public override ValueKind Kind => ValueKind.Array;

    public IReadOnlyList<Value> Elements => elements;
}

/// <summary>Named values, in order of their first appearance.</summary>
public sealed class ObjectValue : Value
{
    private readonly Dictionary<string, Value>? _byName; // null if the object wraps Labels
    private List<string>? _names;

    /// <param name="fields">The fields. Of two with the same name, the last one wins.</param>
    public ObjectValue(IEnumerable<KeyValuePair<string, Value>> fields)
    {
        _byName = new Dictionary<string, Value>(StringComparer.Ordinal);
        _names = [];
        foreach (var (name, value) in fields)
        {
            if (!_byName.ContainsKey(name)) _names.Add(name);
            _byName[name] = value;
        }
    }

    private ObjectValue()
    {
    }

    /// <summary>Wraps a map of strings without copying it. Thousands of targets pass from one component to the next
    /// this way.</summary>
    /// <param name="labels">Must never change.</param>
    internal static ObjectValue WrapLabels(Dictionary<string, string> labels) => new() { Labels = labels };

    /// <inheritdoc/>
    public override ValueKind Kind => ValueKind.Object;

    /// <summary>The names, in order.</summary>
    public IReadOnlyList<string> Names => _names ??= [.. Labels!.Keys];

    /// <summary>The fields, in order.</summary>
    public IEnumerable<KeyValuePair<string, Value>> Fields => _byName is null
        ? Labels!.Select(label => KeyValuePair.Create(label.Key, Wrap(label.Value)))
        : Names.Select(name => KeyValuePair.Create(name, _byName[name]));

    /// <summary>The wrapped map, or null if the object has fields of its own.</summary>
    internal Dictionary<string, string>? Labels { get; private init; }

    /// <returns>False when there is no such field.</returns>
    public bool TryGet(string name, [NotNullWhen(true)] out Value? value)
    {
        if (_byName is not null) return _byName.TryGetValue(name, out value);
        value = Labels!.TryGetValue(name, out var text) ? Wrap(text) : null;
        return value is not null;
    }

    private static Value Wrap(string? text) => text is null ? NullValue.Instance : new StringValue(text);
}

/// <summary>A function of the configuration language.</summary>
/// <param name="name">The function's name in the configuration, for error messages.</param>
/// <param name="call">The implementation. It gets no unknown arguments, and throws <see cref="FunctionException"/> for
/// invalid ones.</param>
public sealed class FunctionValue(string name, Func<IReadOnlyList<Value>, Value> call) : Value
{
    /// <inheritdoc/>
    public override ValueKind Kind => ValueKind.Function;

    /// <summary>The function's name in the configuration, for error messages.</summary>
    public string Name => name;

    /// <exception cref="FunctionException">The arguments are invalid.</exception>
    public Value Call(IReadOnlyList<Value> arguments) => call(arguments);
}

/// <summary>Wraps an opaque .NET object, such as a receiver of logs.</summary>
public sealed class CapsuleValue(object content) : Value
{
    /// <inheritdoc/>
    public override ValueKind Kind => ValueKind.Capsule;

    /// <summary>The wrapped object.</summary>
    public object Content => content;

    /// <inheritdoc/>
    public override string TypeName => TypeNames.Of(content.GetType());
}

/// <summary>A placeholder for a value that is only known when the configuration runs.</summary>
/// <param name="type">The type it will have, or null when that is not known either.</param>
public sealed class UnknownValue(Type? type) : Value
{
    /// <summary>An unknown value of unknown type.</summary>
    public static readonly UnknownValue Untyped = new(null);

    /// <summary>The value of an environment variable that is not set on the machine where the configuration is
    /// checked.</summary>
    public static readonly UnknownValue Unset = new(null);

    /// <inheritdoc/>
    public override ValueKind Kind => ValueKind.Unknown;

    /// <summary>The type it will have, or null when that is not known either.</summary>
    public Type? Type => type;

    /// <inheritdoc/>
    public override string TypeName => type is null ? "unknown" : TypeNames.Of(type);
}

/// <summary>Thrown when a function rejects its arguments.</summary>
/// <param name="argument">The 0-based index of the invalid argument; -1 if no single argument is at fault.</param>
/// <param name="message">The reason. It never contains a secret's value.</param>
public sealed class FunctionException(int argument, string message) : Exception(message)
{
    /// <summary>The 0-based index of the invalid argument; -1 if no single argument is at fault.</summary>
    public int Argument => argument;
}
