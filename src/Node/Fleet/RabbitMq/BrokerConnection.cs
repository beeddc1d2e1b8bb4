using System.Net;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Fleet.RabbitMq;

/// <summary>Maintains a connection for one purpose to any of the configured brokers, and reconnects whenever it
/// ends.</summary>
internal sealed class BrokerConnection(
    string purpose, RabbitMqOptions options, BrokerEvents events, TimeProvider time, Random random)
{
    /// <summary>The AMQP heartbeat interval. The broker considers a connection dead after two to three intervals
    /// without traffic. That is at least twice <see cref="Routing.Foundation.Ports.BrokerLimits.LeaseMax"/>, the time
    /// for which a writer assumes that its session is alive without a confirmation.</summary>
    private static readonly TimeSpan Heartbeat = TimeSpan.FromSeconds(6);

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(3);
    private static readonly Backoff Retries = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(10));
    private static readonly TimeSpan HealthyAfter = TimeSpan.FromSeconds(10);

    /// <summary>The largest message that is accepted: a fragment of 64 MiB and its header.</summary>
    private const uint MessageBytesMax = (64u << 20) + (64u << 10);

    private readonly Lock _gate = new();
    private TaskCompletionSource<IConnection> _connected = New();
    private BrokerAddress? _address;
    private string _blockedBy = "";
    private Fault? _lastError = BrokerFaults.Unreachable.Create().With("error", "not connected yet");
    private DateTimeOffset? _troubledSince = time.GetUtcNow();

    public bool IsConnected => Current is not null;

    /// <summary>The open connection, or null if there is none.</summary>
    public IConnection? Current
    {
        get
        {
            lock (_gate)
            {
                return _connected.Task is { IsCompletedSuccessfully: true, Result: { IsOpen: true } open }
                    ? open : null;
            }
        }
    }

    public string Node
    {
        get { lock (_gate) return _address?.ToString() ?? ""; }
    }

    /// <summary>Why the broker has blocked this connection, or "" if it is not blocked.</summary>
    public string BlockedBy
    {
        get { lock (_gate) return _blockedBy; }
    }

    /// <summary>Since when the connection has been down or blocked. Null while it is healthy.</summary>
    public DateTimeOffset? TroubledSince
    {
        get { lock (_gate) return _troubledSince; }
    }

    public Fault? LastError
    {
        get { lock (_gate) return _lastError; }
    }

    /// <summary>Called when the connection is blocked, is unblocked or ends.</summary>
    public Action Changed { get; set; } = () => { };

    /// <summary>Waits for a connection.</summary>
    public async ValueTask<IConnection> GetAsync(CancellationToken cancel)
    {
        Task<IConnection> connected;
        lock (_gate) connected = _connected.Task;
        return await connected.WaitAsync(cancel);
    }

    /// <summary>Connects and reconnects until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        var next = random.Next(options.Brokers.Count);
        for (var failures = 0; ; next = (next + 1) % options.Brokers.Count)
        {
            var address = options.Brokers[next];
            try
            {
                await using var connection = await ConnectAsync(address, cancel);
                var started = time.GetTimestamp();
                await UseAsync(connection, address, cancel);
                failures = time.GetElapsedTime(started) > HealthyAfter ? 0 : failures + 1;
            }
            catch (Exception fault) when (BrokerFault.IsOne(fault) && !cancel.IsCancellationRequested)
            {
                failures++;
                var error = BrokerFault.Classify(fault, address);
                lock (_gate) _lastError = error;
                events.ConnectFailed(error.Message);
            }

            // Try every broker before backing off.
            if (failures % options.Brokers.Count == 0)
                await Task.Delay(Retries.Delay(failures / options.Brokers.Count + 1, random), time, cancel);
        }
    }

    private async ValueTask<IConnection> ConnectAsync(BrokerAddress address, CancellationToken cancel)
    {
        var isOwnUser = address.Username.Length > 0;
        var password = isOwnUser ? address.Password.Reveal()
            : await new SecretFile("cluster.password_file", options.Password, options.PasswordFile).ReadAsync(cancel);
        var factory = new ConnectionFactory
        {
            AutomaticRecoveryEnabled = false, // automatic recovery would hide lost sessions and confirms
            TopologyRecoveryEnabled = false,
            RequestedHeartbeat = Heartbeat,
            RequestedConnectionTimeout = ConnectTimeout,
            ContinuationTimeout = AnswerTimeout,
            MaxInboundMessageBodySize = MessageBytesMax,
            VirtualHost = address.VirtualHost,
        };
        if (isOwnUser || options.Username.Length > 0)
            (factory.UserName, factory.Password) = (isOwnUser ? address.Username : options.Username, password);
        var host = await ChooseHostAsync(address, cancel);
        AmqpTcpEndpoint[] endpoints = [new(host, address.Port, TlsOf(address), MessageBytesMax)];
        return await factory.CreateConnectionAsync(endpoints, $"weir {options.DisplayName} {purpose}", cancel);
    }

    /// <summary>Connects to the broker's IP addresses concurrently, and returns the address that connects first. The
    /// client library opens its own socket, so it is given only that address.</summary>
    private async Task<string> ChooseHostAsync(BrokerAddress address, CancellationToken cancel)
    {
        using var timeout = new CancellationTokenSource(ConnectTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancel);
        try
        {
            var addresses = await AddressRace.ResolveAsync(address.Host, either.Token);
            if (addresses.Length == 1) return address.Host;
            using var socket = await AddressRace.ConnectAsync(addresses, address.Port, either.Token);
            return ((IPEndPoint)socket.RemoteEndPoint!).Address.ToString();
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return address.Host; // the client library tries this host name again, and reports the failure
        }
    }

    private SslOption TlsOf(BrokerAddress address)
    {
        if (!address.IsTls) return new SslOption();
        var client = new TlsMaterial(options.Tls).ToClientOptions();
        var tls = new SslOption(client.TargetHost ?? address.Host, enabled: true)
        {
            Version = client.EnabledSslProtocols,
            CertificateValidationCallback = client.RemoteCertificateValidationCallback,
        };
        if (client.LocalCertificateSelectionCallback is { } select) tls.CertificateSelectionCallback = select;
        return tls;
    }

    private async ValueTask UseAsync(IConnection connection, BrokerAddress address, CancellationToken cancel)
    {
        var ended = new TaskCompletionSource<ShutdownEventArgs>(TaskCreationOptions.RunContinuationsAsynchronously);
        connection.ConnectionShutdownAsync += (_, reason) => Done(() => ended.TrySetResult(reason));
        connection.ConnectionBlockedAsync += (_, blocked) => Done(() => Block(blocked.Reason));
        connection.ConnectionUnblockedAsync += (_, _) => Done(() => Block(""));
        DateTimeOffset? troubledBefore;
        lock (_gate)
        {
            troubledBefore = _troubledSince;
            (_address, _lastError, _troubledSince) = (address, null, null);
            _connected.TrySetResult(connection);
        }

        events.Connected(purpose, address.ToString());
        var wasDenied = false;
        try
        {
            var reason = BrokerFault.Classify(connection.CloseReason ?? await ended.Task.WaitAsync(cancel), address);
            wasDenied = reason.Kind == BrokerFaults.AccessDenied;
            lock (_gate) _lastError = reason;
            events.Disconnected(purpose, reason.Message);
        }
        finally
        {
            // The client library reports a connection as open before the broker has checked its virtual host. Such a
            // connection is no recovery, so it must not restart the grace period of the fault.
            Forget(troubledSince: wasDenied ? troubledBefore : null);
            using var late = new CancellationTokenSource(CloseTimeout, time);
            if (connection.IsOpen)
                await connection.CloseAsync(Constants.ReplySuccess, "stopping", CloseTimeout, abort: true, late.Token);
        }
    }

    /// <param name="troubledSince">Null if the trouble begins now.</param>
    private void Forget(DateTimeOffset? troubledSince)
    {
        bool wasBlocked;
        lock (_gate)
        {
            wasBlocked = _blockedBy.Length > 0;
            (_address, _blockedBy, _troubledSince) = (null, "", troubledSince ?? time.GetUtcNow());
            _connected = New();
        }

        if (wasBlocked) events.BlockForgotten();
        Changed();
    }

    private void Block(string reason)
    {
        lock (_gate) (_blockedBy, _troubledSince) = (reason, reason.Length > 0 ? time.GetUtcNow() : null);
        if (reason.Length > 0) events.Blocked(reason);
        else events.Unblocked();
        Changed();
    }

    private static Task Done(Action action)
    {
        action();
        return Task.CompletedTask;
    }

    private static TaskCompletionSource<IConnection> New() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
