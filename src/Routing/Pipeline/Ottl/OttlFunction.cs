using System.Text;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>Functions by name.</summary>
internal sealed class OttlTable() : Dictionary<string, OttlFunction>(StringComparer.Ordinal)
{
    public static IReadOnlyDictionary<string, OttlFunction> Join(params OttlTable[] tables) =>
        tables.SelectMany(table => table).ToDictionary(StringComparer.Ordinal);
}

/// <summary>A function of OTTL.</summary>
/// <param name="Call">Gives the value, or an <see cref="OttlFault"/>; of an editor nothing else counts.</param>
internal sealed record OttlFunction(OttlParameter[] Parameters, Func<OttlRecord, OttlNode[], object?> Call)
{
    /// <summary>Its value depends on its arguments alone.</summary>
    public bool IsPure { get; private init; }

    /// <summary>It gives bytes. They are a text to all but those who ask for bytes.</summary>
    public bool IsBinary { get; init; }

    /// <summary>Where it can be used, the outermost first; null: everywhere.</summary>
    public OttlContext[]? Contexts { get; init; }

    /// <summary>Says what cannot be right with the arguments together, whatever the records are; null where nothing
    /// is.</summary>
    public Func<OttlNode[], string?>? Verify { get; init; }

    /// <summary>A function of the values of its arguments, as its parameters take them.</summary>
    public static OttlFunction Of(OttlParameter[] parameters, Func<object?[], object?> call) =>
        OfRecord(parameters, (_, values) => call(values)) with { IsPure = true };

    /// <summary>Likewise, of one.</summary>
    public static OttlFunction Of<T>(OttlParameter parameter, Func<T, object?> call) => new(
        [parameter],
        (record, arguments) => arguments[0].Get(record) switch { OttlFault fault => fault, var one => call((T)one!) })
    {
        IsPure = true,
    };

    /// <summary>Likewise, of two.</summary>
    public static OttlFunction Of<T1, T2>(OttlParameter first, OttlParameter second, Func<T1, T2, object?> call) =>
        Of([first, second], values => call((T1)values[0]!, (T2)values[1]!));

    /// <summary>A function that also looks at the record, or at the clock.</summary>
    public static OttlFunction OfRecord(OttlParameter[] parameters, Func<OttlRecord, object?[], object?> call) => new(
        parameters, (record, arguments) =>
        {
            var values = new object?[arguments.Length];
            for (var i = 0; i < values.Length; i++)
                if ((values[i] = arguments[i].Get(record)) is OttlFault fault) return fault;
            return call(record, values);
        });

    /// <summary>An editor that writes to its first argument.</summary>
    /// <param name="change">Gives the new value or a fault; null where nothing changes.</param>
    public static OttlFunction Editor(OttlParameter[] parameters, Func<object?[], object?> change)
    {
        var call = Of(parameters, change).Call;
        return new([parameters[0] with { IsTarget = true }, .. parameters[1..]],
            (record, arguments) => Write(record, arguments[0], call(record, arguments)));
    }

    /// <summary>What has no value writes nothing.</summary>
    public static OttlFault? Write(OttlRecord record, OttlNode target, object? value) =>
        value is null or OttlFault ? (OttlFault?)value : target.Set(record, value);

    /// <summary>The node of a call.</summary>
    public OttlNode Apply(OttlNode[] arguments)
    {
        var call = new OttlNode(record => Call(record, arguments));
        if (IsPure) call = call.Fold(arguments);
        return IsBinary ? new OttlNode(call.Then(ToText).Get) { Bytes = call } : call;
    }

    private static string ToText(object? bytes) => Encoding.UTF8.GetString((byte[])bytes!);
}
