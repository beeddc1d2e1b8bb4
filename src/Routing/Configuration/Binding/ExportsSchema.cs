using System.Collections.Concurrent;
using System.Reflection;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Binding;

/// <summary>The exports of an exports record, read from its attributes.</summary>
public sealed class ExportsSchema
{
    private static readonly ConcurrentDictionary<Type, ExportsSchema> Known = new();

    private ExportsSchema(Type type) => Properties =
    [
        .. type.GetProperties(BindingFlags.Public | BindingFlags.Instance)
            .Where(property => property.IsDefined(typeof(ExportAttribute)))
            .Select(property => (property.GetCustomAttribute<ExportAttribute>()!.Name, property)),
    ];

    /// <summary>The exports in order of declaration.</summary>
    public IReadOnlyList<(string Name, PropertyInfo Property)> Properties { get; }

    /// <summary>Returns the cached schema of a record type.</summary>
    public static ExportsSchema Of(Type type) => Known.GetOrAdd(type, static type => new ExportsSchema(type));

    /// <summary>Converts an exports record to the object value that other components refer to.</summary>
    public static ObjectValue ToValue(object exports) => new(Of(exports.GetType()).Properties.Select(
        export => KeyValuePair.Create(export.Name, ProgramValues.ToValue(export.Property.GetValue(exports)))));

    /// <summary>Creates an object of unknown values with the exports' types, for the static check.</summary>
    public static ObjectValue Unknown(Type type) => new(Of(type).Properties.Select(
        export => KeyValuePair.Create<string, Value>(export.Name, new UnknownValue(export.Property.PropertyType))));
}
