using System.Globalization;
using System.Text;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Deliver.Store;

/// <summary>A field that was detected in log lines.</summary>
/// <param name="Type">string, int, float, boolean, duration or bytes.</param>
/// <param name="Path">The field's path in a JSON line, beginning with the outermost key.</param>
internal sealed record DetectedField(string Type, IReadOnlyList<string> Path)
{
    /// <summary>The parsers that find the field: json, logfmt or both. Empty for structured metadata.</summary>
    public SortedSet<string> Parsers { get; init; } = new(StringComparer.Ordinal);

    public HashSet<string> Values { get; init; } = new(StringComparer.Ordinal);
}

/// <summary>Finds the fields that lines have, as Loki's <c>detected_fields</c> does.</summary>
internal sealed class DetectedFields
{
    public Dictionary<string, DetectedField> Fields { get; } = new(StringComparer.Ordinal);

    public void Add(FoundEntry entry)
    {
        foreach (var (name, value) in entry.Metadata) Note(entry, name, value, null, []);
        if (!entry.Metadata.Any(label => label.Name == DetectedLevel.Name))
        {
            Note(entry, DetectedLevel.Name,
                DetectedLevel.Of(entry.Stream!, entry.Metadata, Encoding.UTF8.GetBytes(entry.Line)), null, []);
        }

        var isJson = LineFields.TryWalkJson(Encoding.UTF8.GetBytes(entry.Line),
            (path, value) => Note(entry, string.Join('_', path), value, "json", [.. path]));
        if (!isJson) AddPairs(entry);
    }

    private void AddPairs(FoundEntry entry) =>
        LineFields.TryReadLogfmt(Encoding.UTF8.GetBytes(entry.Line), isStrict: false, (key, value) =>
        {
            if (value.Length > 0) Note(entry, key, value, "logfmt", []);
        });

    private void Note(FoundEntry entry, string field, string value, string? parser, IReadOnlyList<string> path)
    {
        var name = LineFields.NameOf(field);
        // As in a query, a field gets a suffix if a stream label already has its name.
        if (parser is not null && entry.Stream!.TryGet(name, out _)) name += "_extracted";
        if (!Fields.TryGetValue(name, out var known))
            Fields[name] = known = new DetectedField(TypeOf(value), path);
        else if (path.Count > 0) Fields[name] = known with { Path = path };
        if (parser is not null) known.Parsers.Add(parser);
        known.Values.Add(value);
    }

    private static string TypeOf(string value) =>
        long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _) ? "int"
        : double.TryParse(value, NumberStyles.Float, CultureInfo.InvariantCulture, out _) ? "float"
        : bool.TryParse(value, out _) ? "boolean"
        : LogQlQuantity.TryDuration(value, out _) ? "duration"
        : LogQlQuantity.TryBytes(value, out _) ? "bytes"
        : "string";
}
