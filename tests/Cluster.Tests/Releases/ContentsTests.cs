namespace Weir.Cluster.Tests.Releases;

/// <summary>What the last release has is still there. More may be added.</summary>
public sealed class ContentsTests
{
    [Fact]
    public void Commands_and_their_flags_stay() => AssertKept("commands", build => build.ListCommands());

    [Fact]
    public void Names_of_metrics_stay() => AssertKept("metrics", build => build.ListMetricNames());

    private static void AssertKept(string list, Func<BuildContents, IEnumerable<(string, string)>> contentsOf)
    {
        if (LastRelease.BuildToRecord is { } released) LastRelease.Write(list, contentsOf(new BuildContents(released)));

        LastRelease.AssertKept(list, contentsOf(new BuildContents(AppContext.BaseDirectory)));
    }
}
