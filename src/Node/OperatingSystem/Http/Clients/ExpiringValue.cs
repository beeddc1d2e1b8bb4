namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>A fetched value, and how long it may be used.</summary>
internal sealed record Expiring<T>(T Value, TimeSpan Lasts);

/// <summary>Fetches a token or a key on demand, caches it until it expires, and then fetches it again.</summary>
/// <remarks>Thread-safe. Only one fetch runs at a time.</remarks>
internal sealed class ExpiringValue<T>(Func<CancellationToken, Task<Expiring<T>>> fetch, TimeProvider time)
    : IDisposable
{
    private readonly SemaphoreSlim _gate = new(1);
    private volatile Kept? _kept;

    public async ValueTask<T> GetAsync(CancellationToken cancel)
    {
        if (_kept is { } kept && IsFresh(kept)) return kept.Fetched.Value;
        await _gate.WaitAsync(cancel);
        try
        {
            if (_kept is { } other && IsFresh(other)) return other.Fetched.Value;
            var fetched = await fetch(cancel);
            _kept = new Kept(fetched, time.GetTimestamp());
            return fetched.Value;
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Discards the cached value before it expires, as after the server has rejected it.</summary>
    public void Forget() => _kept = null;

    public void Dispose() => _gate.Dispose();

    private bool IsFresh(Kept kept) => time.GetElapsedTime(kept.Since) < kept.Fetched.Lasts;

    /// <param name="Since">When the value was fetched, from <see cref="TimeProvider.GetTimestamp"/>, because the wall
    /// clock can be changed.</param>
    private sealed record Kept(Expiring<T> Fetched, long Since);
}
