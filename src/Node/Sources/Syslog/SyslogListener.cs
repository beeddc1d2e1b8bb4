using System.Net;
using System.Net.Sockets;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Sources.Syslog;

/// <summary>One <c>listener</c> block at work: binds its address, and again where that failed.</summary>
/// <param name="changed">Called when the state has.</param>
internal sealed class SyslogListener(SyslogContext context, SyslogForm first, Action changed)
{
    private readonly Supervisor _supervisor = context.Host.Supervisor.CreateChild(
        first.Options.Address, "listener", $"{context.Host.Id} {first.Options.Address}");

    private volatile SyslogForm _form = first;
    private volatile IPEndPoint? _bound;
    private volatile Fault? _fault;

    public ListenerOptions Options => _form.Options;

    public ListenerProgress Progress { get; } = new(context.Host.Time);

    /// <summary>Where it listens, with the port that the system chose when 0 was asked for; null: not yet.</summary>
    public IPEndPoint? Bound => _bound;

    /// <summary>Why it does not listen; null: it does, or is about to.</summary>
    public Fault? Fault => _fault;

    public Fault? FindFormatNote()
    {
        var form = _form;
        return form.Failures.FindFault(form.Options, context.Host.Time.GetElapsedTime(0));
    }

    /// <summary>Takes over other arguments of the same address.</summary>
    public void Apply(SyslogForm form) => _form = form;

    /// <summary>Runs until cancelled.</summary>
    public Task RunAsync(CancellationToken cancel) =>
        _supervisor.RunAsync(ListenAsync, RestartPolicy.Forever, cancel);

    private async Task ListenAsync(CancellationToken cancel)
    {
        while (true)
        {
            try
            {
                await ServeAsync(cancel);
            }
            catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
            {
                // Another listener has taken the port. This one waits to be stopped, or to get the port back.
            }
            catch (Exception failed) when (failed is SocketException or ComponentException)
            {
                (_bound, _fault) = (null, ListenErrors.Classify(failed, Options.Address));
                changed();
                await Task.Delay(ListenErrors.RetryDelay, context.Host.Time, cancel);
            }
        }
    }

    private async Task ServeAsync(CancellationToken cancel)
    {
        _ = ListenAddress.TryParse(Options.Address, out var address); // checked when the options were
        var isTcp = Options.Protocol == ListenerProtocol.Tcp;
        using var socket = await ListenSocket.OpenAsync(
            context.Host, address!, isTcp ? ProtocolType.Tcp : ProtocolType.Udp, cancel);
        var bound = (IPEndPoint)socket.Socket.LocalEndPoint!;
        var serving = isTcp
            ? new TcpListener(context, Progress, _supervisor, socket, () => _form).RunAsync()
            : new UdpListener(context, Progress, socket, () => _form).RunAsync();
        if (!serving.IsFaulted)
        {
            (_bound, _fault) = (bound, null);
            changed();
        }

        await serving;
    }
}
