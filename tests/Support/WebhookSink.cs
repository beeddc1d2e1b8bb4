using System.Collections.Concurrent;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;

namespace Weir.Support;

/// <summary>A request that the <see cref="WebhookSink"/> has accepted.</summary>
public sealed record WebhookCall(Uri Url, string Headers, string Body)
{
    public JsonNode Json => JsonNode.Parse(Body)!;

    public bool Has(string text) => Body.Contains(text, StringComparison.Ordinal);
}

/// <summary>Stands in for the receivers of alerts, on loopback.</summary>
public sealed class WebhookSink : IDisposable
{
    private readonly HttpListener _listener = new();
    private readonly ConcurrentQueue<WebhookCall> _calls = new();

    public WebhookSink()
    {
        _listener.Prefixes.Add($"{Url}/");
        _listener.Start();
        _ = Task.Run(ServeAsync);
    }

    public int Port { get; } = LoopbackPort.Pick();

    public string Url => $"http://127.0.0.1:{Port}";

    /// <summary>429 comes with a <c>Retry-After</c> of ten minutes.</summary>
    public int Status { get; set; } = 200;

    public IReadOnlyList<WebhookCall> Calls => [.. _calls];

    /// <summary>For Alertmanager's webhook format: the status and alert name of each call.</summary>
    public IReadOnlyList<string> Events =>
        [.. _calls.Select(call => $"{call.Json["status"]} {call.Json["commonLabels"]!["alertname"]}")];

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
                var status = context.Response.StatusCode = Status;
                if (status == 429) context.Response.AddHeader("Retry-After", "600");
                context.Response.Close();
                if (status == 200) _calls.Enqueue(call);
            }
            catch (Exception ended) when (ended is HttpListenerException or IOException or ObjectDisposedException)
            {
                // The sender was killed, or the test has ended.
            }
        }
    }
}
