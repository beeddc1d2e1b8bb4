using System.Runtime.InteropServices;
using System.Text.Json;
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
    /// <param name="cache">Has the last version of the same document, with the same extra label.</param>
    public static bool TryRead(
        string text, bool isYaml, (string Name, string Value) extra,
        out IReadOnlyList<IReadOnlyDictionary<string, string>> targets, out string problem, out string warning,
        TargetGroupCache? cache = null)
    {
        try
        {
            text = text.TrimStart(ByteOrderMark);
            var groups = isYaml ? ReadAll(AlloyYaml.Parse(text, asText: true), extra)
                : ReadJson(text, extra, cache ?? new TargetGroupCache());
            targets = [.. groups.SelectMany(group => group.Targets)];
            problem = "";
            warning = DescribeUnknownKey(groups);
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

    private static List<TargetGroup> ReadAll(Value document, (string Name, string Value) extra)
    {
        var texts = new HashSet<string>(StringComparer.Ordinal);
        return [.. ListOf(document, "the document").Select(group => ReadGroup(group, extra, texts))];
    }

    /// <summary>Converts one group at a time, because the values of a whole document take twenty times its
    /// size.</summary>
    private static List<TargetGroup> ReadJson(string text, (string Name, string Value) extra, TargetGroupCache cache)
    {
        using var document = EncodingFunctions.ParseDocument(text, 0);
        var root = document.RootElement;
        if (root.ValueKind != JsonValueKind.Array) return ReadAll(EncodingFunctions.ToValue(root, asText: true), extra);
        var texts = new HashSet<string>(StringComparer.Ordinal);
        try
        {
            return
            [
                .. root.EnumerateArray().Select(group => cache.GetOrAdd(JsonMarshal.GetRawUtf8Value(group),
                    () => ReadGroup(EncodingFunctions.ToValue(group, asText: true), extra, texts))),
            ];
        }
        finally
        {
            cache.EndVersion();
        }
    }

    /// <param name="texts">The names and values so far. Targets mostly have the same ones, which they share.</param>
    private static TargetGroup ReadGroup(Value element, (string Name, string Value) extra, HashSet<string> texts)
    {
        if (element is NullValue) return new TargetGroup([], null); // Prometheus skips empty groups
        if (element is not ObjectValue group) throw Wrong("a group", "object", element);
        var labels = LabelsOf(group).ConvertAll(label => (Name: Share(label.Name), Value: Share(label.Value)));
        var found = new List<IReadOnlyDictionary<string, string>>();
        foreach (var address in ListOf(group.TryGet("targets", out var given) ? given : null, "\"targets\""))
        {
            if (address is NullValue) continue;
            var target = new Dictionary<string, string>(labels.Count + 2, StringComparer.Ordinal);
            foreach (var (name, value) in labels) target[name] = value;
            target[Address] = TextOf(address) ?? throw Wrong("a target", "string", address);
            target[extra.Name] = extra.Value;
            found.Add(target);
        }

        return new TargetGroup(found, group.Names.FirstOrDefault(key => !Keys.Contains(key)));

        string Share(string text) => !texts.Add(text) && texts.TryGetValue(text, out var known) ? known : text;
    }

    private static string DescribeUnknownKey(List<TargetGroup> groups)
    {
        var index = groups.FindIndex(group => group.UnknownKey is not null);
        if (index < 0) return "";
        var key = groups[index].UnknownKey!;
        return $"group {index + 1} has the unknown key \"{key}\"; "
            + (Suggestion.DidYouMean(key, Keys) ?? "a group has \"targets\" and \"labels\" only");
    }

    private static List<(string Name, string Value)> LabelsOf(ObjectValue group)
    {
        if (!group.TryGet("labels", out var given) || given is NullValue) return [];
        if (given is not ObjectValue fields) throw Wrong("\"labels\"", "object", given);
        return
        [
            .. fields.Fields.Select(label =>
                (label.Key, TextOf(label.Value) ?? throw Wrong($"label \"{label.Key}\"", "string", label.Value))),
        ];
    }

    private static IReadOnlyList<Value> ListOf(Value? value, string what) => value switch
    {
        null or NullValue => [],
        ArrayValue list => list.Elements,
        _ => throw Wrong(what, "list", value),
    };

    // Users often write a number or a boolean where a string is expected, and null for an empty string.
    private static string? TextOf(Value value) => value switch
    {
        StringValue text => text.Text,
        NullValue => "",
        NumberValue number => number.ToText(),
        BoolValue truth => truth.Value ? "true" : "false",
        _ => null,
    };

    private static FunctionException Wrong(string what, string expected, Value got) =>
        new(0, $"{what}: expected {expected}, got {got.TypeName}");
}
