using System.Net;
using Weir.Node.Deliver.Destinations;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Routing.Configuration.Http;

namespace Weir.Node.Tests.Deliver.Destinations;

public sealed class OwnStoreTests
{
    private const string Push = "/loki/api/v1/push";

    [Theory]
    [InlineData("127.0.0.1:12345", "http://127.0.0.1:12345", "http://127.0.0.1:12345")]
    [InlineData("0.0.0.0:12345", "http://localhost:12345", "http://127.0.0.1:12345")]
    [InlineData("[::]:12345", "https://[::1]:12345", "https://[::1]:12345")]
    [InlineData("[::]:12345", "http://[::]:12345", "http://127.0.0.1:12345")]
    public void A_push_to_the_own_listener_carries_the_token(string listener, string origin, string dialed)
    {
        var server = Authorize(listener, origin + Push);

        Assert.Equal(("Bearer own", dialed + Push), (server.Headers["Authorization"], server.Url.AbsoluteUri));
    }

    [Theory]
    [InlineData("127.0.0.1:12345", "http://127.0.0.1:3100" + Push, "")]
    [InlineData("127.0.0.1:12345", "http://127.0.0.2:12345" + Push, "")]
    [InlineData("0.0.0.0:12345", "http://[::1]:12345" + Push, "")]
    [InlineData("0.0.0.0:12345", "http://192.0.2.1:12345" + Push, "")]
    [InlineData("0.0.0.0:12345", "http://loki:12345" + Push, "")]
    [InlineData("127.0.0.1:12345", "http://127.0.0.1:12345/loki/api/v1/../../../-/reload", "")]
    [InlineData("127.0.0.1:12345", "http://127.0.0.1:12345" + Push, "http://proxy:3128")]
    public void No_other_request_carries_it(string listener, string url, string proxy) =>
        Assert.Empty(Authorize(listener, url, proxy).Headers);

    private static LokiServerOptions Authorize(string listener, string url, string proxy = "") => OwnStore.Authorize(
        new LokiServerOptions { Url = new Uri(url) }, new ProxyOptions { Url = proxy }, [IPEndPoint.Parse(listener)],
        "own");
}
