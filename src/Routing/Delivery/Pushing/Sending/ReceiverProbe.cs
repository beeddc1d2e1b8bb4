using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Successes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Delivery.Pushing.Sending;

/// <summary>Sends an endpoint a request that no receiver can decode, outside any lane.</summary>
internal static class ReceiverProbe
{
    /// <param name="tenant">The tenant of a lane; empty for the endpoint's default tenant.</param>
    /// <returns>Rejected, Succeeded, or None if no conclusive answer has come before the deadline.</returns>
    public static async Task<UrlTest> SendAsync(EndpointSettings endpoint, string tenant, CancellationToken deadline)
    {
        var body = PushBody.Undecodable;
        var tenantId = endpoint.ResolveTenant(tenant);
        try
        {
            var answer = endpoint.Client is IPlainPushClient plain
                ? await plain.PushPlainAsync(body.Plain, tenantId, deadline)
                : await endpoint.Client.PushAsync(body.Pieces, tenantId, deadline);
            if (SuccessRules.IsRejection(answer)) return UrlTest.Rejected;
            return answer.Shape is null || answer.IsWebPage ? UrlTest.None : UrlTest.Succeeded;
        }
        catch (Exception ended) when (ended is OperationCanceledException or ObjectDisposedException)
        {
            return UrlTest.None; // a reload disposes the client
        }
    }

    /// <summary>Decides what to do with the copies of lines that a URL which accepts any request has accepted. If the
    /// endpoint has another URL that has not answered a push yet, that URL is tested.</summary>
    /// <param name="acceptedBy">The <see cref="KnownUrl.Mark"/> of the URL that accepted the lines.</param>
    public static async ValueTask<CopyVerdict> JudgeCopiesAsync(
        EndpointSettings endpoint, string tenant, string acceptedBy, CancellationToken deadline)
    {
        var url = endpoint.Url;
        if (url is null) return CopyVerdict.Keep;
        var facts = url.History.Read(url);
        if (url.Mark == acceptedBy) return facts.Test == UrlTest.Accepted ? CopyVerdict.Free : CopyVerdict.Keep;
        if (facts.IsUnverified || facts.Test == UrlTest.Held) return CopyVerdict.Keep;

        var isReceiver = facts.Test is UrlTest.Rejected or UrlTest.Accepted
            || facts.Record?.Usual.Status == SuccessRules.NoContent
            || await SendAsync(endpoint, tenant, deadline) == UrlTest.Rejected;
        return isReceiver ? CopyVerdict.Send : CopyVerdict.Keep;
    }

    /// <summary>Creates the fault for a URL that accepts any request. It also registers the URL, so that the <c>weir
    /// lanes accept</c> command in the fault's remedy works.</summary>
    /// <param name="endpoint">An endpoint whose <see cref="EndpointSettings.Url"/> is not null.</param>
    public static Fault ReportAcceptsAnything(EndpointSettings endpoint)
    {
        var url = endpoint.Url!;
        url.History.AllowAccept(url, url.Lane);
        return EndpointFaults.AcceptsAnything.Create(DisplayUrl.ShowEndpoint(endpoint.Name))
            .With("lane", url.Lane)
            .With("is_flagged", url.History.Read(url).IsFlagged)
            .With("path", url.IsRoot ? KnownUrl.GetUsualPath(url.Wire) : null);
    }
}
