using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Caches an HTTP client, and replaces it when its options change.</summary>
internal sealed class KeptHttpClient(TimeProvider time) : IDisposable
{
    private HttpClientOptions? _options;
    private HttpClient? _client;

    /// <exception cref="ComponentException">A certificate cannot be read.</exception>
    public HttpClient Of(HttpClientOptions options)
    {
        if (_client is not null && OptionEquality.AreEqual(_options, options)) return _client;
        var client = HttpClients.Create(options, time);
        _client?.Dispose();
        (_client, _options) = (client, options);
        return client;
    }

    public void Dispose() => _client?.Dispose();
}
