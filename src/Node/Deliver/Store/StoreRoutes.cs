using System.Buffers;
using System.Text.Json;
using System.Text.Json.Nodes;
using Weir.Node.Deliver.Store.Parts;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Store;

/// <summary>The store's part of Loki's HTTP API: push, labels and series. Queries are
/// <see cref="QueryRoutes"/>.</summary>
internal sealed class StoreRoutes(LogStore store, LabelSets labelSets, TimeProvider time) : IAdminRoutes
{
    /// <summary>What Loki calls the tenant of a request that names none.</summary>
    public const string DefaultTenant = "fake";

    /// <summary>The size limit of a push's body.</summary>
    private const int BodyMax = 100 * 1024 * 1024;

    /// <summary>The memory limit for all concurrent pushes. A push that is the only one may exceed it.</summary>
    private const long PushesMax = 128 * 1024 * 1024;

    /// <summary>How often a push is in memory beside its body: decoded, compressed, and as a row.</summary>
    private const int DecodedCopies = 3;

    /// <summary>The length limit of a tenant's name, as in Loki.</summary>
    private const int TenantLengthMax = 150;

    private readonly TailHub _tails = new();
    private readonly PushBudget _budget = new(PushesMax);

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPost("/loki/api/v1/push", PushAsync);
        routes.MapMethods("/loki/api/v1/labels", ["GET", "POST"], context => ListAsync(context, Names));
        routes.MapMethods("/loki/api/v1/label", ["GET", "POST"], context => ListAsync(context, Names));
        routes.MapGet("/loki/api/v1/label/{name}/values", context => ListAsync(context, stream =>
            stream.Labels.TryGet((string)context.Request.RouteValues["name"]!, out var value) ? [value] : []));
        routes.MapMethods("/loki/api/v1/series", ["GET", "POST"], SeriesAsync);
        routes.MapGet("/loki/api/v1/status/buildinfo", context => AdminServer.JsonAsync(context, new JsonObject
        {
            ["version"] = NodeVersion.Text, ["revision"] = "", ["branch"] = "", ["buildDate"] = "", ["goVersion"] = "",
        }));
        // There is no ruler, but Grafana's alert list requests these routes anyway, and would otherwise show an error.
        routes.MapGet("/prometheus/api/v1/rules", context => LokiAnswer.WriteAsync(context, WriteNone("groups")));
        routes.MapGet("/prometheus/api/v1/alerts", context => LokiAnswer.WriteAsync(context, WriteNone("alerts")));
        var reader = new StoreReader(store, labelSets);
        var (queries, gate) = (routes.MapGroup(""), new QueryGate(time));
        ((IEndpointConventionBuilder)queries).Finally(endpoint =>
        {
            var answer = endpoint.RequestDelegate!;
            endpoint.RequestDelegate = context => gate.RunAsync(context, answer);
        });
        new QueryRoutes(reader, time).Map(queries);
        new StatisticsRoutes(reader, time).Map(queries);
        new VolumeRoutes(reader, time).Map(queries);
        new DetectionRoutes(store, reader, time).Map(queries);
        new LokiPatternRoutes(new StoreSearch(store, labelSets), time).Map(queries);
        new TailRoutes(_tails, reader, gate, time).Map(routes);
        routes.Map("/loki/{**rest}", context => AdminServer.TextAsync(context, StatusCodes.Status404NotFound,
            $"the embedded store does not support {context.Request.Path}: query Loki for it"));
        StoreOffRoutes.MapOtlp(routes);
    }

    private static Action<Utf8JsonWriter> WriteNone(string what) => json =>
    {
        json.WriteStartObject();
        json.WriteStartArray(what);
        json.WriteEndArray();
        json.WriteEndObject();
    };

    /// <summary>The tenant that a request names.</summary>
    public static string TenantOf(HttpContext context) =>
        context.Request.Headers["X-Scope-OrgID"].ToString() is { Length: > 0 } tenant ? tenant : DefaultTenant;

    private async Task PushAsync(HttpContext context)
    {
        try
        {
            var tenant = TenantOf(context);
            if (!IsTenant(tenant)) throw new PushException("X-Scope-OrgID is not a valid tenant");
            using var share = _budget.Open(BodyMax);
            var push = await ReadPushAsync(context, share);
            if (push.Entries > 0) _tails.Publish(tenant, store.Add(tenant, push), push);
            context.Response.Headers[PushAnswer.AllStreamsHeader] = "1";
            if (push.Refusal.Length > 0) await LokiAnswer.RefuseAsync(context, push.Refusal);
            else context.Response.StatusCode = StatusCodes.Status204NoContent;
        }
        catch (PushException refused)
        {
            await LokiAnswer.RefuseAsync(context, refused.Message);
        }
        catch (PushTooLargeException refused)
        {
            await AdminServer.TextAsync(context, StatusCodes.Status413PayloadTooLarge, refused.Message);
        }
        catch (PushesBusyException busy)
        {
            context.Response.Headers.RetryAfter = "1";
            await AdminServer.TextAsync(context, StatusCodes.Status503ServiceUnavailable, busy.Message);
        }
        catch (StoreClosedException closed)
        {
            await AdminServer.TextAsync(context, StatusCodes.Status503ServiceUnavailable, closed.Message);
        }
        catch (DatabaseException failed)
        {
            await AdminServer.TextAsync(context, StatusCodes.Status500InternalServerError, failed.Message);
        }
    }

    private async Task<DecodedPush> ReadPushAsync(HttpContext context, PushShare share)
    {
        try
        {
            var body = await PushReader.ReadAsync(context, BodyMax, share, context.RequestAborted);
            var isJson = context.Request.ContentType?.StartsWith("application/json", StringComparison.OrdinalIgnoreCase)
                ?? false;
            share.Add((long)DecodedCopies * (isJson ? body.Length : PushDecoder.UnpackedLength(body.Span)));
            var decoder = new PushDecoder(labelSets, share);
            return isJson ? decoder.DecodeJson(body.Span) : decoder.DecodeProtobuf(body);
        }
        catch (OutOfMemoryException)
        {
            throw share.ExplainFailedAllocation();
        }
    }

    /// <summary>Whether Loki would accept the name as a tenant.</summary>
    public static bool IsTenant(string name) =>
        name.Length <= TenantLengthMax && !name.AsSpan().ContainsAnyExcept(TenantCharacters);

    private async Task ListAsync(HttpContext context, Func<StreamRow, IEnumerable<string>> valuesOf)
    {
        if (await StreamSelection.ReadAsync(context, store, time, "query") is not { } streams) return;
        var values = streams.SelectMany(valuesOf).Distinct().Order(StringComparer.Ordinal);
        await LokiAnswer.WriteAsync(context, json =>
        {
            json.WriteStartArray();
            foreach (var value in values) json.WriteStringValue(value);
            json.WriteEndArray();
        });
    }

    private static IEnumerable<string> Names(StreamRow stream)
    {
        foreach (var label in stream.Labels.Labels.ToArray()) yield return label.Name;
    }

    private async Task SeriesAsync(HttpContext context)
    {
        if (await StreamSelection.ReadAsync(context, store, time, "match[]", "match") is not { } streams) return;
        await LokiAnswer.WriteAsync(context, json =>
        {
            json.WriteStartArray();
            foreach (var stream in streams) LokiAnswer.WriteLabels(json, stream.Labels);
            json.WriteEndArray();
        });
    }

    private static readonly SearchValues<char> TenantCharacters = SearchValues.Create(
        "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ!-_.*'()");
}
