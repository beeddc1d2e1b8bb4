using Weir.Node.Operate.Monitoring;

namespace Weir.Node.Tests.Operate.Monitoring;

public sealed class ForkBranchesTests
{
    private static readonly (string, string, string)[] Edges =
    [
        ("forked", "shared", "lines"), ("shared", "loki.write.main", "lines"), ("shared", "filter", "lines"),
        ("filter", "loki.write.archive", "lines"), ("direct", "filter", "lines"),
        ("direct", "loki.echo.debug", "lines"),
    ];

    [Theory]
    [InlineData("forked", "filter", "loki.write.archive")]
    [InlineData("forked", "shared", null)]
    [InlineData("forked", "loki.write.archive", null)]
    [InlineData("direct", "filter", null)]
    [InlineData("removed", "filter", null)]
    public void A_component_is_in_a_branch_if_the_source_has_another_way_to_a_destination(
        string source, string component, string? branch) =>
        Assert.Equal(branch, new ForkBranches(Edges).Find(source, component));
}
