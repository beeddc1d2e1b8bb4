using System.Globalization;
using System.Net.Sockets;
using System.Security.Authentication;
using RabbitMQ.Client.Events;
using RabbitMQ.Client.Exceptions;
using Weir.Node.Platform.Http.Clients;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.RabbitMq;

/// <summary>What goes wrong between a node and its broker, in words that say what to do. Never a secret.</summary>
internal static class BrokerFault
{
    public const ushort AccessRefused = 403;
    public const ushort NotFound = 404;
    public const ushort PreconditionFailed = 406;
    public const ushort NotAllowed = 530;

    /// <summary>Whether an exception tells of the broker or the way to it, and of no bug.</summary>
    public static bool IsOne(Exception exception) => exception is RabbitMQClientException or IOException
        or SocketException or TimeoutException or AuthenticationException or CredentialException
        or UnauthorizedAccessException or ComponentException or ObjectDisposedException or OperationCanceledException;

    public static string Describe(Exception fault, BrokerAddress address)
    {
        var chain = ChainOf(fault).ToArray();
        if (chain.OfType<PossibleAuthenticationFailureException>().Any())
        {
            return $"{address} rejected the credentials; check the user name and the password of the cluster block "
                + "(username, password or password_file), and that the user exists on the broker";
        }

        if (chain.OfType<OperationInterruptedException>().FirstOrDefault()?.ShutdownReason is { } closed)
            return Describe(closed, address);
        if (chain.OfType<AuthenticationException>().FirstOrDefault() is { } tls)
            return $"TLS with {address} failed: {FailureText.Of(tls)}; check tls_config (ca_file, server_name)";
        if (chain.OfType<SocketException>().FirstOrDefault() is { } socket)
        {
            return $"{address} cannot be reached: {socket.Message}; check that the broker is running and that the "
                + "address is correct";
        }

        return $"{address}: {chain[^1].Message}";
    }

    public static string Describe(ShutdownEventArgs closed, BrokerAddress address) =>
        closed.ReplyCode is NotAllowed or AccessRefused
            ? $"{address} denies access to the virtual host \"{address.VirtualHost}\"; create it (rabbitmqctl "
                + "add_vhost), grant the user permissions (rabbitmqctl set_permissions), or change the path of the "
                + "broker's URL"
            : $"{address}: {closed.ReplyText}";

    /// <summary>The largest message that the broker takes, when it has closed a channel for a larger one:
    /// <c>message size 9 is larger than configured max size 8</c>.</summary>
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
