using System.Globalization;
using System.Net;
using Weir.Node.Platform.Http.Clients;

namespace Weir.Node.Migration.Takeover;

/// <summary>The delivered lines and the retried pushes of a node that has just started.</summary>
internal sealed record FirstDelivery(long Lines, long Retries)
{
    /// <summary>How long to wait for the first delivered line. A quiet host may have none.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromMilliseconds(500);

    /// <summary>Reads the node's metrics until it has delivered a line, or the wait has ended.</summary>
    public static async Task<FirstDelivery> WatchAsync(IPEndPoint listener)
    {
        var host = listener.Address.Equals(IPAddress.Any) || listener.Address.Equals(IPAddress.IPv6Any)
            ? IPAddress.Loopback : listener.Address;
        using var client = new HttpClient(Dialer.CreateHandler());
        client.BaseAddress = new Uri($"http://{new IPEndPoint(host, listener.Port)}");
        using var late = new CancellationTokenSource(WaitMax);
        var seen = new FirstDelivery(0, 0);
        try
        {
            while (true)
            {
                var page = await client.GetStringAsync("/metrics", late.Token);
                seen = new(Sum(page, "loki_write_sent_entries_total"), Sum(page, "loki_write_batch_retries_total"));
                if (seen.Lines > 0) return seen;
                await Task.Delay(AskAgainAfter, late.Token);
            }
        }
        catch (Exception unknown) when (unknown is HttpRequestException or OperationCanceledException)
        {
            return seen;
        }
    }

    private static long Sum(string page, string metric) => (long)page.Split('\n')
        .Where(line => line.StartsWith(metric, StringComparison.Ordinal))
        .Sum(line => double.Parse(line[(line.LastIndexOf(' ') + 1)..], CultureInfo.InvariantCulture));
}
