namespace Weir.Routing.Pipeline.Ottl;

/// <summary>An expression of an OTTL statement, which can be evaluated for a record.</summary>
/// <param name="get">Returns a value (see <see cref="OttlValues"/>) or an <see cref="OttlFault"/>.</param>
/// <param name="set">Null if the expression cannot be assigned to.</param>
internal sealed class OttlNode(Func<OttlRecord, object?> get, Func<OttlRecord, object?, OttlFault?>? set = null)
{
    /// <summary>An optional argument that is not given, and has no default.</summary>
    public static readonly OttlNode Absent = Of(null);

    /// <summary>The value, if <see cref="IsConstant"/> is set.</summary>
    public object? Constant { get; private init; }

    public bool IsConstant { get; private init; }

    public bool CanSet => set is not null;

    /// <summary>The elements, if the node is a list literal.</summary>
    public IReadOnlyList<OttlNode>? Elements { get; init; }

    /// <summary>If this node is a call of a function that decodes bytes to a string, such as <c>Base64Decode</c>: a
    /// node that returns the raw bytes instead, which need not be UTF-8. Otherwise null.</summary>
    public OttlNode? Bytes { get; init; }

    public static OttlNode Of(object? constant) => new(_ => constant) { Constant = constant, IsConstant = true };

    public object? Get(OttlRecord record) => get(record);

    public OttlFault? Set(OttlRecord record, object? value) => set!(record, value);

    /// <summary>Folds the node into a constant if all its parts are constant and the result is not a fault.</summary>
    public OttlNode Fold(IEnumerable<OttlNode> parts) =>
        parts.All(part => part.IsConstant) && Get(new OttlRecord()) is var value and not OttlFault ? Of(value) : this;

    /// <summary>Returns a node that applies <paramref name="step"/> to this node's value. A fault is returned without
    /// calling the step. Assigning to the new node assigns to this one.</summary>
    public OttlNode Then(Func<object?, object?> step) =>
        new(record => get(record) switch { OttlFault fault => fault, var value => step(value) }, set);
}
