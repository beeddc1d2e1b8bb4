using System.Buffers.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http.Features;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Collectors;
using Weir.Routing.Foundation.Compatibility;

namespace Weir.Node.Fleet.RemoteConfig.Server;

/// <summary>Serves the <c>remotecfg</c> requests of Weir and Alloy over the Connect protocol.</summary>
internal sealed class CollectorRoutes(FleetService fleet) : IAdminRoutes
{
    private const string MediaType = "application/proto";

    // The limit is large because Alloy includes its whole configuration in a request.
    private const long MessageMax = 4 << 20;

    public void Map(IEndpointRouteBuilder routes)
    {
        const string getConfig = CollectorMessages.Service + "GetConfig";
        routes.MapPost(getConfig, context => AnswerAsync(context, Configure));
        routes.MapGet(getConfig, context => AnswerAsync(context, Configure)); // Alloy uses GET
        routes.MapPost(CollectorMessages.Service + "RegisterCollector", context => AnswerAsync(context, Register));
        routes.MapPost(CollectorMessages.Service + "UnregisterCollector", context => AnswerAsync(context, Leave));
    }

    private static async Task AnswerAsync(HttpContext context, Func<byte[], byte[]?> answer)
    {
        context.Response.Headers[PreviousRelease.HostNamesHeader.Key] = PreviousRelease.HostNamesHeader.Value;
        var message = await ReadAsync(context);
        if (message is null)
        {
            await RefuseAsync(context, StatusCodes.Status415UnsupportedMediaType, "unimplemented",
                $"expected an uncompressed {MediaType} body");
            return;
        }

        try
        {
            if (answer(message) is { } bytes)
            {
                context.Response.ContentType = MediaType;
                await context.Response.Body.WriteAsync(bytes, context.RequestAborted);
                return;
            }

            await RefuseAsync(context, StatusCodes.Status400BadRequest, "invalid_argument",
                "expected a collector.v1 message with an id");
        }
        catch (NoConfigurationException none)
        {
            await RefuseAsync(context, StatusCodes.Status404NotFound, "not_found", none.Message);
        }
        catch (IOException full)
        {
            await RefuseAsync(context, StatusCodes.Status503ServiceUnavailable, "unavailable",
                $"the server cannot store the rollout state: {full.Message}");
        }
    }

    private byte[]? Configure(byte[] message) =>
        CollectorMessages.TryRead(message, out CollectorRequest? request) && request.Id.Length > 0
            ? CollectorMessages.Write(fleet.Answer(request)) : null;

    private byte[]? Register(byte[] message)
    {
        if (!CollectorMessages.TryRead(message, out CollectorRegistration? registration) || registration.Id.Length == 0)
            return null;
        fleet.Register(registration);
        return [];
    }

    private byte[]? Leave(byte[] message)
    {
        if (!CollectorMessages.TryRead(message, out CollectorRegistration? registration)) return null;
        fleet.Forget(registration.Id);
        return [];
    }

    /// <returns>The request message, or null if its encoding is not supported.</returns>
    private static async Task<byte[]?> ReadAsync(HttpContext context)
    {
        var request = context.Request;
        if (HttpMethods.IsGet(request.Method))
        {
            var (query, text) = (request.Query, request.Query["message"].ToString());
            if (query["encoding"] != "proto" || query.ContainsKey("compression") || query["base64"] != "1"
                || !Base64Url.IsValid(text)) return null;
            return Base64Url.DecodeFromChars(text);
        }

        if (request.ContentType != MediaType || request.Headers.ContentEncoding.Count > 0) return null;
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } body)
            body.MaxRequestBodySize = MessageMax;
        using var content = new MemoryStream();
        await request.Body.CopyToAsync(content, context.RequestAborted);
        return content.ToArray();
    }

    private static Task RefuseAsync(HttpContext context, int status, string code, string message)
    {
        context.Response.StatusCode = status;
        return AdminServer.JsonAsync(context, new JsonObject { ["code"] = code, ["message"] = message });
    }
}
