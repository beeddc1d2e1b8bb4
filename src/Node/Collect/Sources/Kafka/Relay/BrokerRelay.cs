using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using Confluent.Kafka;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Kafka.Relay;

/// <summary>Opens the broker connections of one consumer, with TLS, and relays them to librdkafka through socket
/// pairs. librdkafka decompresses whatever it receives, so the size must be checked before. Thread-safe.</summary>
/// <param name="tls">Null for connections without TLS. Its files are read for each connection.</param>
/// <param name="waitMax">The longest that a fetch response waits for memory.</param>
/// <seealso href="docs/decisions/0065-kafka.md"/>
internal sealed class BrokerRelay(TlsOptions? tls, FetchedMemory memory, TimeSpan waitMax, TimeProvider time)
    : IDisposable
{
    /// <summary>The timeout for connecting and for the TLS handshake together.</summary>
    public static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(20);

    /// <summary>While no broker works, librdkafka reconnects 20 times a second. That many handshakes would take a fifth
    /// of a core.</summary>
    private static readonly TimeSpan TlsRetryDelay = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentDictionary<Task, bool> _connections = new();

    /// <summary>The last failure of each broker, until it is taken.</summary>
    private readonly ConcurrentDictionary<string, Error> _failures = new();

    public RefusedBatches Refused { get; } = new();

    /// <summary>Replaces a new socket of librdkafka with one that leads to the broker through this relay.</summary>
    /// <param name="broker">The broker as <c>host:port</c>.</param>
    /// <returns>0, or an errno.</returns>
    public int Connect(int descriptor, string broker)
    {
        var error = SocketPair.TryReplace(descriptor, out var library);
        if (library is null) return error;
        var connection = Task.Run(() => RunAsync(library, broker));
        _connections[connection] = true;
        _ = connection.ContinueWith(ended => _connections.TryRemove(ended, out _), TaskScheduler.Default);
        return 0;
    }

    /// <summary>Passes on why connections have failed. librdkafka only sees that they were closed.</summary>
    public void TakeFailures(Action<Error> report)
    {
        if (_failures.IsEmpty) return;
        foreach (var broker in _failures.Keys)
            if (_failures.TryRemove(broker, out var failure)) report(failure);
    }

    /// <remarks>The consumer must be disposed first.</remarks>
    public void Dispose()
    {
        _stop.Cancel();
        Task.WhenAll(_connections.Keys).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
        _stop.Dispose();
        memory.Clear();
    }

    private async Task RunAsync(Stream library, string broker)
    {
        await using (library)
        {
            if (await RelayAsync(library, broker) is not { } failure) return;
            _failures[broker] = new Error(failure.Code, $"{broker}: {failure.Reason}");
            if (failure.Code == ErrorCode.Local_Ssl) await Task.Delay(TlsRetryDelay, time, _stop.Token);
        }
    }

    /// <returns>Null if an open connection was closed. librdkafka decides whether that is an error.</returns>
    private async Task<Error?> RelayAsync(Stream library, string broker)
    {
        var (remote, failure) = await OpenAsync(broker);
        if (remote is null) return failure;
        try
        {
            await using (remote)
            {
                await new RelayedConnection(library, remote, memory, waitMax, Refused).RunAsync(_stop.Token);
            }
        }
        catch (Exception failed) when (failed is InvalidDataException or OutOfMemoryException)
        {
            return new Error(ErrorCode.Local_Transport, failed.Message);
        }
        catch (Exception failed) when (failed is IOException or AuthenticationException)
        {
            // With TLS 1.3, a broker rejects a client's certificate only after the handshake.
            if (FailureText.Find<CryptographicException>(failed) is not null)
                return new Error(ErrorCode.Local_Ssl, FailureText.Of(failed));
        }

        return null;
    }

    private async Task<(Stream? Stream, Error? Failure)> OpenAsync(string broker)
    {
        using var timeout = new CancellationTokenSource(ConnectTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token, timeout.Token);
        var colon = broker.LastIndexOf(':');
        var host = broker[..colon].Trim('[', ']');
        var port = int.Parse(broker.AsSpan(colon + 1), CultureInfo.InvariantCulture);
        var code = ErrorCode.Local_Transport;
        try
        {
            var options = tls is null ? null : new TlsMaterial(tls).ToClientOptions();
            var stream = await Dialer.DialAsync(new DnsEndPoint(host, port), tick: null, either.Token);
            if (options is null) return (stream, null);
            code = ErrorCode.Local_Ssl;
            options.TargetHost ??= host;
            return (await Dialer.SecureAsync(stream, options, either.Token), null);
        }
        catch (ComponentException unreadable)
        {
            return (null, new Error(ErrorCode.Local_Ssl, unreadable.Message));
        }
        catch (Exception failed) when (failed is SocketException or IOException or AuthenticationException)
        {
            return (null, new Error(code, FailureText.Of(failed)));
        }
        catch (OperationCanceledException)
        {
            return (null, new Error(ErrorCode.Local_TimedOut, $"no response within {ConnectTimeout.TotalSeconds} s"));
        }
    }
}
