using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Pipeline.Discovery;

/// <summary>Parses lists of targets in the format of Prometheus' file and HTTP discovery: <c>[{"targets":
/// ["host:port"], "labels": {…}}]</c>, in JSON or YAML.</summary>
public static class TargetGroups
{
    private const string Address = "__address__";

    private const char ByteOrderMark = '\uFEFF';

    private static readonly string[] Keys = ["targets", "labels"];

    /// <summary>Parses a list of target groups in JSON.</summary>
    /// <param name="extra">A label to add to every target, which says where the target comes from.</param>
    /// <param name="targets">The targets, each with its address and its group's labels. Empty after an error.</param>
    /// <param name="problem">The error message, or "" on success.</param>
    public static bool TryReadJson(
        string text, (string Name, string Value) extra,
        out IReadOnlyList<IReadOnlyDictionary<string, string>> targets, out string problem) =>
        TryRead(text, isYaml: false, extra, out targets, out problem, out _);

    /// <inheritdoc cref="TryReadJson"/>
    /// <param name="warning">Describes input that was ignored, and how to fix it. Empty if nothing was ignored.</param>
    public static bool TryRead(
        string text, bool isYaml, (string Name, string Value) extra,
        out IReadOnlyList<IReadOnlyDictionary<string, string>> targets, out string problem, out string warning)
    {
        try
        {
            text = text.TrimStart(ByteOrderMark);
            var document = isYaml
                ? AlloyYaml.Parse(text, asText: true) : EncodingFunctions.ParseJson(text, 0, asText: true);
            (targets, problem, warning) = (Read(document, extra), "", FindUnknownKey(document));
            if (isYaml) warning = YamlCharacters.Explain(text, warning);
            return true;
        }
        catch (FunctionException wrong)
        {
            (targets, problem, warning) = ([], wrong.Message, "");
            if (isYaml) problem = YamlCharacters.Explain(text, problem);
            return false;
        }
    }

    private static List<IReadOnlyDictionary<string, string>> Read(Value document, (string Name, string Value) extra)
    {
        var found = new List<IReadOnlyDictionary<string, string>>();
        foreach (var element in ListOf(document, "the document"))
        {
            if (element is NullValue) continue; // Prometheus skips empty groups
            if (element is not ObjectValue group) throw Wrong("a group", "object", element);
            var labels = LabelsOf(group);
            var targets = ListOf(group.TryGet("targets", out var given) ? given : null, "\"targets\"");
            foreach (var target in targets.Where(target => target is not NullValue))
                found.Add(new Dictionary<string, string>(labels, StringComparer.Ordinal)
                {
                    [Address] = TextOf(target, "a target"),
                    [extra.Name] = extra.Value,
                });
        }

        return found;
    }

    private static string FindUnknownKey(Value document)
    {
        var groups = ListOf(document, "the document");
        for (var i = 0; i < groups.Count; i++)
        {
            var keys = (groups[i] as ObjectValue)?.Fields.Select(field => field.Key);
            if (keys?.Except(Keys).FirstOrDefault() is not { } key) continue;
            return $"group {i + 1} has the unknown key \"{key}\"; "
                + (Suggestion.DidYouMean(key, Keys) ?? "a group has \"targets\" and \"labels\" only");
        }

        return "";
    }

    private static Dictionary<string, string> LabelsOf(ObjectValue group)
    {
        var labels = new Dictionary<string, string>(StringComparer.Ordinal);
        if (!group.TryGet("labels", out var given) || given is NullValue) return labels;
        if (given is not ObjectValue fields) throw Wrong("\"labels\"", "object", given);
        foreach (var (name, value) in fields.Fields) labels[name] = TextOf(value, $"label \"{name}\"");
        return labels;
    }

    private static IReadOnlyList<Value> ListOf(Value? value, string what) => value switch
    {
        null or NullValue => [],
        ArrayValue list => list.Elements,
        _ => throw Wrong(what, "list", value),
    };

    // Users often write a number or a boolean where a string is expected, and null for an empty string.
    private static string TextOf(Value value, string what) => value switch
    {
        StringValue text => text.Text,
        NullValue => "",
        NumberValue number => number.ToText(),
        BoolValue truth => truth.Value ? "true" : "false",
        _ => throw Wrong(what, "string", value),
    };

    private static FunctionException Wrong(string what, string expected, Value got) =>
        new(0, $"{what}: expected {expected}, got {got.TypeName}");
}
