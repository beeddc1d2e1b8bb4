using System.Net;
using Weir.Node.OperatingSystem.Http.Clients;

namespace Weir.Node.OperatingSystem.LocalService;

/// <summary>Checks whether the server at an address is a Weir node. It sends no credentials.</summary>
internal static class NodeProbe
{
    /// <summary>The route that is requested to recognize a node.</summary>
    private const string NodesPath = "/api/v1/nodes";

    /// <summary>The response size limit, which is far more than the node list of the largest fleet.</summary>
    private const int BytesMax = 64 << 20;

    private static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(5);

    public static async Task<bool> IsNodeAsync(Uri address, CancellationToken cancel)
    {
        var handler = Dialer.CreateHandler();
        handler.UseProxy = false;
        handler.AllowAutoRedirect = false;
        using var http = new HttpClient(handler);
        http.Timeout = TimeMax;
        http.MaxResponseContentBufferSize = BytesMax;
        try
        {
            using var answer = await http.GetAsync(new Uri(address, NodesPath), cancel);
            if (answer.StatusCode == HttpStatusCode.Unauthorized)
                return answer.Headers.WwwAuthenticate.Any(challenge => challenge.Parameter == "realm=\"weir\"");
            // Check that the body is a list of nodes. Alloy uses the same port, and answers any path with its web page.
            var body = await answer.Content.ReadAsByteArrayAsync(cancel);
            return answer.IsSuccessStatusCode && body is [(byte)'[', ..] && body.AsSpan().IndexOf("\"id\""u8) > 0;
        }
        catch (Exception other) when (other is HttpRequestException
            || (other is TaskCanceledException && !cancel.IsCancellationRequested))
        {
            return false;
        }
    }
}
