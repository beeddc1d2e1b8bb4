using Weir.Node.OperatingSystem.Http.Certificates;
using Weir.Support;

namespace Weir.Node.Tests.OperatingSystem.Http.Certificates;

public sealed class NameConstraintsTests
{
    [Theory]
    [InlineData("logs.test", "logs.test", true)]
    [InlineData("logs.test", "EU.Logs.test.", true)]
    [InlineData("logs.test", "blogs.test", false)]
    [InlineData("logs.test", "loki", false)]
    [InlineData(".logs.test", "eu.logs.test", true)]
    [InlineData(".logs.test", "logs.test", false)]
    [InlineData("", "loki", true)]
    [InlineData("127.0.0.0/8", "loki", false)]
    public void A_subtree_excludes_the_hosts_in_it(string subtree, string host, bool isInside)
    {
        Assert.Equal(isInside, NameConstraints.Exclude(CompanyCertificates.EncodeConstraints([], [subtree]), host));
        Assert.Equal(isInside, NameConstraints.Exclude(
            CompanyCertificates.EncodeConstraints(["test"], ["other.test", subtree]), host));
        Assert.False(NameConstraints.Exclude(CompanyCertificates.EncodeConstraints([subtree], []), host));
    }

    [Fact]
    public void A_damaged_extension_never_throws_and_a_cut_one_allows_nothing()
    {
        for (var seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            var extension = CompanyCertificates.EncodeConstraints(["logs.test", "127.0.0.0/8"], ["eu.logs.test"]);
            var host = seed % 2 == 0 ? "logs.test" : "127.0.0.1";
            Assert.True(NameConstraints.Exclude(extension[..random.Next(extension.Length)], host), $"seed {seed}");

            extension[random.Next(extension.Length)] = (byte)random.Next(256);

            Assert.True(Record.Exception(() => NameConstraints.Exclude(extension, host)) is null, $"seed {seed}");
        }
    }
}
