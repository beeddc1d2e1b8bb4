using Weir.Node.Fleet.Cluster.Hosts;

namespace Weir.Node.Tests.Fleet.Cluster;

public sealed class OperatorProxyTests
{
    [Theory]
    [InlineData(HttpRequestError.NameResolutionError, true)]
    [InlineData(HttpRequestError.ConnectionError, true)]
    [InlineData(HttpRequestError.SecureConnectionError, true)]
    [InlineData(HttpRequestError.ProxyTunnelError, true)]
    [InlineData(HttpRequestError.ResponseEnded, false)]
    [InlineData(HttpRequestError.HttpProtocolError, false)]
    [InlineData(HttpRequestError.Unknown, false)]
    public void A_change_goes_to_another_writer_only_if_the_first_cannot_have_got_it(
        HttpRequestError error, bool isRepeated) =>
        Assert.Equal(isRepeated, OperatorProxy.WasNotSent(new HttpRequestException(error)));
}
