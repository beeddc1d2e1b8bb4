using System.Net;
using Weir.Node.OperatingSystem.Http.Clients;

namespace Weir.Node.Tests.OperatingSystem.Http.Clients;

public sealed class CommandProxyTests
{
    private static readonly Uri Address = new("http://proxy.test:3128");

    [Theory]
    [InlineData("http://127.0.0.1:12345", false)]
    [InlineData("https://127.0.1.1", false)]
    [InlineData("http://[::1]:12345", false)]
    [InlineData("http://[::ffff:127.0.0.2]:12345", false)]
    [InlineData("http://0.0.0.0:12345", false)]
    [InlineData("http://[::]:12345", false)]
    [InlineData("http://LocalHost.:12345", false)]
    [InlineData("http://weir.localhost", false)]
    [InlineData("http://192.0.2.1:12345", true)]
    [InlineData("https://localhost.example", true)]
    [InlineData("http://127.0.0.1.example", true)]
    public void Only_other_hosts_are_reached_through_the_proxy(string node, bool isProxied)
    {
        var proxy = new CommandProxy(new WebProxy(Address));

        Assert.Equal(!isProxied, proxy.IsBypassed(new Uri(node)));
        Assert.Equal(isProxied ? Address : null, proxy.GetProxy(new Uri(node)));
    }

    [Fact]
    public void The_exceptions_of_the_environment_still_apply()
    {
        var proxy = new CommandProxy(new WebProxy(Address) { BypassList = ["internal"] });

        Assert.True(proxy.IsBypassed(new Uri("http://weir.internal")));
    }

    [Fact]
    public void Commands_use_this_proxy()
    {
        using var handler = Dialer.CreateHandler();

        Assert.IsType<CommandProxy>(handler.Proxy);
    }
}
