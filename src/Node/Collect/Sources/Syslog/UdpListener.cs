using System.Net.Sockets;
using Weir.Protocol.Batches;
using Weir.Protocol.Syslog;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Syslog;

/// <summary>Receives messages from a UDP socket. One loop drains the socket, and another feeds the pipeline.</summary>
internal sealed class UdpListener(
    SyslogContext context, ListenerProgress progress, ListenSocket socket, Func<SyslogForm> form) : ILossCounter
{
    /// <summary>Maximum lines per batch. A batch is also sent when its buffer is full.</summary>
    private const int BatchLinesMax = 4096;

    private static readonly TimeSpan ReleaseInterval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<SenderAddress, SyslogPeer> _peers = [];
    private readonly SyslogLines _lines = new(context.Host, form);
    private readonly SocketDrops _drops = socket.Drops;
    private bool _arePeersNamed; // whether the host names of the cached senders were looked up

    string ILossCounter.Source => context.Host.Id;

    bool ILossCounter.CanWait => false;

    void ILossCounter.GiveUp(int lines) => context.Metrics.GiveUp(lines);

    /// <summary>Runs until the listener is stopped, or another listener takes over its port.</summary>
    /// <exception cref="SocketException">The socket cannot be read.</exception>
    public Task RunAsync()
    {
        var receiver = new DatagramReceiver(socket, progress, context.Host.Time, Refuse);
        return receiver.RunAsync(stop => FeedAsync(receiver.Queue, stop));
    }

    private void Refuse()
    {
        context.Metrics.RefuseByQueue();
        context.Host.Events.Log.Write(LogSeverity.Warn, context.Host.Id,
            "dropping UDP datagrams because the pipeline cannot keep up; use TCP to get backpressure instead",
            new LogField("listener", form().Options.Address));
    }

    private async Task FeedAsync(DatagramQueue queue, CancellationToken cancel)
    {
        using var inlet = new FanOut(context.ForwardTo) { Source = context.Host };
        using var share = context.Host.Events.HeldSources.AddUnpausable();
        using var handOver = new HandOverTime(cancel);
        try
        {
            while (true)
            {
                var longest = inlet.HoldsLines ? ReleaseInterval : Timeout.InfiniteTimeSpan;
                var datagrams = await queue.TakeAsync(longest, cancel);
                await SendAsync(datagrams, inlet, handOver.Token);
                if (datagrams.Count == 0 && inlet.HoldsLines) await inlet.ReleaseAsync(ending: false, cancel);
                context.Metrics.RefuseBySystem(_drops.Take());
            }
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            await SendAsync(queue.Swap(), inlet, handOver.Token);
            await inlet.ReleaseAsync(ending: true, handOver.Token);
            throw;
        }
        finally
        {
            context.Metrics.RefuseBySystem(_drops.Take());
            // Count what is still queued, which happens only after a failure.
            context.Metrics.GiveUp(queue.Swap().Count);
        }
    }

    private async ValueTask SendAsync(Datagrams datagrams, FanOut inlet, CancellationToken cancel)
    {
        var next = 0;
        try
        {
            while (next < datagrams.Count)
            {
                LogBatch? batch = new() { Losses = this };
                try
                {
                    BeginBatch();
                    for (; next < datagrams.Count && batch.Count < BatchLinesMax; next++)
                    {
                        var datagram = datagrams[next];
                        if (batch.BytesUsed > 0 && batch.BytesUsed + datagram.Length > LogBatch.ArenaDefault) break;
                        var peer = await PeerOfAsync(datagrams.SenderOf(next), cancel);
                        _lines.Now = datagrams.GetArrival(next);
                        TakeDatagram(batch, peer, datagram.Span);
                    }

                    context.Metrics.Add(_lines.TakeCounts());
                    progress.Accept();
                    var filled = batch;
                    batch = null;
                    if (filled.Count > 0) await inlet.SendAsync(filled, cancel);
                    else filled.Dispose();
                    datagrams.Sent = next;
                }
                finally
                {
                    if (batch is not null) FanOut.Abandon(batch);
                }
            }
        }
        finally
        {
            context.Metrics.GiveUp(datagrams.Count - next); // count the unsent datagrams after a failure
        }
    }

    /// <summary>Picks up changed arguments. If a reload has added the first rule that uses host names, or removed the
    /// last one, the cached senders are forgotten.</summary>
    private void BeginBatch()
    {
        _lines.Begin();
        if (_arePeersNamed == _lines.Form.NamesPeers) return;
        _arePeersNamed = _lines.Form.NamesPeers;
        _peers.Clear();
    }

    /// <summary>Adds the messages of a datagram. Raw lines and length-prefixed messages use the same framing as over
    /// TCP.</summary>
    private void TakeDatagram(LogBatch batch, SyslogPeer peer, ReadOnlySpan<byte> datagram)
    {
        var options = _lines.Form.Options;
        var digits = datagram.IndexOfAnyExceptInRange((byte)'0', (byte)'9');
        if (options.Delimiter is not null || (digits > 0 && datagram[digits..].StartsWith(" <"u8)))
        {
            SyslogStream.Take(new(options.MessageBytes, options.Delimiter), _lines, batch, peer, datagram, atEnd: true);
            return;
        }

        while (!datagram.IsEmpty)
        {
            var message = SyslogDatagram.TakeMessage(ref datagram, options.Format == SyslogFormat.Rfc5424);
            if (message.Length > options.MessageBytes) TakePieces(batch, peer, message, options.MessageBytes);
            else if (!message.IsEmpty) _lines.Take(batch, peer, message);
        }
    }

    private void TakePieces(LogBatch batch, SyslogPeer peer, ReadOnlySpan<byte> message, int bytesMax)
    {
        for (var isFirst = true; !message.IsEmpty; isFirst = false)
        {
            var length = LineCut.At(message, bytesMax);
            _lines.TakePiece(batch, peer, message[..length], isFirst);
            message = message[length..];
        }
    }

    private async ValueTask<SyslogPeer> PeerOfAsync(SenderAddress sender, CancellationToken cancel)
    {
        if (_peers.TryGetValue(sender, out var known)) return known;
        var current = _lines.Form;
        var peer = await context.Peers.FindAsync(sender.ToIPAddress(), current.NamesPeers, cancel);
        if (_peers.Count >= current.Options.HostCacheSize) _peers.Clear();
        return _peers[sender] = peer;
    }
}
