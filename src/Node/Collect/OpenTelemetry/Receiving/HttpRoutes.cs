using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Connections.Features;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Protocol.Otlp;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Collect.OpenTelemetry.Receiving;

/// <summary>The request handlers of the OTLP HTTP listener.</summary>
internal sealed class HttpRoutes(
    ExportIntake intake, PushBudget budget, ListenerAccess access, HttpListenerOptions options, TimeProvider time)
{
    private const string Protobuf = "application/x-protobuf";
    private const string Json = "application/json";

    /// <summary>The converter has the request in a buffer for each of three levels of messages.</summary>
    private const int ConversionCopies = 3;

    private static readonly RpcStatus Misdirected = new(RpcCode.Unimplemented,
        "this port accepts OTLP over HTTP: gRPC uses a separate port, usually 4317");

    private static readonly TimeSpan ReadTimeoutDefault = TimeSpan.FromMinutes(1);

    private readonly CorsRules _cors = new(options.Cors);

    /// <param name="signals">The signals that have a consumer. Requests for the others get 404.</param>
    public void Map(IEndpointRouteBuilder routes, IEnumerable<OtlpSignal> signals)
    {
        foreach (var signal in signals)
        {
            var path = signal switch
            {
                OtlpSignal.Logs => options.LogsPath,
                OtlpSignal.Metrics => options.MetricsPath,
                _ => options.TracesPath,
            };
            routes.Map(path, context => AnswerAsync(context, signal));
        }

        routes.MapFallback("{*path}", context => GrpcRoutes.IsCall(context.Request)
            ? GrpcRoutes.EndAsync(context, intake, Misdirected)
            : CountAsync(context, AdminServer.TextAsync(
                context, StatusCodes.Status404NotFound, $"404 no handler for {context.Request.Path}")));
    }

    private Task AnswerAsync(HttpContext context, OtlpSignal signal)
    {
        if (!options.KeepsAlive) CloseAfter(context);
        var method = context.Request.Method;
        if (options.Cors is not null && HttpMethods.IsOptions(method)) return _cors.AnswerAsync(context);
        if (HttpMethods.IsPost(method)) return CountAsync(context, AnswerPostAsync(context, signal));
        context.Response.Headers.Allow = HttpMethods.Post;
        return CountAsync(context, AdminServer.TextAsync(
            context, StatusCodes.Status405MethodNotAllowed, "405 method not allowed, supported: [POST]"));
    }

    private static void CloseAfter(HttpContext context)
    {
        if (!HttpProtocol.IsHttp2(context.Request.Protocol)) context.Response.Headers.Connection = "close";
        else context.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
    }

    private async Task CountAsync(HttpContext context, Task answering)
    {
        await answering;
        intake.Answered("http", context.Response.StatusCode.ToString(CultureInfo.InvariantCulture));
    }

    private async Task AnswerPostAsync(HttpContext context, OtlpSignal signal)
    {
        _cors.Admit(context);
        var type = context.Request.ContentType?.Split(';')[0].Trim().ToLowerInvariant();
        if (type is not (Protobuf or Json))
        {
            await AdminServer.TextAsync(context, StatusCodes.Status415UnsupportedMediaType,
                $"415 unsupported media type, supported: [{Json}, {Protobuf}]");
            return;
        }

        if (!access.Lets(context.Request))
        {
            context.Response.Headers.WWWAuthenticate = access.Challenge;
            await RefuseAsync(context, type, new RpcStatus(RpcCode.Unauthenticated, "unauthorized"));
            return;
        }

        var status = await TakeAsync(context, signal, type == Json);
        if (status.Code != RpcCode.Ok)
        {
            await RefuseAsync(context, type, status);
            return;
        }

        context.Response.ContentType = type;
        context.Response.Headers[PushAnswer.AllStreamsHeader] = "1";
        if (type == Json) await context.Response.WriteAsync("{\"partialSuccess\":{}}", context.RequestAborted);
    }

    private async Task<RpcStatus> TakeAsync(HttpContext context, OtlpSignal signal, bool isJson)
    {
        var body = new ExportBody(budget.Open(options.BytesMax));
        var isTaken = false;
        try
        {
            using var late = new CancellationTokenSource(
                options.ReadTimeout > TimeSpan.Zero ? options.ReadTimeout : ReadTimeoutDefault, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, late.Token);
            var encoding = context.Request.Headers.ContentEncoding.ToString();
            if (!options.Takes(encoding))
            {
                return new RpcStatus(
                    RpcCode.Unimplemented, $"the encoding \"{encoding}\" is not listed in compression_algorithms");
            }

            await body.ReadAsync(
                context.Request.Body, context.Request.ContentLength, encoding, options.BytesMax,
                either.Token);
            if (isJson)
            {
                var converter = Convert(signal, body);
                body.Dispose();
                body = new ExportBody(budget.Open(options.BytesMax))
                {
                    HasUnknownFields = converter.HasUnknownFields, IsRepaired = converter.IsRepaired,
                };
                body.Append(converter.Request);
            }

            isTaken = true;
            var timeout = options.WriteTimeout > TimeSpan.Zero ? options.WriteTimeout : (TimeSpan?)null;
            var metadata = RequestHeaders.Keep(context.Request, options.IncludeMetadata, access);
            return await intake.TakeAsync(
                signal, body, timeout, context.Connection.RemoteIpAddress, metadata, context.RequestAborted);
        }
        catch (Exception refused) when (refused is PushException or BodyTooLargeException)
        {
            return new RpcStatus(RpcCode.InvalidArgument, refused.Message);
        }
        catch (PushTooLargeException refused)
        {
            return new RpcStatus(RpcCode.ResourceExhausted, refused.Message);
        }
        catch (UnknownEncodingException unknown)
        {
            return new RpcStatus(RpcCode.Unimplemented, unknown.Message);
        }
        catch (PushesBusyException busy)
        {
            return new RpcStatus(RpcCode.Unavailable, busy.Message, TimeSpan.FromSeconds(1));
        }
        catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
        {
            return new RpcStatus(RpcCode.InvalidArgument, "the request took longer than read_timeout");
        }
        finally
        {
            if (!isTaken) body.Dispose();
        }
    }

    /// <returns>The converter, which holds the request as protobuf.</returns>
    private static OtlpJson Convert(OtlpSignal signal, ExportBody json)
    {
        var converter = new OtlpJson();
        json.Share.Add((long)json.Bytes.Length * ConversionCopies);
        try
        {
            if (!converter.TryConvert(signal, json.Bytes, out var fault)) throw new PushException(fault);
        }
        catch (OutOfMemoryException)
        {
            throw json.Share.ExplainFailedAllocation();
        }

        return converter;
    }

    private async Task RefuseAsync(HttpContext context, string type, RpcStatus status)
    {
        var response = context.Response;
        response.StatusCode = status.Code switch
        {
            RpcCode.InvalidArgument => StatusCodes.Status400BadRequest,
            RpcCode.Unauthenticated => StatusCodes.Status401Unauthorized,
            RpcCode.Unimplemented => StatusCodes.Status415UnsupportedMediaType,
            RpcCode.ResourceExhausted when status.RetryAfter is null => StatusCodes.Status413PayloadTooLarge,
            _ => StatusCodes.Status503ServiceUnavailable,
        };
        if (status.Code == RpcCode.Unimplemented)
            response.Headers.AcceptEncoding =
                string.Join(", ", BodyEncoding.Supported.Split(", ").Where(options.Takes));
        if (status.RetryAfter is { } delay)
            response.Headers.RetryAfter = Math.Ceiling(delay.TotalSeconds).ToString(CultureInfo.InvariantCulture);
        response.ContentType = type;
        var body = type == Json
            ? Encoding.UTF8.GetBytes(new JsonObject { ["code"] = (int)status.Code, ["message"] = status.Message }
                .ToJsonString(JsonText.Foreign))
            : status.ToArray();
        await response.Body.WriteAsync(body, context.RequestAborted);
    }
}
