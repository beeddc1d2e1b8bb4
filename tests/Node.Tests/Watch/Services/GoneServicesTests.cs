using Weir.Node.OperatingSystem.Terminal;
using Weir.Node.Watch.Services;
using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Tests.Watch.Services;

public sealed class GoneServicesTests
{
    [Theory]
    [InlineData(80, false)]
    [InlineData(null, true)]
    public void A_terminal_folds_deleted_pods_and_a_pipe_keeps_them(int? width, bool hasAllRows)
    {
        var pods = Enumerable.Range(0, 25).Select(i => Read("shop", $"probe{i}x"));
        var rows = List(Watch(""), [Read("shop", "cart"), .. pods]);
        using var output = new StringWriter();

        new ServicePrinter(new Screen(output, width, HasColour: false)).PrintList(new(rows, 0, [], []));

        Assert.Equal((26, 25), (rows.Count, rows.Count(row => row.IsGone)));
        Assert.Contains("cart", $"{output}", StringComparison.Ordinal);
        Assert.Equal(hasAllRows, $"{output}".Contains("probe7x", StringComparison.Ordinal));
        Assert.Equal(!hasAllRows, $"{output}".Contains("\n25 ", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", "ci", true)]
    [InlineData("shop", "ci", false)]
    [InlineData("shop", "shop", true)]
    public void Only_a_watcher_of_its_namespace_knows_that_a_pod_is_gone(string watched, string space, bool isGone) =>
        Assert.Equal(isGone, List(Watch(watched), [Read(space, "probe")]).Exists(row => row.IsGone));

    [Fact]
    public void A_pod_keeps_its_row_with_lines_errors_or_a_backlog_or_without_an_answer()
    {
        var probe = Read("shop", "probe");
        var silent = new ServiceReport { WatchedNamespaces = { "" }, UncheckedPlatforms = { PlatformKind.Kubernetes } };
        ServicePart[] active =
            [new(probe) { LinesPerMinute = 1 }, new(probe) { Errors = { 1 } }, new(probe) { BacklogLines = 1 }];

        Assert.All(active, part => Assert.DoesNotContain(List(Watch(""), [part]), row => row.IsGone));
        Assert.DoesNotContain(List(silent, [probe]), row => row.IsGone);
        Assert.DoesNotContain(List(new ServiceReport(), [probe]), row => row.IsGone);
    }

    [Fact]
    public void A_removed_container_is_gone_and_a_quiet_file_is_not()
    {
        var file = new ServicePart { Name = "backup", IsRead = true, LinesPerMinute = 0 };
        var removed = new ServicePart(file) { Name = "import", ContainerLabels = { "import" } };
        var report = new ServiceReport
        {
            CheckedPlatforms = { PlatformKind.Containers }, Services = { file, removed },
        };

        Assert.Equal("import", Assert.Single(List(report, []), row => row.IsGone).Name);
    }

    private static ServiceReport Watch(string space) => new()
    {
        WatchedNamespaces = { space },
        Services = { WorkloadParts.Create(WorkloadRowTests.Run("shop", "cart", "app", "cart"), [], [], "") },
    };

    private static ServicePart Read(string space, string pod) => new(new PartKey(space, pod, pod).CreatePart())
    {
        ProjectLabel = PodLabels.Namespace, IsRead = true, LinesPerMinute = 0,
    };

    private static List<ServiceRow> List(ServiceReport platform, List<ServicePart> lines) => ServiceRows.Merge(
        [new("watch", platform), new("agent", new() { Services = { lines } })], [], false);
}
