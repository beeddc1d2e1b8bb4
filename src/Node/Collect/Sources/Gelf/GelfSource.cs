using System.Net.Sockets;
using Weir.Protocol.Batches;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Gelf;

/// <summary>The source's status in the admin API.</summary>
/// <param name="Address">The address and port that the source listens on, or null if it is not listening.</param>
public sealed record GelfStatus(string? Address);

/// <summary><c>loki.source.gelf</c>: receives messages over UDP from Docker, Graylog's libraries and other
/// senders.</summary>
internal sealed class GelfSource(IComponentHost host) : Component<GelfSourceOptions>(host), IProgressSource
{
    private const int BatchLinesMax = 4096;

    private static readonly TimeSpan ReleaseInterval = TimeSpan.FromSeconds(1);

    private readonly RunningArguments<GelfSourceOptions> _arguments = new();
    private readonly GelfMetrics _metrics = new(host.Events, host.Id);
    private readonly ListenerProgress _progress = new(host.Time);
    private volatile string? _address;

    /// <summary>A <see cref="GelfStatus"/>.</summary>
    public override object? Status => new GelfStatus(_address);

    public SourceProgress ReadProgress() => _progress.Read();

    /// <inheritdoc/>
    public override Task RunAsync(CancellationToken cancel) => _arguments.RunAsync(async (options, either) =>
    {
        try
        {
            await ListenAsync(options.Address, either);
        }
        catch (Exception failed) when (failed is SocketException or ComponentException)
        {
            Host.Report([ListenErrors.Classify(failed, options.Address)]);
            await Task.Delay(ListenErrors.RetryDelay, Time, either);
        }
    }, cancel);

    /// <summary>Keeps the listener if the address is unchanged, so that the chunks of incomplete messages survive a
    /// reload.</summary>
    protected override ValueTask ApplyAsync(GelfSourceOptions options, CancellationToken cancel) =>
        _arguments.ReplaceAsync(options, goesOn: _arguments.Current?.Address == options.Address);

    private async Task ListenAsync(string text, CancellationToken cancel)
    {
        _ = ListenAddress.TryParse(text, out var address); // already validated with the options
        using var socket = await ListenSocket.OpenAsync(Host, address!, ProtocolType.Udp, cancel);
        _address = socket.Socket.LocalEndPoint!.ToString();
        Host.Report(HealthState.Healthy, $"listens on {_address}");
        var receiver = new DatagramReceiver(socket, _progress, Time, () => _metrics.Miss("udp_queue_full", 1));
        try
        {
            await receiver.RunAsync(stop => FeedAsync(receiver.Queue, socket.Drops, stop));
        }
        finally
        {
            _address = null;
        }
    }

    private async Task FeedAsync(DatagramQueue queue, SocketDrops drops, CancellationToken cancel)
    {
        var lines = new GelfLines(Host, () => _arguments.Current!, _metrics);
        using var inlet = new FanOut(() => _arguments.Current!.ForwardTo) { Source = Host };
        using var share = Events.HeldSources.AddUnpausable();
        using var handOver = new HandOverTime(cancel);
        try
        {
            while (true)
            {
                var longest = inlet.HoldsLines || lines.HasIncomplete ? ReleaseInterval : Timeout.InfiniteTimeSpan;
                var datagrams = await queue.TakeAsync(longest, cancel);
                await SendAsync(datagrams, lines, inlet, handOver.Token);
                if (datagrams.Count == 0 && inlet.HoldsLines) await inlet.ReleaseAsync(ending: false, cancel);
                _metrics.Miss("incomplete", lines.TakeIncomplete());
                _metrics.Miss("udp_socket_full", drops.Take());
            }
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            await SendAsync(queue.Swap(), lines, inlet, handOver.Token);
            await inlet.ReleaseAsync(ending: true, handOver.Token);
            throw;
        }
        finally
        {
            _metrics.Miss("udp_socket_full", drops.Take());
            _metrics.GiveUp(queue.Swap().Count); // count what is still queued, which happens only after a failure
        }
    }

    private async ValueTask SendAsync(Datagrams datagrams, GelfLines lines, FanOut inlet, CancellationToken cancel)
    {
        var next = 0;
        try
        {
            while (next < datagrams.Count)
            {
                lines.Begin();
                var batch = new LogBatch { Losses = _metrics };
                for (; next < datagrams.Count && batch.Count < BatchLinesMax
                    && batch.BytesUsed < LogBatch.ArenaDefault; next++)
                    lines.Take(datagrams[next].Span, datagrams.GetArrival(next), batch);
                _metrics.Lines.Add((long)batch.Count);
                if (batch.Count > 0) _progress.Accept();
                if (batch.Count > 0) await inlet.SendAsync(batch, cancel);
                else batch.Dispose();
                datagrams.Sent = next;
            }
        }
        finally
        {
            _metrics.GiveUp(datagrams.Count - next); // count the unsent datagrams after a failure
        }
    }
}
