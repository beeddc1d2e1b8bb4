using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Collect.Sources.FileLog.Operators;

/// <summary>An operator's <c>on_error</c> setting: how to handle a record on which the operator fails.</summary>
/// <param name="Operator">The operator's <c>id</c>, or its type if it has no id.</param>
/// <param name="IsQuiet">Whether failures are only counted, and not logged.</param>
internal sealed record ErrorRule(string Operator, bool Drops, bool IsQuiet);

/// <summary>The operator <c>container</c>. It works on lines, before there are records.</summary>
/// <param name="BytesMax">Partial lines are joined until the record reaches this size.</param>
internal sealed record ContainerOperator(
    bool ReadsCri, bool ReadsDocker, bool ReadsPath, long BytesMax, ErrorRule OnError);

/// <summary>An operator that works on records. It either changes each record, or joins several.</summary>
internal sealed record RecordOperator(RecordStep? Step, RecombineOperator? Recombine, ErrorRule OnError);

/// <summary>The argument <c>operators</c>, compiled.</summary>
internal sealed class OperatorList
{
    private const string ContainerType = "container";

    private const string Types = "container, regex_parser, json_parser, time_parser, severity_parser, trace_parser, "
        + "add, copy, move, remove, noop, recombine";

    private readonly List<RecordOperator> _steps = [];

    /// <param name="time">Provides the local time zone, and the year for timestamps that have none.</param>
    /// <exception cref="OperatorException">An operator is invalid or not supported.</exception>
    public OperatorList(IReadOnlyList<Value> operators, TimeProvider time)
    {
        var output = "";
        for (var i = 0; i < operators.Count; i++)
        {
            var place = $"operator {i + 1}";
            var fields = operators[i] as ObjectValue
                ?? throw new OperatorException($"{place} must be an object", "write { type = \"…\" }");
            var type = new OperatorSettings(place, fields).GetText("type");
            var settings = new OperatorSettings($"{place} ({type})", fields);
            var onError = ReadErrorRule(settings);
            if (output.Length > 0 && output != onError.Operator) break;
            if (type == "recombine") _steps.Add(new(Step: null, new RecombineOperator(settings), onError));
            else if (type != ContainerType) _steps.Add(new(CreateStep(type, settings, time), Recombine: null, onError));
            else if (i == 0) Container = ReadContainer(settings, onError);
            else throw settings.Refuse("it must be the first operator", "move it to the front");
            if (settings.Find("if") is not null)
                throw settings.Refuse("\"if\" expressions are not supported", OperatorSettings.UseOttl);
            output = settings.Find("output") is ArrayValue { Elements: [StringValue only] }
                ? only.Text : settings.GetText("output", "");
            settings.RefuseUnknown();
        }

        if (output.Length > 0)
            throw new OperatorException($"output \"{output}\" is not the id of the next operator",
                "Weir runs operators in the order listed: reorder them and remove output");
    }

    /// <summary>The <c>container</c> operator, or null if there is none.</summary>
    public ContainerOperator? Container { get; }

    /// <summary>All operators except <c>container</c>, in order.</summary>
    public IReadOnlyList<RecordOperator> Steps => _steps;

    public bool Recombines => _steps.Exists(step => step.Recombine is not null);

    private static ErrorRule ReadErrorRule(OperatorSettings settings)
    {
        var word = settings.GetWord("on_error", "send", "send_quiet", "drop", "drop_quiet");
        return new ErrorRule(settings.GetText("id", settings.GetText("type")),
            word is "drop" or "drop_quiet", word is "send_quiet" or "drop_quiet");
    }

    private static ContainerOperator ReadContainer(OperatorSettings settings, ErrorRule onError)
    {
        var format = settings.GetWord("format", "auto", "docker", "crio", "containerd");
        settings.GetWord("parse_from", "body");
        return new ContainerOperator(format != "docker", format is "auto" or "docker",
            settings.GetSwitch("add_metadata_from_filepath", unsaid: true),
            settings.GetSizeLimit("max_log_size"), onError);
    }

    private static RecordStep CreateStep(string type, OperatorSettings settings, TimeProvider time) => type switch
    {
        "regex_parser" => TextParsers.CreateRegex(settings, time),
        "json_parser" => TextParsers.CreateJson(settings, time),
        "time_parser" => TimeParser.Create(settings, time),
        "severity_parser" => SeverityParser.Create(settings),
        "trace_parser" => TraceParser.Create(settings),
        "add" => FieldOperators.CreateAdd(settings),
        "copy" => FieldOperators.CreateCopy(settings),
        "move" => FieldOperators.CreateMove(settings),
        "remove" => FieldOperators.CreateRemove(settings),
        "noop" => static _ => null,
        _ => throw settings.Refuse("this operator is not supported", RemedyOf(type)),
    };

    private static string RemedyOf(string type) => type switch
    {
        "filter" or "router" => OperatorSettings.UseOttl,
        "csv_parser" => "use ParseCSV in otelcol.processor.transform",
        "key_value_parser" => "use ParseKeyValue in otelcol.processor.transform",
        "flatten" => "use flatten in otelcol.processor.transform",
        "retain" => "use keep_keys in otelcol.processor.transform",
        "regex_replace" => "use replace_pattern in otelcol.processor.transform",
        _ => Suggestion.DidYouMean(type, Types.Split(", "))
            ?? $"supported operators: {Types}; for anything else, use otelcol.processor.transform",
    };
}
