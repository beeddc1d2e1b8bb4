using Weir.Support;

namespace Weir.EndToEnd.Tests.Docker.Engines;

[Needs(Need.Docker26, Need.Prometheus)]
public sealed class ComposeExampleTests
{
    [Theory]
    [InlineData("standalone")]
    [InlineData("single")]
    [InlineData("fleet")]
    public Task An_example_delivers_across_a_recreation_and_raises_no_alarm(string example) =>
        IsolatedEngine.RunScriptAsync("deploy/compose/test.sh", example);
}
