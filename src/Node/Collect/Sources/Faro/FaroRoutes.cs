using System.Security.Cryptography;
using System.Text;
using Weir.Node.Collect.Sources.Push;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Faro;

/// <summary>The HTTP routes of <c>faro.receiver</c>.</summary>
/// <remarks>Responds with 202 once the data is in the spool. If the data does not get there in time, it responds with
/// 503, so that the browser retries. If the first attempt is still in the pipeline, the retry waits for its outcome
/// instead of adding the data again.</remarks>
internal sealed class FaroRoutes(
    IComponentHost host, PushIntake intake, FaroMetrics metrics, Func<FaroSettings> current)
{
    private const string Collect = "collect";
    private const string Other = "other";

    /// <summary>The estimated memory for a request body, its JSON document and its parsed fields, as a multiple of the
    /// body's size.</summary>
    private const int ParsedGrowth = 10;

    /// <summary>How long a request waits for its data to reach the spool. Together with the wait for source maps, this
    /// stays below the Faro SDK's request timeout of ten seconds.</summary>
    private static readonly TimeSpan DurableTimeout = TimeSpan.FromSeconds(6);

    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(30);

    private static readonly Answer Foreign = new(StatusCodes.Status403Forbidden,
        "origin not allowed: add it to cors_allowed_origins of faro.receiver", "origin");

    private static readonly Answer TooOften = new(StatusCodes.Status429TooManyRequests,
        "too many requests: send less often, or raise rate in rate_limiting of faro.receiver", "rate");

    private readonly PushBudget _budget = new(host);
    private readonly UnrecognizedRequests _unrecognized = new(host, intake.Progress, "a Faro JSON payload");

    public void Map(IEndpointRouteBuilder routes)
    {
        var ready = Task.FromResult(new Answer(StatusCodes.Status200OK, "ready"));
        var unknown = Task.FromResult(new Answer(StatusCodes.Status404NotFound, "not found: send to /collect"));
        routes.Map("/collect", Serve(Collect, CollectAsync));
        routes.Map("/-/ready", Serve("ready", _ => ready));
        routes.MapFallback("{*path}", Serve(Other, _ => unknown));

        RequestDelegate Serve(string route, Func<HttpContext, Task<Answer>> decide) =>
            context => ServeAsync(context, route, decide);
    }

    private static bool HasKey(HttpRequest request, FaroServerOptions server) =>
        server.ApiKey.IsEmpty || CryptographicOperations.FixedTimeEquals(
            RequestCredentials.HashOf(request.Headers["X-API-Key"].ToString()),
            RequestCredentials.HashOf(server.ApiKey.Reveal()));

    private static Answer Busy(string why) => new(StatusCodes.Status503ServiceUnavailable, why, "busy");

    private static Answer TooLarge(string why) => new(StatusCodes.Status413PayloadTooLarge,
        $"{why}: send smaller batches, or raise max_allowed_payload_size of faro.receiver", "size");

    private async Task ServeAsync(HttpContext context, string route, Func<HttpContext, Task<Answer>> decide)
    {
        var (request, response, began) = (context.Request, context.Response, host.Time.GetTimestamp());
        var method = request.Method is "GET" or "HEAD" or "POST" or "OPTIONS" ? request.Method : Other;
        metrics.Began(method, route);
        try
        {
            var answer = await decide(context);
            response.StatusCode = answer.Status;
            if (answer.Refusal is { } reason) metrics.Refused(reason);
            if (answer.Refusal is "rate" or "busy") response.Headers.RetryAfter = "1";
            if (answer.Text.Length == 0) return;
            var text = Encoding.UTF8.GetBytes(answer.Text);
            (response.ContentType, response.ContentLength) = ("text/plain; charset=utf-8", text.Length);
            await response.Body.WriteAsync(text, CancellationToken.None);
        }
        finally
        {
            metrics.Ended(method, route, context, host.Time.GetElapsedTime(began));
        }
    }

    /// <summary>Handles a request to <c>/collect</c>. Checks the API key before the rate limit, so that unauthorized
    /// senders cannot use up the limit.</summary>
    private async Task<Answer> CollectAsync(HttpContext context)
    {
        var (settings, request) = (current(), context.Request);
        var isAdmitted = PageOrigins.Admit(context, settings.Options.Server.Origins);
        if (HttpMethods.IsOptions(request.Method))
            return isAdmitted || request.Headers.Origin.Count == 0 ? new(StatusCodes.Status204NoContent, "") : Foreign;
        if (!HttpMethods.IsPost(request.Method))
        {
            context.Response.Headers.Allow = "POST, OPTIONS";
            return new Answer(StatusCodes.Status405MethodNotAllowed, "method not allowed: use POST");
        }

        if (!isAdmitted && PageOrigins.IsUnasked(request)) return Foreign;
        if (!HasKey(request, settings.Options.Server))
        {
            return new Answer(StatusCodes.Status401Unauthorized,
                "unauthorized: the X-API-Key header must match the api_key of faro.receiver", "credentials");
        }

        if (!settings.Rates.AllowsRequest()) return TooOften;
        return host.Events.SpoolTrouble is null && !host.Events.HeldSources.Backlogged.ContainsKey(host.Id)
            ? await TryTakeAsync(context, settings) : Busy("the spool is not accepting writes");
    }

    private async Task<Answer> TryTakeAsync(HttpContext context, FaroSettings settings)
    {
        try
        {
            return await TakeAsync(context, settings);
        }
        catch (PushException refused)
        {
            return refused.IsTooLarge
                ? TooLarge(refused.Message) : new(StatusCodes.Status400BadRequest, refused.Message, "malformed");
        }
        catch (PushTooLargeException large)
        {
            return new Answer(StatusCodes.Status413PayloadTooLarge, large.Message, "size");
        }
        catch (PayloadLimitException large)
        {
            return new Answer(StatusCodes.Status413PayloadTooLarge, $"{large.Message}: send smaller batches", "size");
        }
        catch (BadHttpRequestException refused)
        {
            return refused.StatusCode == StatusCodes.Status413PayloadTooLarge
                ? TooLarge($"the request is larger than {settings.Options.Server.PayloadBytesMax} bytes")
                : new(refused.StatusCode, refused.Message,
                    refused.StatusCode == StatusCodes.Status408RequestTimeout ? "slow" : "malformed");
        }
        catch (PushesBusyException busy)
        {
            return Busy(busy.Message);
        }
        catch (Exception over) when (over is OperationCanceledException or IOException)
        {
            return new Answer(StatusCodes.Status408RequestTimeout, "timed out reading the request", "slow");
        }
    }

    private async Task<Answer> TakeAsync(HttpContext context, FaroSettings settings)
    {
        var (share, isPosted) = (_budget.Open(settings.Options.Server.PayloadBytesMax), false);
        FaroPayload payload;
        ReceivedPush? push;
        try
        {
            var body = await ReadAsync(context, settings.Options.Server, share);
            share.Hold((long)body.Length * ParsedGrowth);
            payload = FaroPayload.Read(body);
            if (!settings.Rates.AllowsApp(payload.Meta.TextOf("app_name"), payload.Meta.TextOf("app_environment")))
                return TooOften;
            var headers = context.Request.Headers;
            var digest = intake.DigestOf(
                headers["X-Scope-OrgID"].ToString(), Collect, headers["Idempotency-Key"].ToString(), body.Span);
            push = intake.Join(digest);
            if (push is null)
            {
                var batches = await new FaroBatches(host, settings, share, (long)body.Length * ParsedGrowth)
                    .MakeAsync(payload, context);
                push = new ReceivedPush(digest, batches, share, batches.Sum(batch => batch.Count), unwanted: 0);
                isPosted = batches.Count > 0 && intake.TryPost(push);
                if (batches.Count > 0 && !isPosted)
                {
                    foreach (var batch in batches) batch.Dispose();
                    return NotTaken(push, "too many requests are waiting for the pipeline");
                }
            }
        }
        finally
        {
            if (!isPosted) share.Dispose();
        }

        if (push.Lines > 0 && !await IsDurableAsync(push, context.RequestAborted))
            return NotTaken(push, "the pipeline cannot keep up: the request is not durable yet");
        metrics.Took(payload);
        _unrecognized.Observe(payload.Items.Count + payload.TraceFacts.Items, payload.HasUnknownFields);
        if (push.Batches is [.., TelemetryBatch { Metadata.Refusal: { } refusal }])
        {
            // The traces were rejected. Respond with 400 and not 503, because a retry would duplicate the stored log
            // lines.
            metrics.NotHandedOver("traces");
            return new Answer(StatusCodes.Status400BadRequest, refusal);
        }

        return new Answer(StatusCodes.Status202Accepted, "ok");
    }

    private async Task<ReadOnlyMemory<byte>> ReadAsync(HttpContext context, FaroServerOptions server, PushShare share)
    {
        using var late = new CancellationTokenSource(ReadTimeout, host.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, late.Token);
        var body = await PushReader.ReadAsync(context, server.PayloadBytesMax, share, either.Token);
        metrics.Received(HttpMethods.Post, Collect, context.Request.ContentLength ?? body.Length);
        return body;
    }

    private async ValueTask<bool> IsDurableAsync(ReceivedPush push, CancellationToken gone)
    {
        try
        {
            return await push.Outcome.WaitAsync(DurableTimeout, host.Time, gone);
        }
        catch (Exception over) when (over is TimeoutException or OperationCanceledException)
        {
            return intake.Leave(push, gone.IsCancellationRequested);
        }
    }

    private Answer NotTaken(ReceivedPush push, string why)
    {
        if (push.Batches is [LogBatch, ..]) metrics.NotHandedOver("logs");
        if (push.Batches is [.., TelemetryBatch]) metrics.NotHandedOver("traces");
        return Busy(why);
    }

    /// <param name="Refusal">The <c>reason</c> label in the metric of rejected requests. Null if the request is not
    /// counted there.</param>
    private sealed record Answer(int Status, string Text, string? Refusal = null);
}
