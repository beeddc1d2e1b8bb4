using System.Globalization;
using Weir.Node.Collect.Sources.Push;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Otlp;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Collect.OpenTelemetry.Receiving;

/// <summary>The request handlers of the gRPC listener. Each call has one request and one response, with the status in
/// the trailers.</summary>
internal sealed class GrpcRoutes(
    ExportIntake intake, PushBudget budget, ListenerAccess access, GrpcListenerOptions options)
{
    private const string ContentType = "application/grpc";

    // An empty response message, which means that all records were accepted.
    private static readonly byte[] Accepted = new byte[GrpcFrame.HeaderBytes];

    /// <param name="signals">The signals that have a consumer. Calls for the others get the status
    /// Unimplemented.</param>
    public void Map(IEndpointRouteBuilder routes, IReadOnlyCollection<OtlpSignal> signals)
    {
        foreach (var (signal, path) in ((OtlpSignal, string)[])
            [(OtlpSignal.Logs, OtlpServices.Logs), (OtlpSignal.Metrics, OtlpServices.Metrics),
            (OtlpSignal.Traces, OtlpServices.Traces)])
        {
            if (signals.Contains(signal)) routes.MapPost(path, context => AnswerAsync(context, signal));
        }

        routes.MapFallback("{*path}", context => EndAsync(
            context, intake, new RpcStatus(RpcCode.Unimplemented, $"no handler for {context.Request.Path}")));
    }

    private async Task AnswerAsync(HttpContext context, OtlpSignal signal)
    {
        if (!IsCall(context.Request))
        {
            context.Response.StatusCode = StatusCodes.Status415UnsupportedMediaType;
            return;
        }

        await EndAsync(context, intake, access.Lets(context.Request)
            ? await TakeAsync(context, signal) : new RpcStatus(RpcCode.Unauthenticated, "unauthorized"));
    }

    private async Task<RpcStatus> TakeAsync(HttpContext context, OtlpSignal signal)
    {
        var body = new ExportBody(budget.Open(options.BytesMax));
        var isTaken = false;
        var timeout = TimeoutOf(context.Request.Headers["grpc-timeout"].ToString());
        using var late = new CancellationTokenSource(timeout ?? Timeout.InfiniteTimeSpan, intake.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, late.Token);
        try
        {
            await ReadAsync(context.Request, body, either.Token);
            isTaken = true;
            var metadata = RequestHeaders.Keep(context.Request, options.IncludeMetadata, access);
            return await intake.TakeAsync(
                signal, body, timeout, context.Connection.RemoteIpAddress, metadata, context.RequestAborted);
        }
        catch (PushException refused)
        {
            return new RpcStatus(RpcCode.InvalidArgument, refused.Message);
        }
        catch (Exception refused) when (refused is BodyTooLargeException or PushTooLargeException)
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
            return new RpcStatus(RpcCode.DeadlineExceeded, "the request took longer than its grpc-timeout");
        }
        finally
        {
            if (!isTaken) body.Dispose();
        }
    }

    private async Task ReadAsync(HttpRequest request, ExportBody body, CancellationToken cancel)
    {
        var header = new byte[GrpcFrame.HeaderBytes];
        if (await request.Body.ReadAtLeastAsync(header, header.Length, throwOnEndOfStream: false, cancel)
            < header.Length || !GrpcFrame.TryRead(header, out var frame))
            throw new PushException("the body is not a gRPC message");
        long bytesMax = options.BytesMax;
        if (frame.Length > bytesMax) throw new BodyTooLargeException(bytesMax);
        var encoding = frame.IsCompressed ? request.Headers["grpc-encoding"].ToString() : "";
        await body.ReadAsync(
            new LimitedStream(request.Body, frame.Length), frame.Length, encoding, bytesMax, cancel);
        if (!frame.IsCompressed && body.Bytes.Length != frame.Length)
            throw new PushException("the message is shorter than its declared length");
    }

    /// <summary>Whether the request is a gRPC call.</summary>
    public static bool IsCall(HttpRequest request) => HttpProtocol.IsHttp2(request.Protocol)
        && request.ContentType?.StartsWith(ContentType, StringComparison.OrdinalIgnoreCase) == true;

    /// <summary>Sends the response and status of a gRPC call, and counts it in the metrics.</summary>
    public static async Task EndAsync(HttpContext context, ExportIntake intake, RpcStatus status)
    {
        intake.Answered("grpc", status.Code.ToString());
        SenderObserver.Observe(context, ToHttpStatus(status), intake.Progress);
        var response = context.Response;
        response.ContentType = ContentType;
        response.Headers[PushAnswer.AllStreamsHeader] = "1";
        response.Headers["grpc-accept-encoding"] = $"identity,{BodyEncoding.Supported.Replace(" ", "")}";
        if (status.Code == RpcCode.Ok) await response.Body.WriteAsync(Accepted, context.RequestAborted);
        // An error has no body. Send the headers now, because trailers can only follow them.
        else await response.StartAsync(context.RequestAborted);
        response.AppendTrailer("grpc-status", ((int)status.Code).ToString(CultureInfo.InvariantCulture));
        if (status.Code == RpcCode.Ok) return;
        response.AppendTrailer("grpc-message", Uri.EscapeDataString(status.Message));
        if (status.RetryAfter is not null)
            response.AppendTrailer("grpc-status-details-bin", Convert.ToBase64String(status.ToArray()).TrimEnd('='));
    }

    private static int ToHttpStatus(RpcStatus status) => status.Code switch
    {
        RpcCode.Ok => StatusCodes.Status200OK,
        _ when status.RetryAfter is not null => StatusCodes.Status503ServiceUnavailable,
        RpcCode.Unauthenticated => StatusCodes.Status401Unauthorized,
        RpcCode.Unimplemented => StatusCodes.Status404NotFound,
        RpcCode.DeadlineExceeded => StatusCodes.Status408RequestTimeout,
        RpcCode.ResourceExhausted => StatusCodes.Status413PayloadTooLarge,
        _ => StatusCodes.Status400BadRequest,
    };

    /// <summary>Parses a <c>grpc-timeout</c> header: a number of at most eight digits and its unit.</summary>
    /// <returns>Null if the header is missing or invalid, or its unit is nanoseconds.</returns>
    internal static TimeSpan? TimeoutOf(string header)
    {
        if (header.Length is < 2 or > 9
            || !long.TryParse(header.AsSpan(0, header.Length - 1), NumberStyles.None, CultureInfo.InvariantCulture,
                out var number)) return null;
        var ticks = header[^1] switch
        {
            'H' => TimeSpan.TicksPerHour,
            'M' => TimeSpan.TicksPerMinute,
            'S' => TimeSpan.TicksPerSecond,
            'm' => TimeSpan.TicksPerMillisecond,
            'u' => TimeSpan.TicksPerMicrosecond,
            _ => 0,
        };
        // Capped at a day. Much longer timeouts do not fit into a timer, and are never meant seriously.
        return ticks == 0 ? null : TimeSpan.FromTicks(Math.Min(number * ticks, TimeSpan.TicksPerDay));
    }
}
