using System.Text;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>Functions by name.</summary>
internal sealed class OttlTable() : Dictionary<string, OttlFunction>(StringComparer.Ordinal)
{
    public static IReadOnlyDictionary<string, OttlFunction> Join(params OttlTable[] tables) =>
        tables.SelectMany(table => table).ToDictionary(StringComparer.Ordinal);
}

/// <summary>A function of OTTL.</summary>
/// <param name="Call">Returns the value or an <see cref="OttlFault"/>. For an editor, only a fault is used.</param>
internal sealed record OttlFunction(OttlParameter[] Parameters, Func<OttlRecord, OttlNode[], object?> Call)
{
    /// <summary>Whether the result depends only on the arguments.</summary>
    public bool IsPure { get; private init; }

    /// <summary>Whether the function returns bytes. They are converted to a string, except for parameters that ask for
    /// bytes.</summary>
    public bool IsBinary { get; init; }

    /// <summary>The contexts in which the function can be used, outermost first. Null for all contexts.</summary>
    public OttlContext[]? Contexts { get; init; }

    /// <summary>Checks the combination of arguments when the statement is parsed. Returns an error message, or null if
    /// they are valid.</summary>
    public Func<OttlNode[], string?>? Verify { get; init; }

    /// <summary>Creates a pure function, which gets the values of its arguments as converted by its
    /// parameters.</summary>
    public static OttlFunction Of(OttlParameter[] parameters, Func<object?[], object?> call) =>
        OfRecord(parameters, (_, values) => call(values)) with { IsPure = true };

    /// <summary>Creates a pure function with one parameter.</summary>
    public static OttlFunction Of<T>(OttlParameter parameter, Func<T, object?> call) => new(
        [parameter],
        (record, arguments) => arguments[0].Get(record) switch { OttlFault fault => fault, var one => call((T)one!) })
    {
        IsPure = true,
    };

    /// <summary>Creates a pure function with two parameters.</summary>
    public static OttlFunction Of<T1, T2>(OttlParameter first, OttlParameter second, Func<T1, T2, object?> call) =>
        Of([first, second], values => call((T1)values[0]!, (T2)values[1]!));

    /// <summary>Creates a function that also has access to the record and the clock.</summary>
    public static OttlFunction OfRecord(OttlParameter[] parameters, Func<OttlRecord, object?[], object?> call) => new(
        parameters, (record, arguments) =>
        {
            var values = new object?[arguments.Length];
            for (var i = 0; i < values.Length; i++)
                if ((values[i] = arguments[i].Get(record)) is OttlFault fault) return fault;
            return call(record, values);
        });

    /// <summary>An editor that writes to its first argument.</summary>
    /// <param name="change">Returns the new value or a fault, or null if nothing changes.</param>
    public static OttlFunction Editor(OttlParameter[] parameters, Func<object?[], object?> change)
    {
        var call = Of(parameters, change).Call;
        return new([parameters[0] with { IsTarget = true }, .. parameters[1..]],
            (record, arguments) => Write(record, arguments[0], call(record, arguments)));
    }

    /// <summary>Writes a value to a target. For nil or a fault, nothing is written, and the fault is
    /// returned.</summary>
    public static OttlFault? Write(OttlRecord record, OttlNode target, object? value) =>
        value is null or OttlFault ? (OttlFault?)value : target.Set(record, value);

    /// <summary>Creates the node for a call of this function.</summary>
    public OttlNode Apply(OttlNode[] arguments)
    {
        var call = new OttlNode(record => Call(record, arguments));
        if (IsPure) call = call.Fold(arguments);
        return IsBinary ? new OttlNode(call.Then(ToText).Get) { Bytes = call } : call;
    }

    private static string ToText(object? bytes) => Encoding.UTF8.GetString((byte[])bytes!);
}
