using System.Collections.Concurrent;
using System.Reflection;

namespace Weir.Routing.Configuration.Values;

/// <summary>Gives .NET types the names that the language's error messages use.</summary>
public static class TypeNames
{
    private static readonly ConcurrentDictionary<Type, string> Known = new();

    /// <summary>Returns a name such as <c>string</c>, <c>list(LogsReceiver)</c>, <c>map(list(secret))</c> or
    /// <c>duration</c>.</summary>
    public static string Of(Type type) => Known.GetOrAdd(type, Compose);

    private static string Compose(Type type)
    {
        if (Nullable.GetUnderlyingType(type) is { } inner) return Of(inner);
        if (type == typeof(string) || type.IsEnum) return "string";
        if (type == typeof(bool)) return "bool";
        if (type == typeof(TimeSpan)) return "duration";
        if (type == typeof(Secret)) return "secret";
        if (type == typeof(Value)) return "any";
        if (ValueTypes.IsNumber(type)) return "number";
        if (ValueTypes.MapElement(type) is { } value) return $"map({Of(value)})";
        if (ValueTypes.ListElement(type) is { } element) return $"list({Of(element)})";
        if (TextConversion.IsTextual(type)) return "string";
        // Any other type is an opaque object (a capsule). It is named after the interface through which other
        // components use it.
        Type[] roles = type.IsInterface ? [type] : [.. type.GetInterfaces().Where(IsOurs)];
        foreach (var known in roles)
            if (known.GetCustomAttribute<TypeNameAttribute>() is { } named) return named.Name;
        var role = roles.FirstOrDefault(type);
        return role.IsInterface && role.Name is ['I', _, ..] ? role.Name[1..] : role.Name;
    }

    private static bool IsOurs(Type role) =>
        role.Assembly == typeof(TypeNames).Assembly && !role.IsGenericType;
}
