using Weir.Routing.Expressions.Json;

namespace Weir.Routing.Expressions.LogQl.Hints;

/// <summary><c>| json label="path"</c>. One scan checks the line and finds the leading keys of all paths whose label
/// has a slot.</summary>
internal sealed class JsonPathStep
{
    private readonly LabelSlots _slots;
    private readonly JsonPaths _paths;
    private readonly Field[] _fields;
    private readonly JsonToken[] _tokens;
    private readonly JsonKey[] _keys = new JsonKey[JsonKeys.Count];

    public JsonPathStep(JsonLineStage stage, LabelSlots slots)
    {
        var used = stage.Paths.Where(one => slots.Find(one.Label) >= 0).ToList();
        _slots = slots;
        _paths = JsonPaths.Build(used.Select(one => GetLeadingKeys(one.Path)).Where(keys => keys.Length > 0));
        _fields = [.. used.Select(one => CreateField(slots.Find(one.Label), one.Path))];
        _tokens = new JsonToken[_paths.Count];
    }

    public StepOutcome Run(ReadOnlySpan<byte> line)
    {
        var json = line.Trim(" \t\r\n"u8);
        var isObject = new JsonScanner(json, _tokens, _keys).TryScan(_paths.Root);
        // The scanner follows more levels than a query does.
        var isValid = (isObject && json.Count((byte)'{') + json.Count((byte)'[') <= LineFields.JsonDepthMax)
            || (json is [(byte)'{' or (byte)'[', ..]
                && JsonScanner.ReadValue(json, 0, JsonFieldStep.StartDepth) == json.Length);
        if (!isValid)
        {
            _slots.SetError(LogPipeline.JsonError);
            return StepOutcome.Passed;
        }

        if (!JsonLiteral.IsUnicode(json)) return StepOutcome.Undecided;
        foreach (var field in _fields)
        {
            var token = field.Leaf >= 0 ? _tokens[field.Leaf] : new JsonToken(JsonTokenKind.Container, 0, json.Length);
            foreach (var step in field.Rest) token = Follow(json, token, step);
            var isEmpty = token.Kind is JsonTokenKind.Missing or JsonTokenKind.Null;
            var value = json.Slice(token.Start, isEmpty ? 0 : token.Length);
            if (!value.IsEmpty || !_slots.IsSet(field.Slot))
                _slots.Set(_slots.GetTarget(field.Slot), value, token.IsEscaped);
        }

        return StepOutcome.Passed;
    }

    private static string[] GetLeadingKeys(LogQlJsonPath path) =>
        [.. path.Steps.TakeWhile(step => step.Name is not null).Select(step => step.Name!)];

    private static JsonToken Follow(ReadOnlySpan<byte> json, JsonToken container, PathStep step)
    {
        if (container.Kind != JsonTokenKind.Container) return default;
        Span<JsonToken> found = stackalloc JsonToken[1];
        var scanner = new JsonScanner(json.Slice(container.Start, container.Length), found);
        if (step.Key is not null && !scanner.TryScan(step.Key)) return default;
        for (var i = 0; step.Key is null && i <= step.Index; i++)
        {
            if (!scanner.TryElement(isFirst: i == 0, out var element)) return default;
            found[0] = element;
        }

        return found[0] with { Start = container.Start + found[0].Start };
    }

    private Field CreateField(int slot, LogQlJsonPath path)
    {
        var keys = GetLeadingKeys(path);
        PathStep[] rest = [.. path.Steps.Skip(keys.Length).Select(step =>
            new PathStep(step.Name is null ? null : JsonPaths.Build([[step.Name]]).Root, step.Index))];
        return new Field(slot, keys.Length > 0 ? _paths.LeafOf(keys) : -1, rest);
    }

    /// <param name="Leaf">The token of its leading keys; -1 if the path begins with an index.</param>
    private sealed record Field(int Slot, int Leaf, PathStep[] Rest);

    /// <param name="Key">A tree of one key; null for a place in an array.</param>
    private sealed record PathStep(JsonPathNode? Key, int Index);
}
