namespace Weir.Routing.Pipeline.Ottl;

/// <summary>A part of a statement that has a value.</summary>
/// <param name="get">Gives one of <see cref="OttlValues"/>, or an <see cref="OttlFault"/>.</param>
/// <param name="set">Null where it cannot be written.</param>
internal sealed class OttlNode(Func<OttlRecord, object?> get, Func<OttlRecord, object?, OttlFault?>? set = null)
{
    /// <summary>An optional argument that is not given, and has no default.</summary>
    public static readonly OttlNode Absent = Of(null);

    /// <summary>Where the value is the same for all records.</summary>
    public object? Constant { get; private init; }

    public bool IsConstant { get; private init; }

    public bool CanSet => set is not null;

    /// <summary>Of a list that is written out.</summary>
    public IReadOnlyList<OttlNode>? Elements { get; init; }

    /// <summary>Of a decoded text: its bytes, which need not be UTF-8.</summary>
    public OttlNode? Bytes { get; init; }

    public static OttlNode Of(object? constant) => new(_ => constant) { Constant = constant, IsConstant = true };

    public object? Get(OttlRecord record) => get(record);

    public OttlFault? Set(OttlRecord record, object? value) => set!(record, value);

    /// <summary>Works the value out now, where it is made of constants alone.</summary>
    public OttlNode Fold(IEnumerable<OttlNode> parts) =>
        parts.All(part => part.IsConstant) && Get(new OttlRecord()) is var value and not OttlFault ? Of(value) : this;

    /// <summary>A node whose values went through a step; faults pass it by. It writes to the same place.</summary>
    public OttlNode Then(Func<object?, object?> step) =>
        new(record => get(record) switch { OttlFault fault => fault, var value => step(value) }, set);
}
