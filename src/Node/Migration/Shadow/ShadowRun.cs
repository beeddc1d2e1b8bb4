using Weir.Node.Checking.Trials;
using Weir.Node.Destinations;
using Weir.Node.Platform.Linux;
using Weir.Node.Platform.Logging;
using Weir.Node.Settings;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Auditing;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Migration.Shadow;

/// <summary>How what would be pushed to an endpoint for a tenant differs from what is there.</summary>
/// <param name="Endpoint">Scheme, host and port.</param>
/// <param name="Lines">Those that were compared.</param>
internal sealed record ShadowReport(string Endpoint, string Tenant, long Lines, int Streams, ShadowResult Result);

/// <summary><c>weir shadow</c>: reads for a while what another program reads, sends nothing, and asks the endpoints
/// what they got from that one.</summary>
/// <param name="others">Selects all that the other program sends; "": streams that this configuration knows nothing of
/// are not looked for.</param>
internal sealed class ShadowRun(NodeSettings settings, ProcessLog log, TimeSpan duration, string others)
{
    private const string Part = "shadow";

    /// <summary>Sources first read what was there before.</summary>
    private static readonly TimeSpan SettlingMax = TimeSpan.FromSeconds(10);

    /// <summary>Between the two readings of a line.</summary>
    private static readonly TimeSpan LagMax = TimeSpan.FromSeconds(5);

    /// <summary>The other program may be slow to deliver.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromSeconds(2);

    private readonly TimeProvider _time = TimeProvider.System;
    private readonly Lock _gate = new();
    private readonly List<RecordingPushClient> _clients = [];
    private volatile bool _isRecording;

    /// <returns>Null: the configuration cannot run, or a signal came first.</returns>
    public async Task<IReadOnlyList<ShadowReport>?> RunAsync(CancellationToken cancel)
    {
        using var signals = new StopSignals(cancel);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(signals.Token);
        var run = new SilentRun(settings, log, Part).RunAsync(Open, end.Token);
        try
        {
            var settling = Least(SettlingMax, duration / 4);
            if (!await PassAsync(settling, run)) return null;
            var from = UnixNanoseconds.Of(_time.GetUtcNow());
            _isRecording = true;
            if (!await PassAsync(duration - settling, run)) return null;
            _isRecording = false;
            return await CompareAsync(from, UnixNanoseconds.Of(_time.GetUtcNow()), signals.Token);
        }
        catch (OperationCanceledException) when (signals.Token.IsCancellationRequested)
        {
            return null;
        }
        finally
        {
            await end.CancelAsync();
            await run;
        }
    }

    /// <returns>False when the run ended before.</returns>
    private async Task<bool> PassAsync(TimeSpan time, Task run)
    {
        await Task.WhenAny(run, Task.Delay(time, _time));
        return !run.IsCompleted;
    }

    private RecordingPushClient Open(string component, IEndpointOptions endpoint)
    {
        // Samples and telemetry are not compared.
        var client = new RecordingPushClient(endpoint as EndpointOptions, () => _isRecording);
        lock (_gate) _clients.Add(client);
        return client;
    }

    private async Task<IReadOnlyList<ShadowReport>> CompareAsync(long from, long to, CancellationToken cancel)
    {
        var reports = new List<ShadowReport>();
        RecordingPushClient[] clients;
        lock (_gate) clients = [.. _clients];
        var lag = (long)Least(LagMax, duration / 8).TotalNanoseconds;
        foreach (var client in clients)
        {
            if (client.Endpoint is not { } endpoint || LookupAddress.Of(endpoint) is not { } address) continue;
            using var query = DestinationsFeature.OpenQuery(endpoint, address, _time);
            foreach (var (tenant, streams) in client.Taken)
            {
                var comparison = new ShadowComparison(query, tenant, from + lag, to - 2 * lag, lag);
                reports.Add(new ShadowReport(
                    address.Url.GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped), tenant,
                    streams.Values.Sum(entries => (long)entries.Count), streams.Count,
                    await CompareAsync(comparison, streams, cancel)));
            }
        }

        return reports;
    }

    /// <summary>Looks again for what is lacking, as long as it may still be on its way.</summary>
    private async Task<ShadowResult> CompareAsync(
        ShadowComparison comparison, IReadOnlyDictionary<string, IReadOnlyList<ShadowEntry>> streams,
        CancellationToken cancel)
    {
        var began = _time.GetTimestamp();
        var result = await comparison.CompareAsync(streams, others, cancel);
        while (result.Problem.Length == 0 && _time.GetElapsedTime(began) < Patience)
        {
            // Where the other program sends more lines, one of those passes for another text of a late line.
            var lacking = result.Findings
                .Where(one => one.Difference is ShadowDifference.Lacking or ShadowDifference.Text)
                .Select(one => one.Stream).ToHashSet(StringComparer.Ordinal);
            if (lacking.Count == 0) break;
            await Task.Delay(AskAgainAfter, _time, cancel);
            var again = await comparison.CompareAsync(
                streams.Where(stream => lacking.Contains(stream.Key)).ToDictionary(), others: "", cancel);
            result = new ShadowResult(
                [.. result.Findings.Where(one => !lacking.Contains(one.Stream)), .. again.Findings], again.Problem);
        }

        return result;
    }

    private static TimeSpan Least(TimeSpan a, TimeSpan b) => a < b ? a : b;
}
