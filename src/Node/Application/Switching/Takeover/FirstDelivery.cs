using System.Net;

namespace Weir.Node.Application.Switching.Takeover;

/// <summary>The delivered lines and the retried pushes of a node that has just started.</summary>
internal sealed record FirstDelivery(long Lines, long Retries)
{
    /// <summary>How long to wait for the first delivered line. A quiet host may have none.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromMilliseconds(500);

    /// <summary>Reads the node's metrics until it has delivered a line, or the wait has ended.</summary>
    public static async Task<FirstDelivery> WatchAsync(IPEndPoint listener)
    {
        using var late = new CancellationTokenSource(WaitMax);
        var seen = new FirstDelivery(0, 0);
        while (seen.Lines == 0)
        {
            var metrics = await CollectorMetrics.ReadAsync(listener, prefix: "", late.Token);
            if (metrics is null) break;
            seen = new FirstDelivery(metrics.Sum("sent_entries_total"), metrics.Sum("batch_retries_total"));
            if (seen.Lines == 0) await Task.Delay(AskAgainAfter, CancellationToken.None);
        }

        return seen;
    }
}
