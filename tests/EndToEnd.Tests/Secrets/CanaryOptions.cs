using System.Text.RegularExpressions;
using Weir.Node.Operate.Configuration;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Configuration.Promtail;
using Weir.Routing.Configuration.Redaction;
using Weir.Routing.Configuration.Values;

namespace Weir.EndToEnd.Tests.Secrets;

/// <summary>A configuration text that has the canary in the option at <paramref name="Path"/>.</summary>
internal sealed record CanaryOption(string Path, string Text)
{
    public string Root => Path.Split('/')[0];

    public string Label => Regex.Replace(Path, @"\W", "_");
}

/// <summary>Generates a text for every secret, URL, header and parameter option of the schema. It recognises them by
/// rules of its own too, so that an option which the redactor takes for plain fails the tests.</summary>
/// <param name="server">The host and port of all URLs.</param>
internal sealed class CanaryOptions(string server)
{
    public const string Canary = "canary";

    private const string UrlName = "(^|_)(ur[il]|endpoint|host|server|address)$";
    private const string MapName = "(header|param)(?!_files)";
    private const string SecretName = "(password|token|secret|credentials|key|connection_string)$";

    /// <summary>Without these, a client is invalid, has no server, or waits for a minute.</summary>
    private static readonly string[] Needed =
        ["url", "endpoint", "api_server", "token_url", "client_id", "client_secret", "username", "scrape_interval"];

    public string Url => $"http://{Canary}:{Canary}@{server}/loki/api/v1/push?sig={Canary}";

    public IEnumerable<CanaryOption> ListAlloy()
    {
        var catalog = ComponentCatalog.Scan(typeof(Secret).Assembly, typeof(ConfigurationReader).Assembly);
        foreach (var name in catalog.Names)
        {
            Assert.True(catalog.TryFind(name, out var block));
            foreach (var option in ListBodies(name, block.Options, []))
            {
                var label = block.NeedsLabel ? $"\"{option.Label}\"" : "";
                yield return option with { Text = $"{name} {label} {{\n{option.Text}}}\n" };
            }
        }
    }

    /// <summary>The entries of Promtail's sections, in YAML's one-line form.</summary>
    public IEnumerable<CanaryOption> ListPromtail() =>
        YamlSchema.ListSections().SelectMany(section => ListEntries(section.Name, section.Fields));

    /// <summary>The entries of a record that is read from YAML.</summary>
    public IEnumerable<string> ListEntries(Type record) =>
    [
        .. RecordSchema.Of(record).Arguments.Values.Where(IsSensitive)
            .Select(slot => $"{slot.Name}: {Compose(slot.Name, slot.Type).Replace(" = ", ": ")}"),
        .. RecordSchema.Of(record).Blocks.Values
            .SelectMany(slot => ListEntries(GetRecord(slot)).Select(entry => $"{slot.Name}: {{{entry}}}")),
    ];

    private IEnumerable<CanaryOption> ListEntries(string path, IReadOnlyList<Field> fields)
    {
        foreach (var field in fields)
        {
            foreach (var inner in ListEntries($"{path}/{field.Name}", field.Fields))
            {
                var needed = field.Fields.Select(other => other.Name).Intersect(Needed).Except(inner.Path.Split('/'))
                    .Select(name => $", {name}: {ComposeNeeded(name, typeof(string))}");
                yield return inner with { Text = $"{field.Name}: {{{inner.Text}{string.Concat(needed)}}}" };
            }

            var isMap = field.Kind is not (FieldKind.Text or FieldKind.Needless or FieldKind.Missed);
            if (field.Fields.Count > 0 || !Regex.IsMatch(field.Name, isMap ? MapName : $"{UrlName}|{SecretName}"))
                continue;
            var value = isMap ? $"{{sig: {Canary}}}" : Compose(field.Name, typeof(string));
            yield return new CanaryOption($"{path}/{field.Name}", $"{field.Name}: {value}");
        }
    }

    private IEnumerable<CanaryOption> ListBodies(string path, Type record, Type[] outer)
    {
        if (outer.Contains(record)) yield break;
        var schema = RecordSchema.Of(record);
        foreach (var slot in schema.Arguments.Values.Where(IsSensitive))
        {
            yield return new CanaryOption(
                $"{path}/{slot.Name}", $"{slot.Name} = {Compose(slot.Name, slot.Type)}\n{Complete(record, slot.Name)}");
        }

        var blocks = schema.Blocks.Values.Select(slot => KeyValuePair.Create(slot.Name, GetRecord(slot)));
        foreach (var (name, type) in blocks.Concat(schema.Members))
        foreach (var inner in ListBodies($"{path}/{name}", type, [.. outer, record]))
            yield return inner with { Text = $"{name} {{\n{inner.Text}}}\n{Complete(record, name)}" };
    }

    private string Complete(Type record, string given)
    {
        var arguments = RecordSchema.Of(record).Arguments.Values
            .Where(slot => slot.Name != given && (slot.Required || Needed.Contains(slot.Name)))
            .Select(slot => $"{slot.Name} = {ComposeNeeded(slot.Name, slot.Type)}\n");
        var blocks = RecordSchema.Of(record).Blocks.Values.Where(slot => slot.Name != given && slot.Required)
            .Select(slot => $"{slot.Name} {{\n{Complete(GetRecord(slot), "")}}}\n");
        return string.Concat(arguments.Concat(blocks));
    }

    private string ComposeNeeded(string name, Type type) => name switch
    {
        "targets" => $"[{{__address__ = \"{server}\"}}]",
        "scrape_interval" => "\"2s\"",
        _ when Regex.IsMatch(name, UrlName) => $"\"http://{server}\"",
        _ => ValueTypes.ListElement(type) is null ? "\"pod\"" : "[]",
    };

    private string Compose(string name, Type type)
    {
        if (name == "targets")
            return $"[{{__address__ = \"{server}\", __param_sig = \"{Canary}\", __param_target = \"{Url}\"}}]";
        if (name == "metrics_path") return $"\"/metrics?sig={Canary}\"";
        if (ValueTypes.MapElement(type) is { } member) return $"{{sig = {Compose("", member)}}}";
        if (ValueTypes.ListElement(type) is { } element) return $"[{Compose(name, element)}]";
        return Regex.IsMatch(name, $"{UrlName}|^broker") ? $"\"{Url}\"" : $"\"{Canary}\"";
    }

    private static bool IsSensitive(OptionSlot slot) =>
        OptionKinds.Classify(slot) != OptionKind.Plain || slot.Name == "targets"
        || slot.Type.ToString().Contains(typeof(Secret).FullName!)
        || (slot.Type == typeof(string) && Regex.IsMatch(slot.Name, $"{UrlName}|(password|token|secret)$"))
        || (ValueTypes.MapElement(slot.Type) is not null && Regex.IsMatch(slot.Name, MapName));

    private static Type GetRecord(OptionSlot block) => ValueTypes.ListElement(block.Type) ?? block.Type;
}
