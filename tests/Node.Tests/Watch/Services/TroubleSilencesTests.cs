using Weir.Node.Watch.Services;
using Weir.Protocol.Cluster;

namespace Weir.Node.Tests.Watch.Services;

public sealed class TroubleSilencesTests
{
    /// <summary>The lines of the Compose service db have the name postgres.</summary>
    [Theory]
    [InlineData("service=db", true)]
    [InlineData("service=postgres", false)]
    [InlineData("node=web-1", true)]
    [InlineData("service=db project=blog", false)]
    [InlineData("alertname=OutOfMemoryKill service=db project=shop severity=warning", true)]
    [InlineData("alertname=ContainerErrors service=db", false)]
    [InlineData("alertname=ContainerDown", false)]
    public void A_trouble_is_silenced_by_the_labels_of_its_finding(string matchers, bool isSilenced)
    {
        var silence = new SilenceRecord { EndsAt = 2 };
        foreach (var pair in matchers.Split(' ').Select(text => text.Split('='))) silence.Matchers[pair[0]] = pair[1];
        var container = new InstancePart { Project = "shop", Owner = "db", Condition = ServiceCondition.Crashed };
        var part = new ServicePart { Project = "shop", Name = "postgres", Containers = { container } };

        Assert.Equal((isSilenced, false), (IsSilenced(now: 1), IsSilenced(now: 2)));

        bool? IsSilenced(long now) => ServiceRows.Merge(
            [new("web-1", new() { Services = { part } })], [], showsDetails: false,
            silences: new TroubleSilences([silence], now))[0].IsTroubleSilenced;
    }
}
