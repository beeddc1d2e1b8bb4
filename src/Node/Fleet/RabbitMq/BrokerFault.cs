using System.Globalization;
using System.Net.Sockets;
using System.Security.Authentication;
using RabbitMQ.Client.Events;
using RabbitMQ.Client.Exceptions;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Fleet.RabbitMq;

/// <summary>Classifies the failures between a node and its broker. The faults contain no secret.</summary>
internal static class BrokerFault
{
    public const ushort AccessRefused = 403;
    public const ushort NotFound = 404;
    public const ushort PreconditionFailed = 406;
    public const ushort NotAllowed = 530;

    /// <summary>Whether an exception is a failure of the broker or the connection to it, rather than a bug.</summary>
    public static bool IsOne(Exception exception) => exception is RabbitMQClientException or IOException
        or SocketException or TimeoutException or AuthenticationException or CredentialException
        or UnauthorizedAccessException or ComponentException or ObjectDisposedException or OperationCanceledException;

    public static Fault Classify(Exception fault, BrokerAddress address)
    {
        var chain = ChainOf(fault).ToArray();
        if (chain.OfType<PossibleAuthenticationFailureException>().Any())
            return BrokerFaults.CredentialsRejected.Create(address.ToString());
        if (chain.OfType<OperationInterruptedException>().FirstOrDefault()?.ShutdownReason is { } closed)
            return Classify(closed, address);
        if (chain.OfType<AuthenticationException>().FirstOrDefault() is { } tls)
            return BrokerFaults.TlsFailed.Create(address.ToString()).With("error", FailureText.Of(tls));
        return BrokerFaults.Unreachable.Create(address.ToString())
            .With("error", (chain.OfType<SocketException>().FirstOrDefault() ?? chain[^1]).Message);
    }

    public static Fault Classify(ShutdownEventArgs closed, BrokerAddress address) =>
        closed.ReplyCode is NotAllowed or AccessRefused
            ? BrokerFaults.AccessDenied.Create(address.ToString()).With("vhost", address.VirtualHost)
            : BrokerFaults.Unreachable.Create(address.ToString()).With("error", closed.ReplyText);

    /// <summary>Extracts the broker's size limit from the reason for which it closed a channel, such as <c>message size
    /// 9 is larger than configured max size 8</c>. Returns null for other reasons.</summary>
    public static long? MessageBytesMaxIn(ShutdownEventArgs? closed)
    {
        const string Limit = " max size ";
        if (closed is not { ReplyCode: PreconditionFailed, ReplyText: var text }) return null;
        var at = text.IndexOf(Limit, StringComparison.Ordinal);
        return at >= 0 && long.TryParse(text.AsSpan(at + Limit.Length), CultureInfo.InvariantCulture, out var bytes)
            ? bytes : null;
    }

    private static IEnumerable<Exception> ChainOf(Exception? fault)
    {
        for (; fault is not null; fault = fault.InnerException) yield return fault;
    }
}
