namespace Weir.Routing.Pipeline.Ottl;

/// <summary>One segment of a path with its keys, such as <c>attributes["a"]["b"]</c>.</summary>
internal sealed record OttlPathPart(string Name, OttlNode[] Keys);

/// <summary>Resolves paths such as <c>resource.attributes["a"]</c> to nodes.</summary>
internal static class OttlPaths
{
    /// <param name="context">The context of a path that has no context prefix.</param>
    /// <exception cref="OttlException">There is no such field.</exception>
    public static OttlNode Find(IReadOnlyList<OttlPathPart> parts, OttlContext context)
    {
        if (parts.Count > 1 && parts[0].Keys.Length == 0 && OttlContexts.TryFind(parts[0].Name, out var target))
            parts = [.. parts.Skip(1)];
        else target = context;
        if (!OttlContexts.IsReachable(target, context))
        {
            throw new OttlException(
                $"{OttlContexts.NameOf(target)} cannot be reached from the context {OttlContexts.NameOf(context)}");
        }

        var keys = parts[^1].Keys;
        var name = string.Join('.', parts.Select(part => part.Name));
        if (parts.SkipLast(1).Any(part => part.Keys.Length > 0))
            throw new OttlException($"only the last part of {name} can be indexed");
        if (name == "cache") return OfCache(keys);
        if ((target, name, keys) is (OttlContext.SpanEvent, "event_index", []))
            return new OttlNode(record => (long)record.EventIndex);
        if ((target, name, keys) is (OttlContext.Span, "trace_state", [_]))
            return OttlKeys.OfEntry(keys, OttlTraceState.Get, OttlTraceState.Set);
        return OttlField.Find(target, name) is { } field ? OfField(name, field, target, keys)
            : throw new OttlException($"{name} is not a supported field of {OttlContexts.NameOf(target)}");
    }

    private static OttlNode OfField(string name, OttlField field, OttlContext target, OttlNode[] keys)
    {
        var whole = new OttlNode(
            record => field.Get(record, target), (record, value) => field.Set(record, target, value));
        return field.Form switch
        {
            OttlForm.TraceId or OttlForm.SpanId when keys.Length == 0 => whole.Then(field.Filled),
            _ when keys.Length == 0 => whole,
            OttlForm.Value => OttlKeys.OfPath(whole, keys),
            OttlForm.Attributes => OttlKeys.OfEntry(
                keys, (record, key) => field.AttributesOf(record, target).Get(key), (record, key, value) =>
                {
                    var stored = OttlValues.ToStored(value);
                    if (stored is not OttlFault) field.AttributesOf(record, target).Set(key, stored);
                    return stored as OttlFault;
                }),
            _ => throw new OttlException($"{name} cannot be indexed"),
        };
    }

    /// <summary>Creates the node for <c>cache</c>, the only map that is changed in place. Reading or writing the whole
    /// cache therefore copies it.</summary>
    private static OttlNode OfCache(OttlNode[] keys) => keys.Length == 0
        ? new OttlNode(record => OttlValues.Copy(record.Cache), (record, value) =>
        {
            if (value is not Dictionary<string, object?> map) return OttlValues.Expected("a map", value);
            record.ReplaceCache(map);
            return null;
        })
        : OttlKeys.OfEntry(keys, (record, key) => record.Cache.GetValueOrDefault(key), (record, key, value) =>
        {
            record.Cache[key] = value;
            return null;
        });
}
