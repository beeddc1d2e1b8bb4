namespace Weir.Routing.Foundation.Metrics;

/// <summary>Counts the targets of all components that await their first scrape. Any thread.</summary>
internal sealed class UnscrapedTargets
{
    private int _count;

    public bool IsEmpty => Volatile.Read(ref _count) == 0;

    /// <returns>Removes the target when it is first disposed.</returns>
    public IDisposable Add()
    {
        Interlocked.Increment(ref _count);
        return new Target(this);
    }

    private sealed class Target(UnscrapedTargets all) : IDisposable
    {
        private int _isRemoved;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _isRemoved, 1) == 0) Interlocked.Decrement(ref all._count);
        }
    }
}
