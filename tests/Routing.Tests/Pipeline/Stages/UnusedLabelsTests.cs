using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Routing.Tests.Pipeline.Stages;

/// <summary>A label that a later stage removes is not set, unless a stage in between could see it.</summary>
public sealed class UnusedLabelsTests
{
    private static readonly IStageOptions[] SetsCity =
    [
        new Extract("city", "Oslo"),
        new LabelsOptions { Values = new Dictionary<string, string?> { ["city"] = null } },
    ];

    private static readonly LabelDropOptions DropsCity = new() { Values = ["city"] };

    [Theory]
    [InlineData("app=x")]
    [InlineData("app=x city=Rome")]
    public void The_label_is_gone_whether_or_not_the_entry_came_with_it(string labels)
    {
        Assert.Equal("app=x", new StageRig([.. SetsCity, DropsCity]).One("line", labels).Labels);
        var keepsApp = new LabelKeepOptions { Values = ["app"] };
        Assert.Equal("app=x", new StageRig([.. SetsCity, keepsApp]).One("line", labels).Labels);
    }

    [Fact]
    public void A_selector_in_between_sees_the_label()
    {
        var match = new MatchOptions { Selector = "{city=\"Oslo\"}", Action = MatchAction.Drop };

        Assert.Empty(new StageRig([.. SetsCity, match, DropsCity]).Lines("line"));
    }

    [Fact]
    public void A_tenant_stage_in_between_sees_the_label()
    {
        var rig = new StageRig([.. SetsCity, new TenantStageOptions { Label = "city" }, DropsCity]);

        Assert.Equal("__tenant_id__=Oslo", rig.One("line").Labels);
    }

    [Fact]
    public void A_removal_that_only_some_lines_pass_does_not_count()
    {
        var some = new MatchOptions { Selector = "{app=\"x\"}", Stages = [DropsCity] };

        Assert.Equal("app=y city=Oslo", new StageRig([.. SetsCity, some]).One("line", "app=y").Labels);
    }
}
