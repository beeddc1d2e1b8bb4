using Weir.Node.OperatingSystem;

namespace Weir.Node.Tests.OperatingSystem;

public sealed class HostNameTests
{
    [Theory]
    [InlineData(false, "web-1.example.com", null, "web-1.example.com", "web-1.example.com")]
    [InlineData(false, "web-1.example.com", "", "web-1.example.com", "web-1.example.com")]
    [InlineData(false, "alloy-x7k2p", "node-3.internal", "alloy-x7k2p", "node-3.internal")]
    [InlineData(true, "web-1.example.com", "node-3", "web-1", "web-1")]
    [InlineData(true, "Web-1", null, "Web-1", "Web-1")]
    public void Only_the_instance_of_the_full_form_follows_the_variable(
        bool isShort, string kernelName, string? variable, string value, string instance) => Assert.Equal(
        new HostName(value, instance),
        HostName.Create(isShort ? HostNameForm.Short : HostNameForm.Full, kernelName, variable));
}
