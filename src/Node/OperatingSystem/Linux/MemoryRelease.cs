using System.Buffers;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>Returns memory to the system after the start or a burst. An idle node allocates nothing, so the garbage
/// collector would never run, and the pools would keep all their buffers.</summary>
internal class MemoryRelease(TimeProvider time)
{
    /// <summary>How long the start is assumed to take. By then, the sources have found what there is to read.</summary>
    private static readonly TimeSpan StartTime = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(15);

    // The number of calm periods in a row that end a burst. They add up to a minute, so that a scrape once a minute
    // counts as steady work, and keeps its buffers.
    private const int CalmPeriods = 4;

    // The further calm periods until the release. The shared pool releases a thread's cached buffer only after two
    // collections that are more than 30 s apart.
    private const int AgingPeriods = 3;

    // A period is calm if it used less than a quarter of the CPU time of the busiest period.
    private const int BurstFactor = 4;

    private const int BufferBytesMin = 4 * 1024;
    private const int BufferBytesMax = 2 * 1024 * 1024; // larger buffers are rare, and the pool releases them by itself

    /// <summary>The CPU time in one period that counts as a burst. Less work leaves too little garbage to justify a
    /// collection.</summary>
    private static readonly TimeSpan BurstMin = TimeSpan.FromMilliseconds(100);

    protected virtual TimeSpan ProcessorTime => Environment.CpuUsage.TotalTime;

    /// <param name="firstDelivery">Completes at the first delivery. By then, the sources, stages and lanes have run
    /// their startup code.</param>
    public async Task RunAsync(Task firstDelivery, CancellationToken cancel)
    {
        ReleasePages();
        var used = ProcessorTime;
        var start = Task.Delay(StartTime, time, cancel);
        // release the startup code early, before a backlog fills the buffers
        if (await Task.WhenAny(start, firstDelivery) != start) ReleasePages();
        await start;
        Release();
        while (true)
        {
            await ReleaseAfterBurstAsync(used, cancel);
            await WaitForCollectionAsync().WaitAsync(cancel);
            used = ProcessorTime;
        }
    }

    /// <summary>Frees memory after one phase of the start. Each phase runs different code and leaves garbage, which
    /// would otherwise add up to the peak.</summary>
    public static void EndPhase()
    {
        ProgramPages.Release();
        GC.Collect(0, GCCollectionMode.Forced, blocking: true, compacting: true);
    }

    /// <summary>Drains the shared array pool, except for the buffers that threads have cached.</summary>
    public static void EmptyPool()
    {
        for (var bytes = BufferBytesMin; bytes <= BufferBytesMax; bytes *= 2)
        {
            // Rent and drop buffers until one has to be allocated, which shows that the pool is empty. By itself, the
            // pool releases only one buffer per collection.
            var allocated = GC.GetAllocatedBytesForCurrentThread();
            while (GC.GetAllocatedBytesForCurrentThread() - allocated < bytes) _ = ArrayPool<byte>.Shared.Rent(bytes);
        }
    }

    /// <summary>Compacts the whole heap, which returns the memory of old objects that ordinary collections
    /// keep.</summary>
    public static void CompactHeap() =>
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);

    protected virtual void AgeBuffers()
    {
        GC.Collect();
        GC.WaitForPendingFinalizers(); // the pool trims its buffers in a finalizer
    }

    protected virtual void Release()
    {
        EmptyPool();
        CompactHeap();
        ReleasePages();
    }

    protected virtual void ReleasePages() => ProgramPages.ReleaseWithAssemblies();

    /// <summary>Completes at the next garbage collection, which shows that work has resumed. No timer runs until
    /// then.</summary>
    protected virtual Task WaitForCollectionAsync() => new Garbage().Collected.Task;

    /// <summary>Releases memory when a burst has ended, or returns if there is no burst. If work resumes, the wait
    /// begins again: a release pauses the node, and a writer with 10,000 hosts for more than a second.</summary>
    private async Task ReleaseAfterBurstAsync(TimeSpan used, CancellationToken cancel)
    {
        var busiest = TimeSpan.Zero;
        for (var calm = 0; calm < CalmPeriods + AgingPeriods;)
        {
            await Task.Delay(Period, time, cancel);
            var spent = ProcessorTime - used;
            used += spent;
            if (spent > busiest) busiest = spent;
            if (busiest < BurstMin) return;
            calm = spent * BurstFactor < busiest ? calm + 1 : 0;
            if (calm == CalmPeriods)
            {
                AgeBuffers();
                used = ProcessorTime; // the collection must not count as resumed work
            }
        }

        AgeBuffers();
        Release();
    }

    private sealed class Garbage
    {
        ~Garbage() => Collected.SetResult();

        public TaskCompletionSource Collected { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
