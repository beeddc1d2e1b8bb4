using System.Diagnostics.CodeAnalysis;
using Weir.Node.Platform.Http.Server;

namespace Weir.Node.Store;

/// <summary>Limits the queries of Loki's API that read lines. Each runs on a thread of its own, so the threads that
/// deliver stay free.</summary>
[SuppressMessage("Design", "CA1001", Justification = "Its semaphore has no handle")]
internal sealed class QueryGate(TimeProvider time)
{
    public const int RunningMax = 4;

    /// <summary>With those that wait. Logs Drilldown asks for a panel of each field at once.</summary>
    public const int AdmittedMax = 256;

    /// <summary>With the wait for its turn; as Loki has it.</summary>
    public static readonly TimeSpan TimeMax = TimeSpan.FromMinutes(1);

    private readonly SemaphoreSlim _turns = new(RunningMax);
    private int _admitted;

    /// <param name="answer">It ends when <see cref="HttpContext.RequestAborted"/> says so.</param>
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
        finally
        {
            context.RequestAborted = left;
            Interlocked.Decrement(ref _admitted);
        }
    }

    private async Task AnswerInTurnAsync(HttpContext context, RequestDelegate answer)
    {
        // A form is read first: behind a wait for it, the answer would go on on a shared thread.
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
            _turns.Release(); // the lines are read: a caller that is slow to take its answer holds up nobody
        }

        await writing;
    }
}
