using System.Buffers;

namespace Weir.Node.Platform.Linux;

/// <summary>Gives memory back when the start or a burst is over. A node at rest allocates nothing, so the collector
/// would never run, and the pools would keep all their buffers.</summary>
internal class MemoryRelease(TimeProvider time)
{
    /// <summary>By then sources have found what there is to read.</summary>
    private static readonly TimeSpan StartTime = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(15);

    /// <summary>The shared pool takes a buffer from its thread when two collections this far apart have seen
    /// it.</summary>
    private static readonly TimeSpan PoolAge = TimeSpan.FromSeconds(31);

    // A minute: what is scraped once a minute is steady work, and keeps its buffers.
    private const int CalmPeriods = 4;

    // Calm is less than this part of the busiest period.
    private const int BurstFactor = 4;

    private const int BufferBytesMin = 4 * 1024;
    private const int BufferBytesMax = 2 * 1024 * 1024; // larger ones are rare, and the pool lets them go in time

    /// <summary>Processor time in a period. Less work leaves too little behind to pay for a collection.</summary>
    private static readonly TimeSpan BurstMin = TimeSpan.FromMilliseconds(100);

    protected virtual TimeSpan ProcessorTime => Environment.CpuUsage.TotalTime;

    /// <param name="firstDelivery">By then, the sources, stages and lanes have run the code that only starts them.
    /// </param>
    public async Task RunAsync(Task firstDelivery, CancellationToken cancel)
    {
        ReleasePages();
        var used = ProcessorTime;
        var start = Task.Delay(StartTime, time, cancel);
        if (await Task.WhenAny(start, firstDelivery) != start) ReleasePages(); // before a backlog fills the buffers
        await start;
        Release();
        while (true)
        {
            if (await WaitForCalmAsync(used, cancel))
            {
                AgeBuffers();
                await Task.Delay(PoolAge, time, cancel);
                AgeBuffers();
                Release();
            }

            await WaitForCollectionAsync().WaitAsync(cancel);
            used = ProcessorTime;
        }
    }

    /// <summary>Each phase of the start runs other code and leaves garbage, which would add up to the peak.</summary>
    public static void EndPhase()
    {
        ProgramPages.Release();
        GC.Collect(0, GCCollectionMode.Forced, blocking: true, compacting: true);
    }

    /// <summary>Takes the buffers that no thread keeps for itself.</summary>
    public static void EmptyPool()
    {
        for (var bytes = BufferBytesMin; bytes <= BufferBytesMax; bytes *= 2)
        {
            // The pool lets go of one buffer a collection. It is empty when it makes a new one.
            var allocated = GC.GetAllocatedBytesForCurrentThread();
            while (GC.GetAllocatedBytesForCurrentThread() - allocated < bytes) _ = ArrayPool<byte>.Shared.Rent(bytes);
        }
    }

    /// <summary>Returns the memory of old objects, which ordinary collections leave alone.</summary>
    public static void CompactHeap() =>
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);

    protected virtual void AgeBuffers()
    {
        GC.Collect();
        GC.WaitForPendingFinalizers(); // the pool looks at its buffers in one
    }

    protected virtual void Release()
    {
        EmptyPool();
        CompactHeap();
        ReleasePages();
    }

    protected virtual void ReleasePages() => ProgramPages.Release();

    /// <summary>Completes when work has begun again: no timer runs until then.</summary>
    protected virtual Task WaitForCollectionAsync() => new Garbage().Collected.Task;

    /// <returns>False: there was no burst.</returns>
    private async Task<bool> WaitForCalmAsync(TimeSpan used, CancellationToken cancel)
    {
        var busiest = TimeSpan.Zero;
        for (var calm = 0; calm < CalmPeriods;)
        {
            await Task.Delay(Period, time, cancel);
            var spent = ProcessorTime - used;
            used += spent;
            if (spent > busiest) busiest = spent;
            if (busiest < BurstMin) return false;
            calm = spent * BurstFactor < busiest ? calm + 1 : 0;
        }

        return true;
    }

    private sealed class Garbage
    {
        ~Garbage() => Collected.SetResult();

        public TaskCompletionSource Collected { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
