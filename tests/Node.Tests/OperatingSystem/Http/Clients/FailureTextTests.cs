using Weir.Node.OperatingSystem.Http.Clients;

namespace Weir.Node.Tests.OperatingSystem.Http.Clients;

public sealed class FailureTextTests
{
    [Fact]
    public void A_name_that_cannot_be_resolved_is_said_to_be_one()
    {
        var fault = new HttpRequestException(HttpRequestError.NameResolutionError, "try again (loki:3100)");

        Assert.Equal("the host name cannot be resolved: try again (loki:3100)", FailureText.Of(fault));
    }
}
