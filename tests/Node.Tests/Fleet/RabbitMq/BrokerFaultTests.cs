using System.Security.Authentication;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using RabbitMQ.Client.Exceptions;
using Weir.Node.Fleet.RabbitMq;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.RabbitMq;

public sealed class BrokerFaultTests
{
    [Fact]
    [Provokes("broker.tls_failed", "broker.access_denied")]
    public void A_failure_is_classified_by_its_type_and_reply_code_and_not_by_its_text()
    {
        Assert.True(BrokerAddress.TryParse("amqp://rabbit/logs", out var address, out _));
        Exception[] failures =
        [
            new AuthenticationException("untrusted"),
            new OperationInterruptedException(new ShutdownEventArgs(ShutdownInitiator.Peer, 530, "NOT_ALLOWED")),
            new OperationInterruptedException(new ShutdownEventArgs(ShutdownInitiator.Peer, 320, "TLS password")),
        ];

        Assert.Equal(
            ["broker.tls_failed", "broker.access_denied", "broker.unreachable"],
            failures.Select(failure => BrokerFault.Classify(new BrokerUnreachableException(failure), address).Code));
    }
}
