using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Filters;

namespace Weir.Routing.Tests.Expressions.Filters;

public sealed class PodNamesTests
{
    [Theory]
    [InlineData("cart-6d4cf56db6-x7k2p", "cart")]
    [InlineData("cart-x7k2p", "cart")]
    [InlineData("cart-29979360-x7k2p", "cart")]
    [InlineData("cart-12", "cart")]
    [InlineData("cart", "cart")]
    [InlineData("cart-api-6d4cf56db6-x7k2p", "cart-api")]
    [InlineData("cart-bff-x7k2p", "cart-bff")]
    [InlineData("cart-exporter-x7k2p", "cart-exporter")]
    [InlineData("cart-2-6d4cf56db6-x7k2p", "cart-2")]
    [InlineData("cart-httpd-x7k2p", "cart-httpd")]
    [InlineData("cart-mssql-29979360-x7k2p", "cart-mssql")]
    [InlineData("cart-db-0", "cart-db")]
    [InlineData("cart-redis", "cart-redis")]
    [InlineData("c.rt-0", "c.rt")]
    public void A_pod_belongs_to_one_workload_and_only_that_filter_selects_it(string pod, string workload)
    {
        Assert.Equal(workload, PodNames.GetWorkload(pod));
        Assert.Equal(workload, PodNames.GetWorkloadOfGroup(PodNames.GetGroup(pod)));
        foreach (var other in (string[])[workload, "cart", "cart-api", "c.rt"])
            Assert.Equal(other == workload, Selects(PodNames.CreateFilter("shop", other), $"namespace=shop pod={pod}"));
        Assert.False(Selects(PodNames.CreateFilter("blog", workload), $"namespace=shop pod={pod}"));
    }

    [Fact]
    public void A_long_name_is_found_wherever_Kubernetes_cuts_it()
    {
        for (var length = 46; length <= 63; length++)
        {
            var workload = new string('a', length);
            var pod = $"{workload}-6d4cf56db6-"[..58] + "x7k2p";

            Assert.True(Selects(PodNames.CreateFilter("shop", workload), $"namespace=shop pod={pod}"), pod);
        }
    }

    [Theory]
    [InlineData("namespace=shop pod=cart-0 container=app", "shop/cart", "app")]
    [InlineData("namespace=shop pod=cart-0 container=app service_name=app project=p", "shop/cart", "app")]
    [InlineData("namespace=shop pod=cart-0 container=cart", "shop/cart", null)]
    [InlineData("namespace=shop pod=cart-0 container=app app=store", "shop/store", null)]
    [InlineData("namespace=shop pod=cart-0 container=app service_name=store", "shop/store", null)]
    [InlineData("namespace=shop container=app service_name=cart", "shop/cart", null)]
    [InlineData("namespace=kube-system pod=etcd-node-1 container=etcd node=node-1", "kube-system/etcd", null)]
    [InlineData("namespace=shop job=kubernetes-events", "/kubernetes-events", null)]
    [InlineData("namespace=prod project=shop service=db container=db", "shop/db", null)]
    [InlineData("namespace=prod service=db container=shop-db-1", "/db", null)]
    [InlineData("pod=cart-0 container=app", "/app", null)]
    public void The_pod_names_a_service_in_the_place_of_its_container(string labels, string row, string? former)
    {
        var stream = Parse(labels);

        var origin = ServiceOrigin.Read(ServiceName.OfErrors(stream), stream);

        Assert.Equal((row, former), ($"{origin.Project}/{origin.Name}", ServiceName.FindFormer(stream)));
        Assert.True(Selects($"service={origin.Name} service={former ?? origin.Name}", labels));
        Assert.False(Selects("service=other", labels));
    }

    [Theory]
    [InlineData("load-orders-q10avcet", "load-orders")]
    [InlineData("load-orders-qoeavcet", "load-orders")]
    [InlineData("runner-t1ab2cde-project-7-concurrent-0-0k3xuw9a", "runner-t1ab2cde-project-7-concurrent-0")]
    [InlineData("warehouse-nightly-load-orders-from-the-european-region-a1bcdfg2",
        "warehouse-nightly-load-orders-from-the-european-region")]
    [InlineData("shop-main-129-69b72-v2mnc-x7k2p", "shop-main")]
    [InlineData("etl-pt2l6-load-orders-1234567890", "etl")]
    [InlineData("build-x7k2p-clone-pod", "base")]
    [InlineData("spark-pi-8f3a1b9c2d4e5f60-driver", "base")]
    [InlineData("ci-1234-lint", "base")]
    [InlineData("shop-frontend", "shop-frontend")]
    [InlineData("shop-checkout", "shop-checkout")]
    [InlineData("shop-worker01", "shop-worker01")]
    [InlineData("test-nginx-v2", "test-nginx-v2")]
    [InlineData("neo4j", "neo4j")]
    [InlineData("toolbox", "toolbox")]
    public void Pods_without_a_controller_share_a_service_and_keep_their_released_name(string pod, string service)
    {
        var labels = $"namespace=shop pod={pod} container=base";
        var pattern = PodNames.CreatePattern(service, [PodNames.GetGroup(pod)]);

        Assert.Equal(service, ServiceName.OfErrors(Parse(labels)));
        Assert.True(Selects($"service={service} service=base service={PodNames.GetFormerWorkload(pod)}", labels));
        Assert.True(Selects($"pod=~{LogFilter.Quote(pattern)}", labels));
    }

    [Fact]
    public void The_runs_of_a_task_are_one_group_apart_from_a_deployment_of_that_name()
    {
        Assert.Equal(PodNames.GetGroup("load-q10avcet"), PodNames.GetGroup("load-0k3xuw9a"));
        Assert.NotEqual(PodNames.GetGroup("load-q10avcet"), PodNames.GetGroup("load-6d4cf56db6-x7k2p"));
    }

    [Fact]
    public void Words_of_eight_letters_are_no_ids_and_few_ids_are_words()
    {
        const string Words = "checkout payments shipping accounts sessions invoices loadtest metabase sentinel jumphost"
            + " webhooks notebook watchdog snapshot blackbox rabbitmq keycloak";
        var random = new Random(1);
        var ids = Enumerable.Range(0, 20_000).Select(_ => random.GetString("abcdefghijklmnopqrstuvwxyz0123456789", 8));

        Assert.All(Words.Split(' '), word => Assert.Null(PodNames.FindTask($"shop-{word}")));
        Assert.InRange(ids.Count(id => PodNames.GetWorkload($"load-{id}") != "load"), 0, 30);
    }

    [Theory]
    [InlineData("namespace=shop pod=store-checkout container=base", "store-checkout", "store")]
    [InlineData("namespace=shop pod=store-checkout container=base app=pay", "pay", "store")]
    [InlineData("namespace=shop pod=store-frontend container=base", "store-frontend", null)]
    [InlineData("namespace=shop pod=toolbox container=base app=tools", "tools", null)]
    public void A_pod_that_was_mistaken_for_a_task_keeps_that_name_too(string labels, string name, string? former)
    {
        var stream = Parse(labels);

        var identity = ServiceIdentity.Read(stream, PodLabels.GetPod(stream, default));

        Assert.Equal((name, former), (identity.Name, ServiceIdentity.FindFormerWorkload(stream, default)));
    }

    private static bool Selects(string filter, string labels) => LogFilter.Parse(filter).MatchesLabels(Parse(labels));

    private static LabelSet Parse(string labels) => new LabelSets().Of(
        labels.Split(' ').Select(pair => pair.Split('=')).ToDictionary(pair => pair[0], pair => pair[1]));
}
