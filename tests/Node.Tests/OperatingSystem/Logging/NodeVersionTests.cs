using Weir.Node.OperatingSystem.Logging;
using Weir.Support;

namespace Weir.Node.Tests.OperatingSystem.Logging;

public sealed class NodeVersionTests
{
    [Fact]
    public void The_version_is_that_of_the_packages_with_the_commit_where_there_is_one()
    {
        var hasCommit = Path.Exists(Path.Combine(Repository.Root, ".git"));

        Assert.Matches(hasCommit ? @"^\d+\.\d+\.\d+\+[0-9a-f]{7}$" : @"^\d+\.\d+\.\d+$", NodeVersion.Text);
        Assert.Contains(
            $"<Version>{NodeVersion.Number}</Version>",
            File.ReadAllText(Path.Combine(Repository.Root, "Directory.Build.props")));
    }
}
