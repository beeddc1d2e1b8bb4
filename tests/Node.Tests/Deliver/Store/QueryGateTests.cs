using Microsoft.AspNetCore.Http;
using Weir.Node.Deliver.Store;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Store;

public sealed class QueryGateTests
{
    [Fact]
    public async Task Few_queries_run_too_many_are_refused_and_all_end_in_time_or_with_their_caller()
    {
        var time = new ManualTime();
        var gate = new QueryGate(time);
        using var running = new SemaphoreSlim(0);
        using var leave = new CancellationTokenSource();
        var contexts = Enumerable.Range(0, QueryGate.AdmittedMax + 1)
            .Select(i => new DefaultHttpContext { RequestAborted = i == 0 ? leave.Token : default }).ToList();

        var queries = contexts.ConvertAll(one => gate.RunAsync(one, context =>
        {
            running.Release();
            context.RequestAborted.WaitHandle.WaitOne();
            return Task.FromCanceled(context.RequestAborted);
        }));
        await queries[^1];
        for (var i = 0; i < QueryGate.RunningMax; i++) await running.WaitAsync();
        Assert.Equal(0, running.CurrentCount);
        await leave.CancelAsync();
        await queries[0];
        await running.WaitAsync();
        time.Advance(QueryGate.TimeMax);
        await Task.WhenAll(queries);

        Assert.Equal(
            [200, .. Enumerable.Repeat(504, QueryGate.AdmittedMax - 1), 429],
            contexts.Select(context => context.Response.StatusCode));
    }

    [Fact]
    public async Task A_query_that_runs_out_of_memory_is_refused()
    {
        var context = new DefaultHttpContext();

        await new QueryGate(new ManualTime()).RunAsync(context, _ => throw new InsufficientMemoryException());

        Assert.Equal(400, context.Response.StatusCode);
    }
}
