using Weir.Node.Alerting.Rules;
using Weir.Node.Platform.Http.Clients;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Alerting.Notifying;

/// <param name="Failure">Null if the receiver has accepted the message.</param>
internal readonly record struct SendOutcome(Fault? Failure, TimeSpan RetryAfter = default);

/// <summary>Posts messages to a receiver. A failure contains neither its URL nor its response, which may echo it.
/// </summary>
internal sealed class ReceiverClient(TimeProvider time) : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly KeptHttpClient _http = new(time);

    public async Task<SendOutcome> SendAsync(AlertReceiver receiver, Notification message, CancellationToken cancel)
    {
        var fault = AlertFaults.ReceiverFailing.Create(receiver.Name);
        using var late = new CancellationTokenSource(Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, late.Token);
        try
        {
            var http = _http.Of(UserInfo.Into(receiver.Options.Http, receiver.Url));
            var (url, content) = ReceiverRequests.Create(receiver, message);
            using var request = new HttpRequestMessage(HttpMethod.Post, url);
            (request.Content, request.Version) = (content, http.DefaultRequestVersion);
            using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, either.Token);
            return response.IsSuccessStatusCode ? default
                : new(fault.With("status", (int)response.StatusCode), response.Headers.RetryAfter?.Delta ?? default);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return new(fault.With("timeout", Timeout));
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or ComponentException)
        {
            var text = FailureText.Of(failure)
                .Replace(receiver.Url.IdnHost, "HOST", StringComparison.OrdinalIgnoreCase);
            if (receiver.Url.AbsolutePath is { Length: > 1 } path)
                text = text.Replace(path, "/PATH", StringComparison.Ordinal);
            return new(fault.With("error", text));
        }
    }

    public void Dispose() => _http.Dispose();
}
