using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>An HTTP client that is created for its first request, so that an idle tenant costs no connection pool.
/// Thread-safe.</summary>
internal sealed class LazyClient<T>(Func<T> create)
    where T : class, IDisposable
{
    private readonly Lock _gate = new();
    private T? _client;
    private int _requests;
    private bool _isRetired;

    /// <exception cref="ComponentException">A certificate cannot be read. The next request tries again.</exception>
    public async ValueTask<TAnswer> UseAsync<TAnswer>(Func<T, ValueTask<TAnswer>> request)
    {
        T client;
        lock (_gate)
        {
            client = _client ??= create();
            _requests++;
        }

        try
        {
            return await request(client);
        }
        finally
        {
            lock (_gate)
                if (--_requests == 0 && _isRetired) Close();
        }
    }

    /// <summary>Disposes the client once its requests have finished.</summary>
    public void Retire()
    {
        lock (_gate)
        {
            _isRetired = true;
            if (_requests == 0) Close();
        }
    }

    private void Close()
    {
        _client?.Dispose();
        _client = null;
    }
}
