using System.Runtime.InteropServices;
using System.Text.Json;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Memory;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Pipeline.Discovery;

/// <summary>Parses lists of targets in the format of Prometheus' file and HTTP discovery: <c>[{"targets":
/// ["host:port"], "labels": {…}}]</c>, in JSON or YAML.</summary>
internal static class TargetGroups
{
    private const string Address = "__address__";

    private const string NotRead = "the list is not read";

    private const char ByteOrderMark = '\uFEFF';

    private static readonly string[] Keys = ["targets", "labels"];

    /// <param name="extra">A label to add to every target, which says where the target comes from.</param>
    /// <param name="targets">The targets, each with its address and its group's labels. Empty after an error.</param>
    /// <param name="problem">The error message, or "" on success.</param>
    /// <param name="warning">Describes input that was ignored, and how to fix it. Empty if nothing was ignored.</param>
    /// <param name="cache">Has the last version of the same document, with the same extra label.</param>
    /// <param name="room">Null for that of the process.</param>
    /// <param name="otherBytes">The memory of the component's other lists.</param>
    /// <exception cref="ComponentException">The list does not fit into the memory.</exception>
    public static bool TryRead(
        string text, bool isYaml, (string Name, string Value) extra,
        out IReadOnlyList<IReadOnlyDictionary<string, string>> targets, out string problem, out string warning,
        TargetGroupCache? cache = null, HeapRoom? room = null, long otherBytes = 0)
    {
        room ??= HeapRoom.OfProcess;
        cache ??= new TargetGroupCache();
        var bytesPerCharacter = isYaml ? MemoryCosts.YamlTargetsByte : MemoryCosts.JsonTargetsByte;
        var size = room.Fit(text.Length, bytesPerCharacter, otherBytes);
        if (size.IsLowered) throw new ComponentException(size.CreateFault("bytes of a target list", NotRead));
        try
        {
            text = text.TrimStart(ByteOrderMark);
            var reading = new Reading(extra, Math.Max(room.BytesMax - otherBytes, 0));
            var groups = isYaml ? ReadAll(AlloyYaml.Parse(text, asText: true), reading)
                : ReadJson(text, reading, cache);
            if (reading.Bytes > reading.BytesMax)
            {
                var bytesEach = (long)Math.Ceiling((double)reading.Bytes / reading.Targets);
                var limit = room.Fit(reading.Targets, bytesEach, otherBytes);
                throw new ComponentException(limit.CreateFault("targets of a list", NotRead));
            }

            cache.EndVersion(reading.Bytes);
            targets = [.. groups.SelectMany(group => group.Targets!)];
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
        finally
        {
            cache.Abandon();
        }
    }

    private static List<TargetGroup> ReadAll(Value document, Reading reading) =>
        [.. ListOf(document, "the document").Select(group => ReadGroup(group, reading)).Select(reading.Count)];

    /// <summary>Converts one group at a time, because the values of a whole document take twenty times its
    /// size.</summary>
    private static List<TargetGroup> ReadJson(string text, Reading reading, TargetGroupCache cache)
    {
        using var document = EncodingFunctions.ParseDocument(text, 0);
        var root = document.RootElement;
        if (root.ValueKind != JsonValueKind.Array)
            return ReadAll(EncodingFunctions.ToValue(root, asText: true), reading);
        return
        [
            .. root.EnumerateArray().Select(group => cache.GetOrAdd(JsonMarshal.GetRawUtf8Value(group),
                () => ReadGroup(EncodingFunctions.ToValue(group, asText: true), reading))).Select(reading.Count),
        ];
    }

    private static TargetGroup ReadGroup(Value element, Reading reading)
    {
        if (element is NullValue) return new TargetGroup([], null, 0, 0); // Prometheus skips empty groups
        if (element is not ObjectValue group) throw Wrong("a group", "object", element);
        var labels = LabelsOf(group).ConvertAll(label => (reading.Share(label.Name), reading.Share(label.Value)));
        var addresses = ListOf(group.TryGet("targets", out var given) ? given : null, "\"targets\"");
        var bytes = addresses.Count * (MemoryCosts.ListedTarget + (long)labels.Count * MemoryCosts.ListedLabel);
        // Beyond the limit, groups are only counted, so that the error can name the memory that the list needs.
        if (reading.Bytes + bytes > reading.BytesMax) return new TargetGroup(null, null, addresses.Count, bytes);
        var found = new List<IReadOnlyDictionary<string, string>>();
        foreach (var address in addresses)
        {
            if (address is NullValue) continue;
            var target = new Dictionary<string, string>(labels.Count + 2, StringComparer.Ordinal);
            foreach (var (name, value) in labels) target[name] = value;
            target[Address] = TextOf(address) ?? throw Wrong("a target", "string", address);
            target[reading.Extra.Name] = reading.Extra.Value;
            found.Add(target);
        }

        return new TargetGroup(found, group.Names.FirstOrDefault(key => !Keys.Contains(key)), addresses.Count, bytes);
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

    /// <summary>What the groups of one document share.</summary>
    private sealed record Reading((string Name, string Value) Extra, long BytesMax)
    {
        private readonly HashSet<string> _texts = new(StringComparer.Ordinal);

        public int Targets { get; private set; }

        public long Bytes { get; private set; }

        public TargetGroup Count(TargetGroup group)
        {
            Targets += group.Count;
            Bytes += group.Bytes;
            return group;
        }

        /// <summary>Targets mostly have the same names and values, so each is kept once.</summary>
        public string Share(string text) => !_texts.Add(text) && _texts.TryGetValue(text, out var known) ? known : text;
    }
}
