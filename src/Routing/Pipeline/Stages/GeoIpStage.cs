using System.Buffers;
using System.Buffers.Text;
using System.Text.Json;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.GeoIp;
using Weir.Routing.Expressions.Json;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Pipeline.Stages;

/// <summary><c>stage.geoip</c> looks up an address in a MaxMind database and extracts what it finds.</summary>
[BlockName("stage.geoip")]
public sealed record GeoIpOptions : IStageOptions, IValidated
{
    /// <summary>Path of the database. Weir loads a changed file within 20 seconds, and at a reload.</summary>
    [Argument("db", Required = true)]
    public string Database { get; init; } = "";

    /// <summary>Extracted value with the address.</summary>
    [Argument("source", Required = true)]
    public string Source { get; init; } = "";

    /// <summary>What to extract: <c>city</c>, <c>asn</c> or <c>country</c>. When it is empty, only
    /// the custom lookups.</summary>
    [Argument("db_type")]
    public string Kind { get; init; } = "";

    /// <summary>Maps the name of each value to extract to a JMESPath expression, which is evaluated on the database's
    /// record. If the expression is empty, the name is used as the expression.</summary>
    [Argument("custom_lookups")]
    public IReadOnlyDictionary<string, string> CustomLookups { get; init; } = new Dictionary<string, string>();

    /// <summary>Whether the stage also sets the labels that Promtail sets: <c>never</c>, <c>always</c>, or <c>auto</c>,
    /// which sets them unless an upgrade has stored <c>never</c> to keep the node's streams. In a Promtail file, the
    /// default is <c>auto</c>.</summary>
    [Argument("set_labels")]
    public string SetLabels { get; init; } = "never";

    public void Validate(OptionProblems problems)
    {
        if (Database.Length == 0) problems.Add("db", "is empty", "specify the path of a MaxMind database");
        if (Source.Length == 0) problems.Add("source", "is empty", "specify the extracted value with the address");
        if (Kind.Length == 0 && CustomLookups.Count == 0)
        {
            problems.AddToBlock("extracts nothing",
                "set db_type to \"city\", \"asn\" or \"country\", or custom_lookups");
        }

        if (Kind is not ("" or "city" or "asn" or "country"))
            problems.Add("db_type", "must be \"city\", \"asn\" or \"country\"");
        if (SetLabels is not ("never" or "always" or "auto"))
            problems.Add("set_labels", "must be \"never\", \"always\" or \"auto\"");
        foreach (var (name, expression) in CustomLookups)
            JsonOptions.CheckExpression("custom_lookups", expression.Length == 0 ? name : expression, problems);
    }

    public Stage Compile(StageCompiler compiler)
    {
        var database = compiler.Databases.Open(Database);
        var lookups = new List<(int Slot, JmesPath Path)>();
        foreach (var (name, expression) in CustomLookups.OrderBy(pair => pair.Key, StringComparer.Ordinal))
        {
            var path = JsonOptions.CompileExpression("stage.geoip", expression.Length == 0 ? name : expression);
            if (path is not null) lookups.Add((compiler.Slots.Add(name), path));
        }

        // "auto" sets labels only for the database types that Promtail has, which excludes "country".
        var isAutomatic = SetLabels == "auto" && Kind is "city" or "asn";
        if (isAutomatic && compiler.OmitsGeoIpLabels) compiler.Notes.Add(ComponentFaults.GeoIpLabelsOff.Create());
        var setsLabels = SetLabels == "always" || (isAutomatic && !compiler.OmitsGeoIpLabels);
        return new GeoIpStage(
            compiler.Slots.Add(Source), database, [.. GeoIpField.Of(Kind, setsLabels, compiler)], [.. lookups],
            compiler.Failed("geoip", "not_an_address"));
    }
}

/// <summary>One value that <c>stage.geoip</c> reads from a database record.</summary>
/// <param name="Path">The keys of nested maps that lead to the value. An empty key selects the last element of an
/// array.</param>
/// <param name="IsPlace">Whether the value is a coordinate. Latitude and longitude are both set if either is not
/// zero.</param>
/// <param name="Label">Null if the value is only extracted.</param>
internal sealed record GeoIpField(int Slot, byte[][] Path, bool IsPlace, LabelTransitions? Label)
{
    public static IEnumerable<GeoIpField> Of(string kind, bool setsLabels, StageCompiler compiler)
    {
        (string Name, string Path)[] country =
        [
            ("country_name", "country.names.en"), ("country_code", "country.iso_code"),
            ("continent_name", "continent.names.en"), ("continent_code", "continent.code"),
        ];
        (string Name, string Path)[] fields = kind switch
        {
            "country" => country,
            "city" =>
            [
                .. country, ("city_name", "city.names.en"), ("postal_code", "postal.code"),
                ("timezone", "location.time_zone"), ("location_latitude", "location.latitude"),
                ("location_longitude", "location.longitude"), ("subdivision_name", "subdivisions..names.en"),
                ("subdivision_code", "subdivisions..iso_code"),
            ],
            "asn" =>
            [
                ("autonomous_system_number", "autonomous_system_number"),
                ("autonomous_system_organization", "autonomous_system_organization"),
            ],
            _ => [],
        };
        return fields.Select(field => new GeoIpField(
            compiler.Slots.Add("geoip_" + field.Name),
            [.. field.Path.Split('.').Select(System.Text.Encoding.UTF8.GetBytes)],
            field.Name.StartsWith("location_", StringComparison.Ordinal),
            // The country code exists only in Alloy, so it never becomes a label.
            setsLabels && field.Name != "country_code" ? compiler.Transitions("geoip_" + field.Name) : null));
    }
}

/// <summary>Looks up the address of each entry in a MaxMind database. Unknown and invalid addresses set
/// nothing.</summary>
internal sealed class GeoIpStage(
    int source, WatchedFile<MaxMindDatabase> file, GeoIpField[] fields, (int Slot, JmesPath Path)[] lookups,
    Metric failed) : Stage
{
    private const int NumberBytesMax = 20;

    public override void Apply(StageBatch batch)
    {
        Span<byte> address = stackalloc byte[IpAddressText.BytesMax];
        var database = file.Value;
        var unreadable = 0;
        foreach (var entry in batch.Live)
        {
            var value = batch.Get(entry, source);
            if (!value.HasText) continue;
            if (!IpAddressText.TryParse(batch.Text(value), address, out var length)) unreadable++;
            else if (database.TryFind(address[..length], out var record)) Extract(database.Data, batch, entry, record);
        }

        if (unreadable > 0) failed.Add(unreadable);
    }

    private void Extract(MaxMindData data, StageBatch batch, int entry, MaxMindValue record)
    {
        var hasPlace = HasPlace(data, record);
        foreach (var field in fields)
        {
            if (field.IsPlace && !hasPlace) continue;
            if (!TryFind(data, record, field.Path, out var value)) continue;
            if (!TrySet(data, batch, entry, field, value) || field.Label is null) continue;
            ref var labels = ref batch.Lines[entry].Labels;
            labels = field.Label.Apply(labels, batch.Text(batch.Get(entry, field.Slot)));
        }

        if (lookups.Length > 0) Search(data, batch, entry, record);
    }

    private bool HasPlace(MaxMindData data, MaxMindValue record)
    {
        foreach (var field in fields)
        {
            if (field.IsPlace && TryFind(data, record, field.Path, out var value)
                && data.TryReal(value, out var number) && number != 0)
            {
                return true;
            }
        }

        return false;
    }

    private static bool TryFind(MaxMindData data, MaxMindValue record, byte[][] path, out MaxMindValue value)
    {
        value = record;
        foreach (var name in path)
        {
            var found = name.Length == 0
                ? data.TryLast(value, out var member)
                : data.TryMember(value, name, out member);
            if (!found) return false;
            value = member;
        }

        return true;
    }

    private static bool TrySet(MaxMindData data, StageBatch batch, int entry, GeoIpField field, MaxMindValue value)
    {
        if (value.Kind == MaxMindKind.Text)
        {
            if (value.Size == 0) return false;
            batch.Set(entry, field.Slot, ExtractedValue.Text(
                batch.Lines.Append(data.Bytes.Slice(value.Start, value.Size)), value.Size));
        }
        else if (data.TryWhole(value, out var whole))
        {
            if (whole == 0) return false;
            Utf8Formatter.TryFormat(whole, batch.Lines.Reserve(NumberBytesMax).Span, out var length);
            batch.Set(entry, field.Slot,
                new ExtractedValue(ExtractedKind.Number, batch.Lines.Advance(length), length));
        }
        else if (data.TryReal(value, out var real))
        {
            var length = JsonLiteral.FormatNumber(real, batch.Lines.Reserve(JsonLiteral.NumberBytesMax).Span);
            batch.Set(entry, field.Slot,
                new ExtractedValue(ExtractedKind.Number, batch.Lines.Advance(length), length));
        }
        else return false;

        return true;
    }

    /// <summary>Evaluates the custom lookups on the record as JSON. An expression that fails or finds nothing sets no
    /// value.</summary>
    private void Search(MaxMindData data, StageBatch batch, int entry, MaxMindValue record)
    {
        var json = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(json);
        if (!MaxMindJson.TryWrite(data, record, writer)) return;
        writer.Flush();
        var result = new ArrayBufferWriter<byte>();
        foreach (var (slot, path) in lookups)
        {
            result.ResetWrittenCount();
            if (!path.TryEvaluate(json.WrittenSpan, result, out var kind, out _) || kind == JmesKind.Null) continue;
            batch.Set(entry, slot, new ExtractedValue(
                JsonStage.KindOf(kind), batch.Lines.Append(result.WrittenSpan), result.WrittenCount));
        }
    }
}
