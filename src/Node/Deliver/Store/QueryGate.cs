using System.Diagnostics.CodeAnalysis;
using Weir.Node.OperatingSystem.Http.Server;

namespace Weir.Node.Deliver.Store;

/// <summary>Limits the concurrency of the Loki API queries that read lines. Each runs on a dedicated thread, to leave
/// the thread pool free for delivery.</summary>
[SuppressMessage("Design", "CA1001", Justification = "Its semaphore has no handle")]
internal sealed class QueryGate(TimeProvider time)
{
    public const int RunningMax = 4;

    /// <summary>The limit on running and waiting queries together. Logs Drilldown requests a panel for every field at
    /// once.</summary>
    public const int AdmittedMax = 256;

    /// <summary>The timeout of a query, including its time in the queue, as in Loki.</summary>
    public static readonly TimeSpan TimeMax = TimeSpan.FromMinutes(1);

    private readonly SemaphoreSlim _turns = new(RunningMax);
    private int _admitted;

    /// <param name="answer">The handler, which must stop when <see cref="HttpContext.RequestAborted"/> is
    /// cancelled.</param>
    public async Task RunAsync(HttpContext context, RequestDelegate answer)
    {
        var left = context.RequestAborted;
        using var late = new CancellationTokenSource(TimeMax, time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(left, late.Token);
        try
        {
            if (Interlocked.Increment(ref _admitted) > AdmittedMax)
            {
                await AdminServer.TextAsync(context, StatusCodes.Status429TooManyRequests,
                    $"the store already has {AdmittedMax} queries: retry later");
                return;
            }

            context.RequestAborted = ended.Token;
            await AnswerInTurnAsync(context, answer);
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested)
        {
            if (left.IsCancellationRequested || context.Response.HasStarted) return;
            context.RequestAborted = left;
            await AdminServer.TextAsync(context, StatusCodes.Status504GatewayTimeout,
                $"the query took more than {TimeMax.TotalSeconds:0} s: use a shorter range, or fewer streams");
        }
        catch (OutOfMemoryException) when (!context.Response.HasStarted)
        {
            // The limit on a result cannot foresee the buffers for stored lines of many MiB.
            await AdminServer.TextAsync(context, StatusCodes.Status400BadRequest,
                "the query needs more memory than the node has: select fewer lines, or raise Weir's memory limit");
        }
        finally
        {
            context.RequestAborted = left;
            Interlocked.Decrement(ref _admitted);
        }
    }

    private async Task AnswerInTurnAsync(HttpContext context, RequestDelegate answer)
    {
        // The form is read first, because after awaiting it, the handler would continue on a pool thread.
        await LokiAnswer.ParametersAsync(context, "query");
        await _turns.WaitAsync(context.RequestAborted);
        Task writing;
        try
        {
            writing = await Task.Factory.StartNew(
                () => answer(context), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
        finally
        {
            // release the slot before the response is written, so that a slow client blocks no other query
            _turns.Release();
        }

        await writing;
    }
}
