using System.Buffers;
using System.Net;
using System.Text;
using System.Text.Json;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Application.Switching.Promtail;

/// <summary>Serves Promtail's <c>/targets</c> and <c>/service-discovery</c>, as HTML for browsers and as JSON for other
/// clients, and its <c>/config</c>.</summary>
/// <param name="file">Promtail's file without secrets.</param>
internal sealed class PromtailRoutes(Func<IReadOnlyList<ComponentState>> components, Func<string> file) : IAdminRoutes
{
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapMethods(
            ProbePaths.Targets, ProbePaths.Methods, context => AnswerAsync(context, "Targets", Targets()));
        routes.MapGet("/config", context => AdminServer.TextAsync(context, StatusCodes.Status200OK, file()));
        routes.MapGet("/service-discovery", context => AnswerAsync(context, "Service discovery", Discovered()));
    }

    /// <summary>Lists each log source with the targets that it reads.</summary>
    private IEnumerable<PromtailJob> Targets() => components()
        .Where(component => component.Status is not null
            && component.Name.StartsWith("loki.source.", StringComparison.Ordinal))
        .Select(component => new PromtailJob(
            component.Id, component.Health.State == HealthState.Healthy, component.Health.Message,
            JsonSerializer.SerializeToElement(component.Status!, JsonText.TypeOf<object>())));

    /// <summary>Lists each discovery and relabel component with the targets that it exports.</summary>
    private IEnumerable<PromtailJob> Discovered() => components()
        .Where(component => component.Exports is not null
            && (component.Name == "local.file_match"
                || component.Name.StartsWith("discovery.", StringComparison.Ordinal)))
        .Select(component => new PromtailJob(
            component.Id, component.Health.State == HealthState.Healthy, component.Health.Message,
            ExportsOf(component.Exports!)));

    private static JsonElement ExportsOf(object exports)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer)) OptionJson.WriteExports(json, exports);
        return JsonElement.Parse(buffer.WrittenSpan);
    }

    private static Task AnswerAsync(HttpContext context, string title, IEnumerable<PromtailJob> jobs)
    {
        var isBrowser = context.Request.Headers.Accept.ToString().Contains("text/html", StringComparison.Ordinal);
        if (!isBrowser) return AdminServer.JsonAsync(context, jobs);
        var page = new StringBuilder($$"""
            <!doctype html><meta charset="utf-8"><title>{{title}}</title>
            <style>body { font: 14px sans-serif; margin: 2em } td { border-top: 1px solid; padding: 4px }</style>
            <h1>{{title}}</h1>
            """);
        foreach (var job in jobs)
        {
            var state = job.Ready ? "ready" : "not ready";
            page.Append($"<h2>{Escape(job.Job)}</h2><p>{state}: {Escape(job.Message)}</p><table>");
            foreach (var target in RowsOf(job.Targets)) page.Append($"<tr><td>{Escape(target)}</td></tr>");
            page.Append("</table>");
        }

        context.Response.ContentType = "text/html; charset=utf-8";
        return context.Response.WriteAsync(page.ToString(), context.RequestAborted);
    }

    /// <summary>Returns the table rows for a JSON value: one for each target in a list, and one for each other
    /// value.</summary>
    private static IEnumerable<string> RowsOf(JsonElement element) => element.ValueKind switch
    {
        JsonValueKind.Array => element.EnumerateArray().Select(TextOf),
        JsonValueKind.Object => element.EnumerateObject().SelectMany(field => RowsOf(field.Value)),
        _ => [TextOf(element)],
    };

    private static string TextOf(JsonElement element) => element.ValueKind == JsonValueKind.Object
        ? string.Join(", ", element.EnumerateObject().Select(field => $"{field.Name}: {field.Value}"))
        : element.ToString();

    private static string Escape(string text) => WebUtility.HtmlEncode(text);
}

/// <param name="Job">The component's id.</param>
internal sealed record PromtailJob(string Job, bool Ready, string Message, JsonElement Targets);
