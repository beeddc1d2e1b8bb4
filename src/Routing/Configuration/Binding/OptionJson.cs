using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Text.Json;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Configuration.Binding;

/// <summary>
/// Writes option and exports records as JSON for the admin endpoint. The kind of each option decides how much of its
/// value is shown.
/// </summary>
public static class OptionJson
{
    /// <summary>Writes arguments and blocks of an option record under the names of the configuration.</summary>
    public static void WriteOptions(Utf8JsonWriter writer, object options)
    {
        writer.WriteStartObject();
        foreach (var slot in RecordSchema.Of(options.GetType()).Slots)
        {
            if (slot.Name.Length == 0 && ReferenceEquals(slot, RecordSchema.Of(options.GetType()).Sequence))
            {
                WriteSequence(writer, (IEnumerable?)slot.Get(options));
                continue;
            }
            writer.WritePropertyName(slot.Name.Length == 0 ? "label" : slot.Name);
            Write(writer, slot.Get(options), Classify(slot, options));
        }
        writer.WriteEndObject();
    }

    /// <summary>Writes the fields of an exports record under the names of the configuration.</summary>
    public static void WriteExports(Utf8JsonWriter writer, object exports) => WriteExports(writer, exports, []);

    /// <param name="users">The options of the components that refer to the exports. Text that they use as a secret is
    /// hidden, such as a password file without <c>is_secret</c>.</param>
    internal static void WriteExports(Utf8JsonWriter writer, object exports, IEnumerable<object> users)
    {
        writer.WriteStartObject();
        foreach (var (name, property) in ExportsSchema.Of(exports.GetType()).Properties)
        {
            writer.WritePropertyName(name);
            var item = property.GetValue(exports);
            var texts = item is IList ? [] : ListTexts(ProgramValues.ToValue(item), OptionKind.Secret).ToList();
            var isSecret = texts.Count > 0
                && users.SelectMany(ListSecrets).Any(secret => texts.Exists(text => Overlap(text, secret)));
            Write(writer, item, isSecret ? OptionKind.Secret : OptionKind.Plain);
        }
        writer.WriteEndObject();
    }

    /// <summary>Hides the parameters and credentials in the labels of targets.</summary>
    internal static IReadOnlyList<IReadOnlyDictionary<string, string>> ShowTargets(
        IReadOnlyList<IReadOnlyDictionary<string, string>> targets) => targets
        .Select(IReadOnlyDictionary<string, string> (target) => target.ToDictionary(
            label => label.Key, label => Show(label.Value, OptionKinds.ClassifyEntry(OptionKind.Plain, label.Key))))
        .ToArray();

    // Writes a sequence of blocks in file order, each under its name: [{"stage.json": {…}}, …]
    private static void WriteSequence(Utf8JsonWriter writer, IEnumerable? members)
    {
        writer.WriteStartArray("blocks");
        foreach (var member in members ?? Array.Empty<object>())
        {
            var name = member.GetType().GetCustomAttribute<BlockNameAttribute>()!;
            writer.WriteStartObject();
            writer.WritePropertyName(name.Name);
            WriteOptions(writer, member);
            writer.WriteEndObject();
        }
        writer.WriteEndArray();
    }

    private static void Write(Utf8JsonWriter writer, object? item, OptionKind kind)
    {
        if (item is not null && RecordSchema.Of(item.GetType()).Slots.Count > 0) WriteOptions(writer, item);
        else if (item is IList records && records.Count > 0 && records[0] is { } first
            && RecordSchema.Of(first.GetType()).Slots.Count > 0)
        {
            writer.WriteStartArray();
            foreach (var record in records) Write(writer, record, kind);
            writer.WriteEndArray();
        }
        else WriteValue(writer, ProgramValues.ToValue(item), kind);
    }

    private static OptionKind Classify(OptionSlot slot, object options)
    {
        var label = RecordSchema.Of(options.GetType()).Arguments.GetValueOrDefault("target_label");
        var setsSecret = slot.Name == "replacement"
            && OptionKinds.IsSecretReplacement($"{label?.Get(options)}", $"{slot.Get(options)}");
        return setsSecret ? OptionKind.Secret : OptionKinds.Classify(slot);
    }

    private static string Show(string text, OptionKind kind) => kind switch
    {
        OptionKind.Plain => EmbeddedUrls.Redact(text),
        OptionKind.Url => new DisplayUrl(text).ToString(),
        _ => text.Length == 0 ? "" : Secret.Mask,
    };

    private static IEnumerable<string> ListSecrets(object options) => RecordSchema.Of(options.GetType()).Slots
        .SelectMany(slot => ListTexts(ProgramValues.ToValue(slot.Get(options)), Classify(slot, options)));

    /// <summary>The texts in a value that are hidden, wholly or in part.</summary>
    private static IEnumerable<string> ListTexts(Value value, OptionKind kind) => value switch
    {
        SecretValue secret => [secret.Reveal().Trim()],
        StringValue text when Show(text.Text, kind) != text.Text => [text.Text.Trim()],
        ArrayValue list => list.Elements.SelectMany(element => ListTexts(element, kind)),
        ObjectValue map =>
            map.Fields.SelectMany(entry => ListTexts(entry.Value, OptionKinds.ClassifyEntry(kind, entry.Key))),
        CapsuleValue block => ListSecrets(block.Content),
        _ => [],
    };

    private static bool Overlap(string first, string second) => first.Length > 0 && second.Length > 0
        && (first.Contains(second, StringComparison.Ordinal) || second.Contains(first, StringComparison.Ordinal));

    private static void WriteValue(Utf8JsonWriter writer, Value value, OptionKind kind)
    {
        switch (value)
        {
            case NullValue: writer.WriteNullValue(); break;
            case BoolValue truth: writer.WriteBooleanValue(truth.Value); break;
            case NumberValue { IsWhole: true } number:
                writer.WriteRawValue(number.Whole.ToString(CultureInfo.InvariantCulture));
                break;
            case NumberValue number when double.IsFinite(number.Float): writer.WriteNumberValue(number.Float); break;
            case NumberValue number: writer.WriteStringValue(number.ToText()); break;
            case StringValue text: writer.WriteStringValue(Show(text.Text, kind)); break;
            case SecretValue: writer.WriteStringValue(Secret.Mask); break;
            case ArrayValue array:
                writer.WriteStartArray();
                foreach (var element in array.Elements) WriteValue(writer, element, kind);
                writer.WriteEndArray();
                break;
            case ObjectValue fields:
                writer.WriteStartObject();
                foreach (var (name, field) in fields.Fields)
                {
                    writer.WritePropertyName(name);
                    WriteValue(writer, field, OptionKinds.ClassifyEntry(kind, name));
                }
                writer.WriteEndObject();
                break;
            default: writer.WriteStringValue($"({value.TypeName})"); break;
        }
    }
}
