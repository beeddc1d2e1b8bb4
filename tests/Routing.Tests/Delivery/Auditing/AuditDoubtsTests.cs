using Weir.Routing.Delivery.Auditing;

namespace Weir.Routing.Tests.Delivery.Auditing;

public sealed class AuditDoubtsTests
{
    [Theory]
    [InlineData("127.0.0.1:12345", true)]
    [InlineData("localhost:3100", true)]
    [InlineData("[::1]:12345", true)]
    [InlineData("0.0.0.0:12345", true)]
    [InlineData("10.0.0.1:12345", false)]
    [InlineData("loki", false)]
    public void Lines_that_another_writer_may_have_pushed_to_its_own_store_are_unknown(string host, bool isUnknown)
    {
        var finding = new AuditFinding("d", host, "", "{}", DateTimeOffset.UnixEpoch, Sent: 10, Lacking: 4, Doubled: 1);
        var coverage = new EndpointCoverage(0, 0, []) { IsPerWriter = EndpointCoverage.IsLoopback(host) };

        var (result, unknown) = new AuditDoubts([]).Separate(new AuditResult([finding], 10, ""), coverage);

        Assert.Equal(finding with { Lacking = isUnknown ? 0 : 4 }, Assert.Single(result.Findings));
        Assert.Equal(isUnknown ? (1, 6L) : (0, 10L), (unknown.Count, result.Lines));
    }
}
