using Weir.Node.Operate.Requests;

namespace Weir.Node.Tests.Operate.Requests;

public sealed class AdminAddressTests
{
    [Theory]
    [InlineData("http://web/-/ready", "http://web")]
    [InlineData("web:81/ready/", "http://web:81")]
    [InlineData("http://web/weir/-/healthy", "http://web/weir")]
    [InlineData("http://web/already", "http://web/already")]
    [InlineData("ready", "http://ready")]
    public void The_path_of_a_probe_is_dropped_and_a_prefix_stays(string address, string node) =>
        Assert.Equal($"{node}/-/ready", AdminAddress.Url(address, "/-/ready").ToString());
}
