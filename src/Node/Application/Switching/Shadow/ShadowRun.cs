using Weir.Node.Application.Checking.Trials;
using Weir.Node.Application.Settings;
using Weir.Node.Deliver.Destinations;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Logging;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Auditing;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Application.Switching.Shadow;

/// <summary>The differences, for one endpoint and tenant, between the lines that Weir would push and those that are
/// stored there.</summary>
/// <param name="Endpoint">Scheme, host and port.</param>
/// <param name="Lines">The number of lines that Weir would push.</param>
internal sealed record ShadowReport(string Endpoint, string Tenant, long Lines, int Streams, ShadowResult Result);

/// <summary>Runs <c>weir shadow</c>: reads the same sources as another collector for a while, sends nothing, and
/// compares the result with the lines that the endpoints received from that collector.</summary>
/// <param name="others">A selector for all streams that the other collector sends. If it is "", streams that this
/// configuration does not produce are not searched for.</param>
internal sealed class ShadowRun(NodeSettings settings, ProcessLog log, TimeSpan duration, string others)
{
    private const string Part = "shadow";

    /// <summary>The longest wait before recording starts. Sources first read their existing lines.</summary>
    private static readonly TimeSpan SettlingMax = TimeSpan.FromSeconds(10);

    /// <summary>The longest expected delay between Weir and the other collector reading the same line.</summary>
    private static readonly TimeSpan LagMax = TimeSpan.FromSeconds(5);

    /// <summary>How long missing lines are queried again, because the other collector may be slow to deliver.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromSeconds(2);

    private readonly TimeProvider _time = TimeProvider.System;
    private readonly Lock _gate = new();
    private readonly List<RecordingPushClient> _clients = [];
    private volatile bool _isRecording;

    /// <returns>Null if the configuration cannot run, or a signal stopped the run.</returns>
    public async Task<IReadOnlyList<ShadowReport>?> RunAsync(CancellationToken cancel)
    {
        using var signals = new StopSignals(cancel);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(signals.Token);
        var ending = $"the result follows after {duration.TotalSeconds:0} s, and Ctrl-C ends the run without one";
        var run = new SilentRun(settings, log, Part) { Ending = ending }.RunAsync(Open, end.Token);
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

    /// <returns>False if the run ended before the time had passed.</returns>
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

    /// <summary>Compares the streams, and queries those with missing lines again while the lines may still be in
    /// transit.</summary>
    private async Task<ShadowResult> CompareAsync(
        ShadowComparison comparison, IReadOnlyDictionary<string, IReadOnlyList<ShadowEntry>> streams,
        CancellationToken cancel)
    {
        var began = _time.GetTimestamp();
        var result = await comparison.CompareAsync(streams, others, cancel);
        while (result.Problem.Length == 0 && _time.GetElapsedTime(began) < Patience)
        {
            // Query text differences again too, because an extra line from the other collector can be mistaken for a
            // changed version of a late line.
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
