using Weir.Node.Platform.Http.Certificates;
using Weir.Support;

namespace Weir.Node.Tests.Platform.Http.Certificates;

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
    [InlineData("127.16.0.0/12", "127.31.0.1", true)]
    [InlineData("127.16.0.0/12", "127.32.0.1", false)]
    [InlineData("127.16.0.0/12", "::1", false)]
    [InlineData("::/64", "::1", true)]
    public void A_subtree_permits_or_excludes_the_hosts_in_it(string subtree, string host, bool isInside)
    {
        Assert.Equal(isInside, NameConstraints.Allow(CompanyCertificates.EncodeConstraints([subtree], []), host));
        Assert.Equal(!isInside, NameConstraints.Allow(CompanyCertificates.EncodeConstraints([], [subtree]), host));
    }

    [Theory]
    [InlineData("logs.test", "127.0.0.1")]
    [InlineData("127.0.0.0/8", "loki")]
    public void Names_and_addresses_are_constrained_separately(string subtree, string host) =>
        Assert.True(NameConstraints.Allow(CompanyCertificates.EncodeConstraints([subtree], []), host));

    [Fact]
    public void A_damaged_extension_never_throws_and_a_cut_one_allows_nothing()
    {
        for (var seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            var extension = CompanyCertificates.EncodeConstraints(["logs.test", "127.0.0.0/8"], ["eu.logs.test"]);
            var host = seed % 2 == 0 ? "logs.test" : "127.0.0.1";
            Assert.False(NameConstraints.Allow(extension[..random.Next(extension.Length)], host), $"seed {seed}");

            extension[random.Next(extension.Length)] = (byte)random.Next(256);

            Assert.True(Record.Exception(() => NameConstraints.Allow(extension, host)) is null, $"seed {seed}");
        }
    }
}
