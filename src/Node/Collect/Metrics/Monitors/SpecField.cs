using System.Text.Json;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Expressions.Time;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Metrics.Monitors;

/// <summary>A field of a resource, which may be absent. Reading it as the wrong type throws a
/// <see cref="ComponentException"/> with its path.</summary>
/// <param name="Path">The field's path for error messages, such as <c>spec.endpoints[0].port</c>.</param>
internal readonly record struct SpecField(JsonElement Value, string Path)
{
    public bool IsSet => Value.ValueKind is not (JsonValueKind.Undefined or JsonValueKind.Null);

    /// <summary>The field as a string, or "" if it is absent.</summary>
    public string Text => Is(JsonValueKind.String, "a string") ? Value.GetString()! : "";

    public bool? Flag => Value.ValueKind == JsonValueKind.True ? true
        : Is(JsonValueKind.False, "true or false") ? false : null;

    /// <summary>The field as a whole number, or 0 if it is absent.</summary>
    public ulong Number => !Is(JsonValueKind.Number, "a number") ? 0
        : Value.TryGetUInt64(out var number) ? number : throw Wrong("it must be a whole number, 0 or more");

    /// <summary>The field as a limit, where 0 means none.</summary>
    public uint Limit => (uint)Math.Min(Number, uint.MaxValue);

    /// <summary>The field as a duration, or null if it is absent or zero.</summary>
    public TimeSpan? Duration => Text.Length == 0 ? null
        : !GoDuration.TryParse(PrometheusDuration.ToGo(Text), out var time, out var problem) ? throw Wrong(problem)
        : time < TimeSpan.Zero ? throw Wrong("it must not be negative")
        : time == TimeSpan.Zero ? null : time;

    public ByteSize Size => Text.Length == 0 ? default
        : ByteSize.TryParse(Text, out var size, out var problem) ? size : throw Wrong(problem);

    public SpecField this[string name] => new(
        Is(JsonValueKind.Object, "an object") && Value.TryGetProperty(name, out var inner) ? inner : default,
        $"{Path}.{name}");

    public string TextOr(string other) => Text is { Length: > 0 } text ? text : other;

    public string RequiredText() => Text is { Length: > 0 } text ? text : throw Wrong("a value is required");

    /// <summary>The elements of a list.</summary>
    public IReadOnlyList<SpecField> Items(int countMax = int.MaxValue)
    {
        if (!Is(JsonValueKind.Array, "a list")) return [];
        if (Value.GetArrayLength() > countMax) throw Wrong($"it has more than {countMax} elements: split the resource");
        var path = Path;
        return [.. Value.EnumerateArray().Select((item, at) => new SpecField(item, $"{path}[{at}]"))];
    }

    public IReadOnlyList<string> Texts() => [.. Items().Select(item => item.Text)];

    /// <summary>The fields of an object by their names.</summary>
    public Dictionary<string, T> ToMap<T>(Func<SpecField, T> read)
    {
        var map = new Dictionary<string, T>(StringComparer.Ordinal);
        if (!Is(JsonValueKind.Object, "an object")) return map;
        foreach (var inner in Value.EnumerateObject()) map[inner.Name] = read(new(inner.Value, $"{Path}.{inner.Name}"));
        return map;
    }

    /// <summary>Validates options that were built from this field, by the same rules as a configuration.</summary>
    public T Checked<T>(T options)
        where T : IValidated
    {
        var problems = new OptionProblems();
        options.Validate(problems);
        return problems.Items is [var (name, message, _), ..]
            ? throw Wrong(name is null ? message : $"{name}: {message}") : options;
    }

    public ComponentException Wrong(string problem) => new($"{Path}: {problem}");

    /// <returns>False if the field is absent.</returns>
    private bool Is(JsonValueKind kind, string what) =>
        IsSet && (Value.ValueKind == kind ? true : throw Wrong($"it must be {what}"));
}
