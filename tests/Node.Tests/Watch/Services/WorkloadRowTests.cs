using Weir.Node.OperatingSystem.Terminal;
using Weir.Node.Watch.Services;
using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Tests.Watch.Services;

/// <summary>The reports of agents and of the node that watches the cluster, merged.</summary>
public sealed class WorkloadRowTests
{
    [Theory]
    [InlineData("store", "cart-6d4cf56db6-x7k2p", "cart")]
    [InlineData("store", "cart-77f9b8c5d4-bbbbb", "cart")] // gone
    [InlineData("cart", "cart-migration-x7k2p", "cart-migration")] // gone, with its Job
    [InlineData("store", "other-0", "other")]
    [InlineData("events-kafka", "events-kafka-0", "events")] // of an operator
    [InlineData("worker", "worker-2", "worker-2")] // a bare pod
    [InlineData("kafka", "", "events")]
    [InlineData("app", "", "app")] // several workloads have this container
    public void Lines_join_the_workload_of_their_pod(string name, string pod, string workload)
    {
        List<InstancePart> cluster =
        [
            .. Run("shop", "cart", "app", "cart-6d4cf56db6-x7k2p"), .. Run("shop", "events", "kafka", "events-kafka-0"),
            .. Run("shop", "worker-1", "app", "worker-1"), .. Run("shop", "worker-2", "app", "worker-2"),
            .. Run("blog", "cart", "kafka", "other-0"),
        ];

        foreach (var wanted in (string[])["", $"shop/{workload}", workload])
        {
            var rows = List(cluster, [Read("shop", name, pod)], wanted);

            var row = Assert.Single(rows, row => row.LinesPerMinute > 0);
            Assert.Equal(($"shop/{workload}", "agent"), (row.GetTitle(), Assert.Single(row.Hosts)));
        }
    }

    [Fact]
    public void Only_the_workload_and_its_finding_give_the_state_and_pods_are_listed_on_request()
    {
        List<InstancePart> cluster = [.. Run("shop", "cart", "app", "cart-0", "cart-1"), .. Run("blog", "cart", "app")];
        cluster[0].ReadyReplicas = 1;
        cluster[1].Condition = ServiceCondition.Crashing;
        var finding = new ServiceFinding("workload_stuck", "", "cart", "shop", "the summary", "", "the example");
        using var output = new StringWriter();

        var row = Assert.Single(List(cluster, [], "shop/cart", finding));
        new ServicePrinter(new Screen(output, 80, HasColour: false)).Print(new([row], 0, [], []), "shop/cart");

        Assert.Equal(["stuck", ""], List(cluster, [], "", finding).Select(known => known.Trouble));
        Assert.Equal(("stuck", 0), (row.Trouble, row.HostCount));
        Assert.Equal([false, true, true], row.Containers!.Select(instance => instance.IsOptional));
        Assert.Single(Assert.Single(List(cluster, [], "shop")).Containers!);
        Assert.Matches("(?s)^the summary.*the example.*1/2 ready.*cart-0 +node-1", $"{output}");
        Assert.Equal("shop/cart", Assert.Single(List([], [], "", finding)).GetTitle());
    }

    [Theory]
    [InlineData("", false, false, 0)]
    [InlineData("shop", false, false, 0)]
    [InlineData("shop/backup", false, false, 1)]
    [InlineData("", true, false, 1)]
    [InlineData("", false, true, 1)]
    public void A_job_has_a_row_by_name_with_lines_or_with_trouble(string wanted, bool logs, bool fails, int rows)
    {
        var job = Run("shop", "backup", "app");
        job[0].IsJudgedByName = true;
        job[0].Condition = fails ? ServiceCondition.Failed : ServiceCondition.Finished;

        Assert.Equal(rows, List(job, logs ? [Read("shop", "backup", "backup-x7k2p")] : [], wanted).Count);
    }

    [Fact]
    public void Ten_thousand_pods_join_a_thousand_workloads_in_a_small_report()
    {
        var cluster = Enumerable.Range(0, 1000).SelectMany(i =>
            Run($"n{i % 50}", $"w{i}", "app", [.. Enumerable.Range(0, 10).Select(pod => $"w{i}-{pod}")])).ToList();
        var lines = cluster.FindAll(WorkloadParts.IsPod).ConvertAll(pod => Read(pod.Project, "store", pod.Name));

        var rows = List(cluster, lines, "");

        Assert.Equal(Enumerable.Repeat<double?>(10, 1000), rows.Select(row => row.LinesPerMinute));
        Assert.InRange(WorkloadParts.Create(cluster, [], [], "app").Sum(part => part.CalculateSize()), 1, 300_000);
    }

    [Theory]
    [InlineData("", 2)]
    [InlineData("shop/load", 2)]
    [InlineData("shop/load-a1b2c3d4", 1)]
    [InlineData("load-a1b2c3d4", 1)]
    public void The_pods_of_a_task_share_a_row_and_each_can_be_selected(string wanted, int pods)
    {
        string[] names = ["load-a1b2c3d4", "load-e5f6g7h8"];
        var cluster = names.SelectMany(name => Run("shop", name, "base", name)).ToList();
        foreach (var workload in cluster.Where(WorkloadParts.IsWorkload))
        {
            workload.WorkloadKind = "Pod";
            workload.IsJudgedByName = true;
        }

        var finding = new ServiceFinding("workload_stuck", "", names[0], "shop", "", "", "");
        var row = Assert.Single(List(cluster, [Read("shop", "load", names[0])], wanted, finding));

        Assert.Equal(("load", pods, "stuck", 1.0), (row.Name, row.ContainerCount, row.Trouble, row.LinesPerMinute));
    }

    [Theory]
    [InlineData("load", "load-q10avcet", "load-q10avcet", true)]
    [InlineData("load", "load-q10avcet", "shop/load-q10avcet", true)]
    [InlineData("load", "load-q10avcet", "blog/load-q10avcet", false)]
    [InlineData("load", "load-q10avcet", "load-balancer", false)]
    [InlineData("main", "main-129-69b72-v2mnc-x7k2p", "main-129-69b72-v2mnc", true)]
    [InlineData("etl", "etl-pt2l6-load-orders-1234567890", "etl-pt2l6-load-orders", true)]
    [InlineData("base", "build-x7k2p-clone-pod", "build-x7k2p-clone-pod", true)]
    [InlineData("store-checkout", "store-checkout", "store", true)]
    [InlineData("store-frontend", "store-frontend", "store", false)]
    public void A_released_name_selects_the_row_of_its_lines(string name, string pod, string wanted, bool isFound)
    {
        var rows = List([], [Read("shop", name, pod), Read("shop", "cart", "cart-0")], wanted);

        Assert.Equal(isFound ? [name] : [], rows.Select(row => row.Name));
    }

    [Fact]
    public void Other_pods_do_not_pass_the_check_of_a_run_that_is_gone()
    {
        const string Wanted = "load-q10avcet";
        var cluster = WorkloadParts.Create(Run("shop", "load", "base", "load-0"), [], [], Wanted);
        var report = new ServiceReport { Services = { cluster, Read("shop", "load", Wanted) } };

        var rows = ServiceRows.Merge([new("node", report)], [], showsDetails: true, Wanted, isCheck: true);

        Assert.Single(rows);
        Assert.Equal(ExitCodes.Undecided, ServiceCheck.Decide(new(rows, 0, [], []), isNamed: true).ExitCode);
    }

    /// <returns>A workload and its pods.</returns>
    internal static List<InstancePart> Run(string space, string name, string alias, params string[] pods)
    {
        var common = new InstancePart
        {
            Platform = PlatformKind.Kubernetes, Project = space, Owner = name, State = "running",
            Condition = ServiceCondition.Up,
        };
        var workload = new InstancePart(common)
        {
            Name = $"deployment/{name}", WorkloadKind = "Deployment", Aliases = { alias },
            ReadyReplicas = pods.Length, WantedReplicas = pods.Length,
        };
        var own = pods.Select(pod => new InstancePart(common) { Name = pod, IsOptional = true, Node = "node-1" });
        return [workload, .. own];
    }

    private static ServicePart Read(string space, string name, string pod) =>
        new(new PartKey(space, name, PodNames.GetGroup(pod), PodNames.FindWorkload(pod, "agent") ?? "").CreatePart())
        {
            ProjectLabel = PodLabels.Namespace, IsRead = true, LinesPerMinute = 1,
        };

    private static List<ServiceRow> List(
        List<InstancePart> cluster, List<ServicePart> lines, string wanted, params ServiceFinding[] findings)
    {
        NodeServices[] nodes = [Answer("agent", lines), Answer("watch", WorkloadParts.Create(cluster, [], [], wanted))];
        return ServiceRows.Merge(nodes, findings, showsDetails: wanted.Length > 0, wanted);

        NodeServices Answer(string host, List<ServicePart> parts) =>
            new(host, new() { Services = { ServiceSelection.SelectCandidates(wanted, parts) } });
    }
}
