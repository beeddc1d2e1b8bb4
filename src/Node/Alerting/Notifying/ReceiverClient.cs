using System.Globalization;
using System.Net.Http.Headers;
using System.Text.RegularExpressions;
using Weir.Node.Alerting.Rules;
using Weir.Node.Platform.Http.Clients;
using Weir.Routing.Expressions.Templates;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Alerting.Notifying;

/// <param name="Failure">Null if the receiver has accepted the message.</param>
internal readonly record struct SendOutcome(Fault? Failure, TimeSpan RetryAfter = default)
{
    /// <summary>There was no response, or perhaps only a proxy's, so another writer may have more success.</summary>
    public bool IsUnreachable => Failure?.Kind == AlertFaults.ReceiverFailing && RetryAfter == TimeSpan.Zero
        && (Failure["status"].Length == 0 || Failure["proxied"].Length > 0);
}

/// <summary>Posts messages to a receiver. A failure contains neither its URL nor its response, which may echo it.
/// </summary>
internal sealed partial class ReceiverClient(TimeProvider time) : IReceiverClient
{
    private readonly KeptHttpClient _http = new(time);

    /// <summary>Plain HTTP has no tunnel, so a connection ends at the proxy, whose errors look like the receiver's.
    /// </summary>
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
            var (url, content) = ReceiverRequests.Create(receiver, message);
            using var request = new HttpRequestMessage(HttpMethod.Post, url);
            (request.Content, request.Version) = (content, http.DefaultRequestVersion);
            using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, either.Token);
            if (response.IsSuccessStatusCode) return default;
            var status = (int)response.StatusCode;
            fault = fault.With("status", status).With("proxied", status is 403 or 407 or >= 500 && IsProxied(receiver));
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
            return new(fault.With("error", Describe(receiver, failure)));
        }
    }

    public async Task<string?> ConnectAsync(AlertReceiver receiver, TimeSpan within, CancellationToken cancel)
    {
        using var late = new CancellationTokenSource(within, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, late.Token);
        try
        {
            await ConnectionTest.RunAsync(UserInfo.Without(receiver.Url), receiver.Options.Http, time, either.Token);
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

    private static string Describe(AlertReceiver receiver, Exception failure)
    {
        var text = FailureText.Of(failure).Replace(receiver.Url.IdnHost, "HOST", StringComparison.OrdinalIgnoreCase);
        var path = receiver.Url.AbsolutePath;
        return path.Length > 1 ? text.Replace(path, "/PATH", StringComparison.Ordinal) : text;
    }

    /// <summary>Reads seconds or a date. Discord's API gives milliseconds before version 8, and so does an address
    /// without a version; its own header is always in seconds.</summary>
    private TimeSpan ReadRetryAfter(AlertReceiver receiver, HttpResponseHeaders headers)
    {
        var isDiscord = receiver.Type == ReceiverType.Discord || DiscordHost().IsMatch(receiver.Url.Host);
        var seconds = ReadNumber(headers, "Retry-After");
        if (isDiscord)
        {
            if (!DiscordVersionInSeconds().IsMatch(receiver.Url.AbsolutePath)) seconds /= 1000;
            seconds = Math.Max(seconds, ReadNumber(headers, "X-RateLimit-Reset-After"));
        }

        // The receiver's own Date makes the result independent of the two clocks.
        if (headers.RetryAfter?.Date is { } date) seconds = (date - (headers.Date ?? time.GetUtcNow())).TotalSeconds;
        return TimeSpan.FromSeconds(Math.Clamp(seconds, 0, TimeSpan.SecondsPerDay));
    }

    private static double ReadNumber(HttpResponseHeaders headers, string name) =>
        headers.NonValidated.TryGetValues(name, out var values)
        && double.TryParse(values.ToString(), NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
        && double.IsFinite(number) ? number : 0;

    [GeneratedRegex(@"(^|\.)discord(app)?\.com$")]
    private static partial Regex DiscordHost();

    [GeneratedRegex("/api/v([89]|[1-9][0-9]+)/")]
    private static partial Regex DiscordVersionInSeconds();
}
