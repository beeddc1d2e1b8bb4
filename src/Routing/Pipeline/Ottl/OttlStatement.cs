namespace Weir.Routing.Pipeline.Ottl;

/// <summary>A parsed OTTL statement: an editor call with an optional <c>where</c> condition.</summary>
public sealed class OttlStatement
{
    private readonly Func<OttlRecord, object?> _run;

    internal OttlStatement(string text, Func<OttlRecord, object?> run)
    {
        Text = text;
        _run = run;
    }

    public string Text { get; }

    /// <exception cref="OttlException">The statement is invalid. The message has the reason and the
    /// position.</exception>
    public static OttlStatement Parse(string text, OttlContext context) =>
        new OttlParser(text, context).ReadStatement();

    /// <returns>Why the statement failed, or "" if it succeeded or did not apply.</returns>
    public string Run(OttlRecord record) => (_run(record) as OttlFault)?.Text ?? "";
}

/// <summary>A condition of OTTL.</summary>
public sealed class OttlCondition
{
    private readonly OttlNode _node;

    private OttlCondition(string text, OttlNode node)
    {
        Text = text;
        _node = node;
    }

    public string Text { get; }

    /// <inheritdoc cref="OttlStatement.Parse"/>
    public static OttlCondition Parse(string text, OttlContext context) =>
        new(text, new OttlParser(text, context).ReadCondition());

    /// <param name="fault">Why the condition could not be evaluated, or "". After such an error, the result is
    /// false.</param>
    public bool Holds(OttlRecord record, out string fault)
    {
        var value = _node.Get(record);
        fault = (value as OttlFault)?.Text ?? "";
        return value is true;
    }
}
