using Weir.Node.Operate.Errors;
using Weir.Node.Operate.Search;
using Weir.Node.Watch.Services;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Services;

public sealed class DeployTests
{
    [Fact]
    public void A_rollout_is_one_entry_and_a_second_attempt_is_another()
    {
        var rows = Rollouts.Merge(
        [
            ("a", Create(1, "41", "42")), ("a", Create(2, "42", "41")), ("a", Create(3, "41", "42")),
            ("b", Create(4, "41", "42")), ("c", Create(7200, "40", "42")), ("d", new Deploy()),
        ]);

        Assert.Equal(["api:42 3", "api:41 1", "api:42 1"], rows.Select(row => $"{row.ToImage} {row.HostCount}"));
    }

    /// <summary>The deploy is at second 1000.</summary>
    [Theory]
    [InlineData("api", "web-1", "shop", 1040, 0, true)]
    [InlineData("shop-api-1", "", "", 1040, 0, true)]
    [InlineData("api", "web-1", "shop", 1040, 1001, false)]
    [InlineData("api", "web-1", "shop", 990, 0, false)]
    [InlineData("api", "web-1", "shop", 2801, 0, false)]
    [InlineData("api", "web-1", "blog", 1040, 0, false)]
    [InlineData("api", "web-2", "shop", 1040, 0, false)]
    [InlineData("db", "web-1", "shop", 1040, 0, false)]
    public void An_error_names_a_recent_deploy_of_its_service_if_the_history_is_older(
        string service, string host, string project, long first, long readFrom, bool isNamed)
    {
        var deploys = new FleetDeploys([("web-1", Create(1000, "41", "42"))], ["web-1", "web-2"]);
        var kind = new ErrorKind
        {
            Service = service, First = first * UnixNanoseconds.PerSecond, FirstOrigin = new(host, project, ""),
        };

        var text = deploys.DescribeOnset(kind, readFrom * UnixNanoseconds.PerSecond);

        Assert.Equal(isNamed ? "first seen 40 s after shop/api changed from api:41 to api:42" : null, text);
    }

    [Theory]
    [InlineData(5000, "after")]
    [InlineData(1000, null)]
    public async Task The_whole_history_decides_and_is_read_once(long storedFirstMs, string? deploy)
    {
        var mentions = new DeployMentions(new ManualTime());
        var error = new ErrorAnswer("id", "api", "", "", "error", 1, 0, [], 5000, 5000, "new") { Deploy = "after" };
        var reads = 0;

        await mentions.VerifyAsync([error], ReadAllAsync);
        var listed = await mentions.VerifyAsync([error, error with { Id = "other", Deploy = null }], ReadAllAsync);

        Assert.Equal((deploy, 1), (listed[0].Deploy, reads));

        Task<IReadOnlyList<ErrorAnswer>> ReadAllAsync(string filter)
        {
            reads++;
            return Task.FromResult<IReadOnlyList<ErrorAnswer>>([error with { FirstMs = storedFirstMs }]);
        }
    }

    internal static Deploy Create(long second, string from, string to) => new()
    {
        Project = "shop", Service = "api", Container = "shop-api-1", At = second * 1000,
        From = new() { Image = $"api:{from}", ImageId = from }, To = new() { Image = $"api:{to}", ImageId = to },
    };
}
