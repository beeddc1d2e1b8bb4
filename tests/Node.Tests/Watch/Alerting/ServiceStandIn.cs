using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Alerting;

/// <summary>A receiver on loopback whose responses a test decides.</summary>
internal sealed class ServiceStandIn : IDisposable
{
    private readonly HttpListener _listener = new();
    private readonly ConcurrentQueue<(WebhookCall Call, int Status)> _calls = new();
    private readonly Func<WebhookCall, WebHeaderCollection, int> _answer;

    /// <param name="answer">Returns the status, and can add headers to the response.</param>
    public ServiceStandIn(Func<WebhookCall, WebHeaderCollection, int> answer)
    {
        _answer = answer;
        _listener.Prefixes.Add($"{Url}/");
        _listener.Start();
        _ = Task.Run(ServeAsync);
    }

    public string Url { get; } = $"http://127.0.0.1:{LoopbackPort.Pick()}";

    public IReadOnlyList<(WebhookCall Call, int Status)> Calls => [.. _calls];

    public void Dispose() => _listener.Close();

    private async Task ServeAsync()
    {
        while (_listener.IsListening)
        {
            try
            {
                var context = await _listener.GetContextAsync();
                using var body = new StreamReader(context.Request.InputStream, Encoding.UTF8);
                var call = new WebhookCall(
                    context.Request.Url!, $"{context.Request.Headers}", await body.ReadToEndAsync());
                context.Response.StatusCode = _answer(call, context.Response.Headers);
                _calls.Enqueue((call, context.Response.StatusCode));
                context.Response.Close();
            }
            catch (Exception ended) when (ended is HttpListenerException or IOException or ObjectDisposedException)
            {
                // The test has ended.
            }
        }
    }
}
