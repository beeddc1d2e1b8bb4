using Weir.Node.Deliver.Store;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Collections;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Push;

/// <summary>The parsed content of a push.</summary>
/// <param name="BytesHeld">The memory that the batches use.</param>
/// <param name="Unwanted">The number of entries that relabeling rules dropped.</param>
internal readonly record struct PushedBatches(
    IReadOnlyList<IBatch> Batches, int Count, long BytesHeld, int Unwanted = 0, RefusedStreams? Refused = null)
{
    /// <summary>Whether a part of the push was skipped because it was not understood. The value is used only if the
    /// push has no entries, to report a sender that uses the wrong format.</summary>
    public bool HasUnknownFields { get; init; }

    /// <inheritdoc cref="ReceivedPush.HasExemplars"/>
    public bool HasExemplars { get; init; }
}

/// <summary>The request handling that all push sources share, regardless of format.</summary>
/// <remarks>Responds with 204 once the data is in the spool. If the source is overloaded or has too many tenants, it
/// responds with 503 or 429, so that the sender retries. If the first attempt is still in the pipeline, the retry waits
/// for it instead of being stored again.</remarks>
/// <param name="format">The name of the expected format, for error messages.</param>
internal abstract class PushRoutes(
    IComponentHost host, PushIntake intake, PushBudget budget, ApiMetrics metrics, PushAccess access,
    Func<IPushListenerOptions> options, string format)
{
    /// <summary>How long a request waits for its data to reach the spool. Loki's clients time out after ten seconds, so
    /// responding earlier lets them log the reason.</summary>
    private static readonly TimeSpan DurableTimeout = TimeSpan.FromSeconds(8);

    private const string RetryAfterSeconds = "1";

    private readonly UnrecognizedRequests _unrecognized = new(host, intake.Progress, format);

    public abstract void Map(IEndpointRouteBuilder routes);

    /// <summary>Parses a request body into batches. A malformed body is rejected as a whole.</summary>
    /// <param name="form">The route's format, plus any request data outside the body that affects the lines.</param>
    /// <param name="share">The request's share of the memory budget. Memory is reserved in it before it is
    /// allocated.</param>
    /// <exception cref="PushException">The body is malformed.</exception>
    /// <exception cref="PushesBusyException">Other pushes hold too much memory.</exception>
    protected abstract PushedBatches Read(
        HttpRequest request, string tenant, string form, ReadOnlySpan<byte> body, PushShare share);

    /// <summary>Whether a tenant may push. The tenant is "" if the request has none.</summary>
    /// <param name="refusal">The reason, if the tenant is rejected.</param>
    protected virtual bool Admits(string tenant, out string refusal)
    {
        refusal = "";
        return true;
    }

    /// <summary>Describes the required credentials, for the response to an unauthorized sender.</summary>
    protected virtual string Credentials => "the credentials set in its http.auth block";

    /// <summary>Whether this sender may push.</summary>
    protected virtual bool Lets(HttpRequest request) => access.Lets(request);

    /// <param name="status">The HTTP status, which is 204 if the push was accepted.</param>
    /// <param name="text">The error message, or "" on success.</param>
    protected virtual Task ReplyAsync(HttpContext context, int status, string text)
    {
        if (text.Length > 0) return AdminServer.TextAsync(context, status, text);
        context.Response.StatusCode = status;
        return Task.CompletedTask;
    }

    protected async Task AnswerAsync(HttpContext context, string route, string form)
    {
        var began = host.Time.GetTimestamp();
        metrics.Requests.Add(1L);
        try
        {
            await TakeAsync(context, form);
        }
        catch (PushException refused)
        {
            await ReplyAsync(context, StatusCodes.Status400BadRequest, refused.Message);
        }
        catch (PushTooLargeException refused)
        {
            metrics.Refused("memory");
            await ReplyAsync(context, StatusCodes.Status413PayloadTooLarge, refused.Message);
        }
        catch (PushesBusyException busy)
        {
            await PutOffAsync(context, StatusCodes.Status503ServiceUnavailable, "bytes", busy.Message);
        }
        catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
        {
            await PutOffAsync(context, StatusCodes.Status408RequestTimeout, "slow",
                "the push took longer than server_read_timeout");
        }
        finally
        {
            metrics.Requests.Add(-1L);
            metrics.Observe(route, context.Response.StatusCode, host.Time.GetElapsedTime(began));
        }
    }

    /// <exception cref="PushException">The request is malformed.</exception>
    /// <exception cref="PushesBusyException">Other pushes hold too much memory.</exception>
    private async Task TakeAsync(HttpContext context, string form)
    {
        if (!Lets(context.Request))
        {
            metrics.Refused("credentials");
            context.Response.Headers.WWWAuthenticate = access.Challenge;
            await ReplyAsync(context, StatusCodes.Status401Unauthorized,
                $"unauthorized: this listener requires {Credentials}");
            return;
        }

        var tenant = context.Request.Headers["X-Scope-OrgID"].ToString();
        if (!StoreRoutes.IsTenant(tenant)) throw new PushException("X-Scope-OrgID is not a valid tenant ID");
        if (!Admits(tenant, out var refusal))
        {
            await PutOffAsync(context, StatusCodes.Status429TooManyRequests, "tenants", refusal);
            return;
        }

        var share = budget.Open(options().MessageSizeMax.Bytes);
        var (push, isPosted) = (default(ReceivedPush), false);
        try
        {
            push = await ReadAsync(context, tenant, form, share);
            isPosted = push.Share == share && !push.IsEmpty && intake.TryPost(push);
        }
        catch (OutOfMemoryException)
        {
            throw share.ExplainFailedAllocation();
        }
        finally
        {
            if (!isPosted) share.Dispose();
        }

        if (isPosted || push.Share != share || push.IsEmpty)
        {
            await AnswerAsync(context, push);
            return;
        }

        foreach (var batch in push.Batches) batch.Dispose();
        await PutOffAsync(context, StatusCodes.Status503ServiceUnavailable, "count",
            "too many pushes are waiting for the pipeline");
    }

    /// <summary>Reads and parses a push. For a retry, returns the earlier attempt instead.</summary>
    private async Task<ReceivedPush> ReadAsync(HttpContext context, string tenant, string form, PushShare share)
    {
        var current = options();
        using var late = new CancellationTokenSource(current.Http.ReadTimeout, host.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, late.Token);
        var body = await PushReader.ReadAsync(context, current.MessageSizeMax.Bytes, share, either.Token);
        metrics.MessageBytes.Observe(body.Length);
        var digest = intake.DigestOf(tenant, form, context.Request.ContentType ?? "", body.Span);
        if (intake.Join(digest) is { } repeated) return repeated;
        var pushed = Read(context.Request, tenant, form, body.Span, share);
        _unrecognized.Observe(pushed.Count + pushed.Unwanted + (pushed.Refused?.Lines ?? 0), pushed.HasUnknownFields);
        try
        {
            share.Hold(pushed.BytesHeld);
        }
        catch (Exception refused) when (refused is PushesBusyException or PushTooLargeException)
        {
            foreach (var batch in pushed.Batches) batch.Dispose();
            throw;
        }

        return new ReceivedPush(digest, pushed.Batches, share, pushed.Count, pushed.Unwanted)
        {
            Refused = pushed.Refused,
            HasExemplars = pushed.HasExemplars,
        };
    }

    private async Task AnswerAsync(HttpContext context, ReceivedPush push)
    {
        if (push.IsEmpty || await IsDurableAsync(push, context.RequestAborted))
        {
            metrics.Entries.Add(push.Lines);
            metrics.Unwanted.Add(push.Unwanted);
            host.Events.Ledger.DroppedBySource(host.Id, "relabel", push.Unwanted);
            context.Response.Headers[PushAnswer.AllStreamsHeader] = "1";
            if (push.Refused is { } refused)
            {
                metrics.DropForLabels(refused.Lines);
                await ReplyAsync(context, StatusCodes.Status400BadRequest, refused.Reason);
            }
            else await ReplyAsync(context, StatusCodes.Status204NoContent, "");
        }
        else await PutOffAsync(context, StatusCodes.Status503ServiceUnavailable, "time",
            "the pipeline cannot keep up: the lines are not durable yet");
    }

    private async ValueTask<bool> IsDurableAsync(ReceivedPush push, CancellationToken gone)
    {
        try
        {
            var wanted = options().Http.WriteTimeout;
            return await push.Outcome.WaitAsync(wanted < DurableTimeout ? wanted : DurableTimeout, host.Time, gone);
        }
        catch (Exception over) when (over is TimeoutException or OperationCanceledException)
        {
            return intake.Leave(push, gone.IsCancellationRequested);
        }
    }

    private Task PutOffAsync(HttpContext context, int status, string reason, string text)
    {
        metrics.Refused(reason);
        context.Response.Headers.RetryAfter = RetryAfterSeconds;
        return ReplyAsync(context, status, text);
    }

    /// <summary>Decompresses a Snappy block into a pooled buffer, which is valid only during
    /// <paramref name="read"/>.</summary>
    protected void Unpack(ReadOnlySpan<byte> body, PushShare share, Action<ReadOnlySpan<byte>> read)
    {
        var bytesMax = options().MessageSizeMax.Bytes;
        var length = PushDecoder.UnpackedLength(body);
        if (length > bytesMax) throw new PushException($"the push is larger than {bytesMax} bytes");
        share.Add(length);
        var request = BufferPool.Rent(length);
        try
        {
            read(PushDecoder.Unpack(body, request));
        }
        finally
        {
            BufferPool.Return(request);
        }
    }
}
