using System.Net.Http.Headers;
using System.Net.Sockets;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.Watch.Alerting.Receivers;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Routing.Expressions.Templates;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Watch.Alerting.Notifying;

/// <param name="Failure">Null if the receiver has accepted the message.</param>
internal readonly record struct SendOutcome(Fault? Failure, TimeSpan RetryAfter = default)
{
    /// <summary>Whether there was no response, or possibly only a proxy's, so that another writer may
    /// succeed.</summary>
    public bool IsUnreachable => Failure?.Kind == AlertFaults.ReceiverFailing && RetryAfter == TimeSpan.Zero
        && (Failure["status"].Length == 0 || Failure["proxied"].Length > 0);
}

/// <summary>Posts messages to a receiver. A failure contains neither the secrets of its URL nor its response, which may
/// echo them.</summary>
internal sealed class ReceiverClient(TimeProvider time) : IReceiverClient
{
    private readonly KeptHttpClient _http = new(time);

    public bool IsInContainer { get; init; } = OwnInstallation.Current.IsInContainer;

    /// <summary>Whether the receiver is reached through a proxy over plain HTTP. There is no tunnel then, so the
    /// connection ends at the proxy, whose errors look like the receiver's.</summary>
    public static bool IsProxied(AlertReceiver receiver) => receiver.Url.Scheme == Uri.UriSchemeHttp
        && ConfiguredProxy.From(receiver.Options.Http.Proxy) is { } proxy && !proxy.IsBypassed(receiver.Url)
        && proxy.GetProxy(receiver.Url)?.Scheme is "http" or "https";

    public async Task<SendOutcome> SendAsync(AlertReceiver receiver, Notification message, CancellationToken cancel)
    {
        var fault = AlertFaults.ReceiverFailing.Create(receiver.Name);
        using var late = new CancellationTokenSource(IReceiverClient.SendWithin, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, late.Token);
        try
        {
            var http = _http.Of(UserInfo.Into(receiver.Options.Http, receiver.Url));
            using var request = receiver.CreateRequest(message);
            request.Version = http.DefaultRequestVersion;
            using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, either.Token);
            if (response.IsSuccessStatusCode) return default;
            var status = (int)response.StatusCode;
            fault = fault.With("status", status).With("proxied", status is 403 or 407 or >= 500 && IsProxied(receiver));
            fault = fault.With("redirect", HideUrl(receiver, RedirectText.Of(response, showsPath: false)).Trim());
            return new(fault, ReadRetryAfter(receiver, response.Headers));
        }
        catch (TemplateException failed)
        {
            return new(NotificationFaults.BodyInvalid.Create(receiver.Name)
                .With("error", failed.Message).With("template", true));
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return new(fault.With("timeout", IReceiverClient.SendWithin));
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or ComponentException)
        {
            var socket = FailureText.Find<SocketException>(failure);
            var isRefused = socket?.SocketErrorCode == SocketError.ConnectionRefused;
            return new(fault.With("error", Describe(receiver, failure))
                .With(AlertFaults.ContainerLoopback, isRefused && IsInContainer && receiver.Url.IsLoopback));
        }
    }

    public async Task<string?> ConnectAsync(AlertReceiver receiver, TimeSpan within, CancellationToken cancel)
    {
        using var late = new CancellationTokenSource(within, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, late.Token);
        try
        {
            await ConnectionTest.RunAsync(UserInfo.Without(receiver.Url), receiver.Options.Http, either.Token);
            return null;
        }
        catch (Exception failure)
            when (failure is OperationCanceledException or HttpRequestException or IOException or ComponentException)
        {
            cancel.ThrowIfCancellationRequested();
            return late.IsCancellationRequested ? "timeout" : Describe(receiver, failure);
        }
    }

    public void Dispose() => _http.Dispose();

    /// <summary>Describes a failure without the URL's path and host, which can be a webhook's secret. A loopback host
    /// is shown.</summary>
    public static string Describe(AlertReceiver receiver, Exception failure) =>
        HideUrl(receiver, FailureText.Of(failure));

    private static string HideUrl(AlertReceiver receiver, string text)
    {
        var url = receiver.Url;
        if (url.AbsolutePath.Length > 1) text = text.Replace(url.AbsolutePath, "/…", StringComparison.Ordinal);
        if (url.IsLoopback) return text;
        return text.Replace($"{url.Host}:{url.Port}", $"port {url.Port}", StringComparison.OrdinalIgnoreCase)
            .Replace(url.IdnHost, "its host", StringComparison.OrdinalIgnoreCase);
    }

    private TimeSpan ReadRetryAfter(AlertReceiver receiver, HttpResponseHeaders headers)
    {
        var service = ReceiverTypes.FindService(receiver.Url.Host) ?? receiver.Type;
        var seconds = service.ReadRetrySeconds(receiver.Url, headers);
        // Subtract the response's own Date header, so that a difference between the clocks does not matter.
        if (headers.RetryAfter?.Date is { } date) seconds = (date - (headers.Date ?? time.GetUtcNow())).TotalSeconds;
        return TimeSpan.FromSeconds(Math.Clamp(seconds, 0, TimeSpan.SecondsPerDay));
    }
}
