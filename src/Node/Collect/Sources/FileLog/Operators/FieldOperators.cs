using Weir.Routing.Pipeline.Processors;

namespace Weir.Node.Collect.Sources.FileLog.Operators;

/// <summary>The operators <c>add</c>, <c>copy</c>, <c>move</c> and <c>remove</c>.</summary>
internal static class FieldOperators
{
    public static RecordStep CreateAdd(OperatorSettings settings)
    {
        var field = settings.GetSingleField("field");
        var value = ConfiguredValue.Of(settings.Find("value") ?? throw settings.Refuse("value is missing"));
        if (value is string text && OperatorSettings.HasExpression(text))
            throw settings.Refuse("EXPR(…) is not supported", OperatorSettings.UseOttl);
        return record => field.Set(record, Clone(value));
    }

    public static RecordStep CreateCopy(OperatorSettings settings)
    {
        var (from, to) = (settings.GetSingleField("from"), settings.GetSingleField("to"));
        return record => from.TryGet(record, out var value) ? to.Set(record, Clone(value)) : from.Missing;
    }

    public static RecordStep CreateMove(OperatorSettings settings)
    {
        var (from, to) = (settings.GetSingleField("from"), settings.GetSingleField("to"));
        return record => from.TryRemove(record, out var value) ? to.Set(record, value) : from.Missing;
    }

    public static RecordStep CreateRemove(OperatorSettings settings)
    {
        var field = settings.GetField("field");
        return record => field.TryRemove(record, out _) ? null : field.Missing;
    }

    /// <summary>Copies nested maps, because later operators change them in place. Fields cannot refer into lists, so
    /// lists are shared.</summary>
    public static object? Clone(object? value) => value is Dictionary<string, object?> map
        ? map.ToDictionary(pair => pair.Key, pair => Clone(pair.Value), StringComparer.Ordinal) : value;
}
