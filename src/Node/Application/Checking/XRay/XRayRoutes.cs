using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Weir.Node.Operate.Configuration;
using Weir.Node.Operate.Monitoring;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Evaluation;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Process;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Node.Application.Checking.XRay;

/// <param name="Timestamp">Nanoseconds since the Unix epoch, as text: JSON readers round such numbers.</param>
internal sealed record XRayEntry(
    string Line, string Timestamp, IReadOnlyDictionary<string, string> Labels,
    IReadOnlyDictionary<string, string>? Metadata = null, IReadOnlyDictionary<string, string>? Extracted = null)
{
    public static XRayEntry Of(TracedEntry entry) => new(
        entry.Line, entry.Timestamp.ToString(CultureInfo.InvariantCulture), Map(entry.Labels), Map(entry.Metadata),
        Map(entry.Extracted));

    public TracedEntry ToEntry() => new(
        Line, long.Parse(Timestamp, CultureInfo.InvariantCulture), List(Labels), List(Metadata), []);

    // A name can occur twice in metadata. The last value wins, as in Loki.
    private static Dictionary<string, string> Map(IReadOnlyList<Label> labels)
    {
        var map = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in labels) map[name] = value;
        return map;
    }

    private static List<Label> List(IReadOnlyDictionary<string, string>? map) =>
        [.. (map ?? new Dictionary<string, string>()).Select(pair => new Label(pair.Key, pair.Value))];
}

/// <param name="Component">Id of a <c>loki.process</c>.</param>
/// <param name="Entry">The entry to trace. If null, the next line that reaches the component is used.</param>
/// <param name="Selector">A filter that selects the line to wait for. It sees the labels from before the first
/// stage.</param>
/// <param name="Stages">Stage blocks to try instead of the component's own. Null uses its own stages.</param>
/// <param name="OnDisk">Whether to try the stages in the file on disk, which may differ from the running ones.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record XRayRequest(
    string Component, XRayEntry? Entry = null, string Selector = "{}", string? Stages = null, bool OnDisk = false);

internal sealed record XRayStep(string Stage, double Nanoseconds, string Reason, IReadOnlyList<XRayEntry> Entries)
{
    public static XRayStep Of(StageStep step) =>
        new(step.Stage, step.Nanoseconds, step.Reason, [.. step.Entries.Select(XRayEntry.Of)]);
}

/// <param name="Entry">The entry before the first stage.</param>
/// <param name="Stages">The text of the stage blocks in the configuration. Null if they come from a module.</param>
internal sealed record XRayAnswer(XRayEntry Entry, string? Stages, IReadOnlyList<XRayStep> Steps)
{
    /// <summary>The destinations with routes that the pipeline forwards the line to directly.</summary>
    public IReadOnlyList<XRayDestination> Routes { get; init; } = [];

    /// <summary>Whether the resulting line is part of a stack trace although no stage joins lines.</summary>
    public bool IsUnjoinedTrace
    {
        get
        {
            var joins = Steps.Any(step => step.Stage is "stage.detect" or "stage.multiline")
                || Stages?.Contains("stage.multiline", StringComparison.Ordinal) == true
                || Stages?.Contains("stage.detect", StringComparison.Ordinal) == true;
            var sent = Steps.Count == 0 ? [Entry] : Steps[^1].Entries;
            return !joins && sent.Any(entry => StackTraces.IsInside(Encoding.UTF8.GetBytes(entry.Line)));
        }
    }
}

/// <summary><c>POST /api/v1/xray</c>: shows a line after each stage of a <c>loki.process</c> on this node. The traced
/// line is not delivered.</summary>
/// <param name="onDisk">Reads the configuration's files.</param>
internal sealed class XRayRoutes(
    Func<IReadOnlyList<ComponentState>> components, ConfigurationState configuration, ConfigurationReader reader,
    Func<ReadConfiguration> onDisk) : IAdminRoutes
{
    /// <summary>How long a request waits for a line. It is shorter than the timeouts of browsers and proxies.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(10);

    /// <summary>Returns the writers' endpoints for a destination. The list is empty outside a fleet.</summary>
    public Func<string, IReadOnlyList<EndpointRoute>> FindRoutes { get; init; } = _ => [];

    public void Map(IEndpointRouteBuilder routes) => routes.MapPost("/api/v1/xray", ReadAndAnswerAsync)
        .Describe(static () => new(
            "traceLine", "Show a line after each stage of a pipeline", typeof(XRayAnswer))
        {
            Body = typeof(XRayRequest),
        });

    private async Task ReadAndAnswerAsync(HttpContext context)
    {
        try
        {
            var request = await JsonText.ReadAsync<XRayRequest>(context.Request) ?? throw new JsonException();
            await AnswerAsync(context, request);
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException or FormatException)
        {
            await AdminServer.TextAsync(context, StatusCodes.Status400BadRequest,
                "the body must be JSON, {\"component\": \"loki.process.NAME\"}; entry, selector, stages and "
                + "on_disk are optional");
        }
    }

    private async Task AnswerAsync(HttpContext context, XRayRequest request)
    {
        if (components().FirstOrDefault(one => one.Id == request.Component)?.Exports
            is not ProcessExports { Receiver: ProcessComponent process })
        {
            await AdminServer.TextAsync(context, StatusCodes.Status404NotFound,
                $"no loki.process {request.Component} runs on this node: /api/v1/components lists the components");
            return;
        }

        try
        {
            var text = request.Stages ?? TextOf(request.Component, request.OnDisk ? onDisk() : configuration.InForce);
            var tried = request.OnDisk ? text ?? throw new ComponentException(
                $"the file on disk has no {request.Component}") : request.Stages;
            var isTrusted = request.Stages is null; // only stages from the node's own files may read its environment
            var stages = tried is null ? null : ReadStages(tried, isTrusted);
            var entry = request.Entry?.ToEntry() ?? await NextAsync(process, request.Selector, context.RequestAborted);
            var steps = process.Trace(entry, stages, isTrusted);
            var answer = new XRayAnswer(XRayEntry.Of(entry), text, [.. steps.Select(XRayStep.Of)]);
            await AdminServer.JsonAsync(context, answer with { Routes = ListRoutes(request.Component, answer) });
        }
        catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
        {
            await AdminServer.TextAsync(context, StatusCodes.Status404NotFound,
                $"no such line reached {request.Component} within {WaitMax.TotalSeconds:0} s: retry, or supply a line");
        }
        catch (LogQlException malformed)
        {
            await AdminServer.TextAsync(
                context, StatusCodes.Status400BadRequest, $"selector: {malformed.Message}");
        }
        catch (ComponentException refused)
        {
            await AdminServer.TextAsync(context, StatusCodes.Status400BadRequest, refused.Message);
        }
    }

    private List<XRayDestination> ListRoutes(string pipeline, XRayAnswer answer)
    {
        var running = components();
        var entries = answer.Steps.Count == 0 ? [answer.Entry] : answer.Steps[^1].Entries;
        var receivers = ComponentEdges.List(running).Where(edge => edge.From == pipeline).Select(edge => edge.To);
        return
        [
            .. running.IntersectBy(receivers, component => component.Id)
                .Select(component => XRayDestination.Find(component, entries, FindRoutes(component.Id)))
                .OfType<XRayDestination>(),
        ];
    }

    private static async Task<TracedEntry> NextAsync(
        ProcessComponent process, string? selector, CancellationToken cancel)
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        late.CancelAfter(WaitMax);
        return await process.Incoming.NextAsync(LogFilter.ParseTail(selector ?? ""), late.Token);
    }

    /// <exception cref="ComponentException">The stages are invalid.</exception>
    private IReadOnlyList<IStageOptions> ReadStages(string text, bool isTrusted)
    {
        var source = new SourceFile("stages", $"loki.process \"tried\" {{\n{text}\nforward_to = []\n}}");
        var names = References.In(Parser.Parse(source).Body).Select(reference => reference.Path[0]);
        if (!isTrusted && names.Any(StandardLibrary.TellsSecrets))
        {
            throw new ComponentException("stages in a request cannot use sys.env or convert.nonsensitive, which could "
                + "reveal this host's credentials: use a literal value, or test the file on disk (on_disk)");
        }

        var read = reader.Read([source]);
        var errors = read.Findings.Where(finding => finding.Severity == DiagnosticSeverity.Error)
            .Select(finding => $"line {finding.Place.Line - 1}: {finding.Message}"
                + (finding.Hint is null ? "" : $"\n{finding.Hint}")).ToList();
        if (read.Plans is not [var plan]) throw new ComponentException(string.Join("\n\n", errors));
        var result = plan.Evaluate(id => components().FirstOrDefault(component => component.Id == id)?.Exports);
        return result.Options is ProcessOptions options
            ? options.Stages : throw new ComponentException(string.Join("\n\n", result.Errors));
    }

    /// <summary>Returns the text of a component's stages without comments. No stage has a credential argument, but a
    /// comment may contain one.</summary>
    private static string? TextOf(string component, ReadConfiguration? read)
    {
        var block = read?.Sources
            .SelectMany(source => Parser.Parse(WithoutComments(source)).Body.Blocks)
            .FirstOrDefault(one => $"{one.Name}.{one.Label?.Text}" == component);
        return block is null ? null : string.Join("\n\n", block.Body.Blocks.Select(TextOf));
    }

    private static SourceFile WithoutComments(SourceFile source)
    {
        var text = source.Text.ToCharArray();
        foreach (var comment in Parser.Parse(source).Tokens.Where(token => token.Kind == TokenKind.Comment))
            text.AsSpan(comment.Offset, comment.Length).Fill(' ');
        return new SourceFile(source.Name, new string(text));
    }

    /// <summary>Returns a stage's text with its indentation removed.</summary>
    private static string TextOf(BlockSyntax stage)
    {
        var source = stage.Place.Source;
        var indent = stage.Place.Offset - source.LineStart(stage.Place.Line);
        return string.Join('\n', stage.Place.Text.ToString().Split('\n').Select((line, index) =>
            index > 0 && line.Length >= indent && string.IsNullOrWhiteSpace(line[..indent]) ? line[indent..] : line)
            .Select(line => line.TrimEnd()));
    }
}
