namespace Weir.Routing.Expressions.Templates;

/// <summary>A template value with fields and methods: a time or a semantic version.</summary>
internal interface ITemplateObject
{
    /// <summary>The type's name, as Go's <c>%T</c> prints it.</summary>
    string Type { get; }

    /// <summary>The kind of the type in Go's reflection, such as "struct" or "ptr".</summary>
    string Kind { get; }

    /// <summary>The string that represents the value in JSON.</summary>
    string Json { get; }

    /// <summary>Formats the value as Go's <c>%v</c> does.</summary>
    string ToString();

    /// <summary>Returns a field, or the result of a method without arguments.</summary>
    /// <exception cref="TemplateException">The value has no member with that name.</exception>
    object? Member(string name);

    /// <summary>Calls a method with arguments; see <see cref="TemplateMethods"/>.</summary>
    /// <exception cref="TemplateException">The value has no method with that name, or the arguments are
    /// invalid.</exception>
    object? Call(TemplateCall call);
}

/// <summary>The methods of times and versions that take arguments.</summary>
internal static class TemplateMethods
{
    private static readonly HashSet<string> Names = new(StringComparer.Ordinal)
    {
        "Format", "AddDate", "After", "Before", "Equal", "Compare", "LessThan", "GreaterThan",
    };

    public static bool Takes(string name) => Names.Contains(name);

    public static TemplateException Unknown(ITemplateObject target, string name) =>
        new($"can't evaluate field {name} in a {target.Type}");

    public static void CheckCount(TemplateCall call, int count)
    {
        if (call.Count != count)
            throw new TemplateException($"wrong number of args for {call.Name}: want {count} got {call.Count}");
    }
}
