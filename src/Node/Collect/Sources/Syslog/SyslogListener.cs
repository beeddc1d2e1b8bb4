using System.Net;
using System.Net.Sockets;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Syslog;

/// <summary>Runs one <c>listener</c> block. It binds the address, and retries if that fails.</summary>
/// <param name="changed">Called when the listener's state has changed.</param>
internal sealed class SyslogListener(SyslogContext context, SyslogForm first, Action changed)
{
    private readonly Supervisor _supervisor = context.Host.Supervisor.CreateChild(
        first.Options.Address, "listener", $"{context.Host.Id} {first.Options.Address}");

    private volatile SyslogForm _form = first;
    private volatile IPEndPoint? _bound;
    private volatile Fault? _fault;

    public ListenerOptions Options => _form.Options;

    public ListenerProgress Progress { get; } = new(context.Host.Time);

    /// <summary>The listen address, including the port that the system chose for port 0. Null while the listener is not
    /// bound.</summary>
    public IPEndPoint? Bound => _bound;

    /// <summary>Why the listener cannot listen. Null if it is listening or starting.</summary>
    public Fault? Fault => _fault;

    public Fault? FindFormatNote()
    {
        var form = _form;
        return form.Failures.FindFault(form.Options, context.Host.Time.GetElapsedTime(0));
    }

    /// <summary>Applies new arguments that have the same address, without closing connections.</summary>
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
        _ = ListenAddress.TryParse(Options.Address, out var address); // already validated with the options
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
