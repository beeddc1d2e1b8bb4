using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Weir.Node.Deliver.Store;
using Weir.Node.Operate.Errors;
using Weir.Node.Operate.Search;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.Tests.Fleet.Cluster;
using Weir.Node.Tests.Operate.Search;
using Weir.Node.Tests.OperatingSystem.Http.Server;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Node.Watch.Services;
using Weir.Protocol.Cluster;

namespace Weir.Node.Tests.Watch.Services;

/// <summary>The list, the log and the errors of workloads, with the labels of each chart.</summary>
[Trait("Kind", "Slow")]
public sealed class WorkloadLinesTests : SearchTrial
{
    private const string Suffix = "-6d4cf56db6-x7k2p";

    private readonly long _now = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();

    /// <param name="app">The application label: none, that of each workload, or one for all.</param>
    [Theory]
    [InlineData("weir", "", false)]
    [InlineData("weir", "", true)]
    [InlineData("promtail", "own", false)]
    [InlineData("promtail", "store", false)]
    [InlineData("promtail", "store", true)]
    [InlineData("monitoring", "", false)]
    [InlineData("monitoring", "", true)]
    [InlineData("monitoring", "own", false)]
    [InlineData("monitoring", "own", true)]
    [InlineData("monitoring", "store", true)]
    public async Task A_workload_has_its_replicas_and_sidecars_and_no_others(string chart, string app, bool isWatched)
    {
        await using var rig = await StartAsync(chart, app, isWatched);

        var all = (await GetAsync<ServiceList>(rig, "services/status")).Services;
        var row = Assert.Single((await GetAsync<ServiceList>(rig, "services/status?name=shop/cart")).Services);
        var filter = Uri.EscapeDataString(string.Join(' ', row.Filter!));
        var lines = (await GetAsync<LinesAnswer>(rig, $"logs?filter={filter}")).Lines;
        var error = Assert.Single((await GetAsync<ErrorsAnswer>(rig, $"logs/errors?filter={filter}")).Errors);

        var failing = all.Where(known => known.Errors == 1).Select(known => known.GetTitle());
        Assert.Equal(["shop/cart", "staging/cart", "shop/cart-api"], failing);
        Assert.Single(all, known => known.Name == "kubernetes-events");
        Assert.Equal(["ERROR denied", "proxied", "started"], lines.Select(line => line.Line));
        Assert.Equal(row.Name, error.Service);
        var kinds = (await GetAsync<ErrorsAnswer>(rig, "logs/errors")).Errors;
        Assert.Distinct(kinds.Select(kind => $"{kind.Id} {kind.ScopeFilter}"));
        Assert.Equal(("shop", 1, isWatched), (error.Scope, error.Count, error.Deploy is not null));
        Assert.Equal(isWatched ? (1, 1, 2) : (0, 0, 0), (row.Deploys!.Count, row.Events!.Count, row.Containers!.Count));
    }

    [Theory]
    [InlineData("weir")]
    [InlineData("monitoring")]
    public async Task The_name_and_the_error_id_of_a_container_still_select_its_workloads(string chart)
    {
        var earlier = OpenStore();
        Push(earlier, """{"container":"app"}""", (1, "ERROR denied"));
        await using var before = await ClusterRig.StartAsync(store: new StoreSearch(earlier, Labels));
        var id = (await GetAsync<ErrorsAnswer>(before, $"logs/errors?since={Sent}")).Errors[0].Id;
        await using var rig = await StartAsync(chart, "", isWatched: true);

        var byName = (await GetAsync<ErrorsAnswer>(rig, "logs/errors?filter=service=app")).Errors;
        var byId = (await GetAsync<ErrorsAnswer>(rig, $"logs/errors?id={id}")).Errors;

        Assert.Equal(
            ["shop/cart True", "shop/cart-api False", "staging/cart False"],
            byName.Select(row => $"{row.Scope}/{row.Service} {row.Deploy is not null}").Order(StringComparer.Ordinal));
        Assert.Equal(3, byId.Sum(row => row.Count));
        Assert.Equal(4, (await GetAsync<LinesAnswer>(rig, "logs?filter=service=cart")).Lines.Count);
        Assert.Equal(0, await RunAsync(rig, "services", "app"));
    }

    [Theory]
    [InlineData("weir")]
    [InlineData("monitoring")]
    public async Task A_reader_of_one_tenant_sees_no_other_namespace_and_nothing_that_is_watched(string chart)
    {
        const string Withheld = "shop|cart-api|cart:4|deployment/|node-1|warning";
        await using var rig = await StartAsync(chart, "", isWatched: true, hasTenants: true);
        await using var reader = await AdminRig.StartAsync(new LimitedRoutes(rig, "staging"));
        string[] names = ["", "cart", "app", "shop", "shop/cart", $"cart{Suffix}", "cart&check=true&brief=true"];

        foreach (var path in names.Select(name => $"/api/v1/services/status?name={name}"))
        {
            Assert.Matches(Withheld, await rig.Admin.Client.GetStringAsync(path));
            Assert.DoesNotMatch(Withheld, await reader.Client.GetStringAsync($"{path}&tenant=shop"));
        }

        foreach (var path in (string[])["services/status", "logs/errors", "logs"])
        {
            var answer = await reader.Client.GetStringAsync($"/api/v1/{path}?tenant=staging");
            Assert.Contains("cart", answer, StringComparison.Ordinal);
            Assert.DoesNotMatch(Withheld, answer);
        }
    }

    private static async Task<T> GetAsync<T>(ClusterRig rig, string path) =>
        JsonText.Read<T>(await rig.Admin.Client.GetByteArrayAsync($"/api/v1/{path}"));

    private async Task<ClusterRig> StartAsync(string chart, string app, bool isWatched, bool hasTenants = false)
    {
        var store = OpenStore();
        Log("shop", "cart", "-77f9b8c5d4-bbbbb", "app", 600, "started");
        Log("shop", "cart", Suffix, "envoy", 30, "proxied");
        Log("shop", "cart", Suffix, "app", 20, "ERROR denied");
        Log("shop", "cart-api", Suffix, "app", 15, "ERROR denied");
        Log("staging", "cart", Suffix, "app", 10, "ERROR denied");
        foreach (var space in (string[])["shop", "staging"])
            Add(new() { ["job"] = "kubernetes-events", ["namespace"] = space }, [], 5, $"name=cart{Suffix} kind=Pod");

        var rig = await ClusterRig.StartAsync(store: new StoreSearch(store, Labels));
        var watcher = new ScriptedWatcher(_now - 60_000, GetName);
        var reporter = new ServiceReporter(rig.Spool, rig.Delivery, store, TimeProvider.System)
        {
            ListPlatforms = () => isWatched ? [watcher] : [],
        };
        reporter.AddTo(rig.Part.Service);
        rig.Part.Participation.Presence.RefreshNow();
        await rig.UntilAsync("/api/v1/services/status", list => list.GetProperty("services").EnumerateArray()
            .Count(row => $"{row.GetProperty("errors")}" == "1") == 3);
        return rig;

        string? GetName(string workload) => app switch { "" => null, "own" => workload, _ => app };

        void Log(string space, string workload, string suffix, string container, int age, string line)
        {
            var labels = new Dictionary<string, string> { ["namespace"] = space, ["container"] = container };
            var metadata = new Dictionary<string, string>();
            (chart == "monitoring" ? metadata : labels)["pod"] = workload + suffix;
            if (GetName(workload) is { } name) labels[chart == "promtail" ? "app" : "app_kubernetes_io_name"] = name;
            if (chart == "monitoring") labels["service_name"] = GetName(workload) ?? container;
            Add(labels, metadata, age, line);
        }

        void Add(Dictionary<string, string> stream, Dictionary<string, string> metadata, int age, string line)
        {
            object[][] values = [[$"{_now - age * 1000}000000", line, metadata]];
            var json = JsonSerializer.SerializeToUtf8Bytes(new { streams = new[] { new { stream, values } } });
            var tenant = hasTenants ? stream["namespace"] : StoreRoutes.DefaultTenant;
            store.Add(tenant, new PushDecoder(Labels).DecodeJson(json));
        }
    }

    private sealed class LimitedRoutes(ClusterRig rig, string tenant) : IAdminRoutes
    {
        public void Map(IEndpointRouteBuilder routes)
        {
            var limited = routes.MapGroup("");
            ((IEndpointConventionBuilder)limited).Add(endpoint =>
            {
                var next = endpoint.RequestDelegate!;
                endpoint.RequestDelegate = context =>
                {
                    context.Features.Set(new TenantScope(new HashSet<string> { tenant }));
                    return next(context);
                };
            });
            foreach (var part in rig.Part.Routes) part.Map(limited);
        }
    }

    private sealed class ScriptedWatcher(long deployedAt, Func<string, string?> getName) : IServicePlatform
    {
        public PlatformKind Kind => PlatformKind.Kubernetes;

        public bool HasConnected => true;

        public Task RunAsync(CancellationToken cancel) => Task.CompletedTask;

        public HostReport Read() => new();

        public DateTimeOffset? FindNextChange(DateTimeOffset after) => null;

        public Task<List<InstancePart>?> ListAsync(Func<InstancePart, bool> needsDetails) =>
            Task.FromResult<List<InstancePart>?>(
                [.. Run("shop", "cart"), .. Run("shop", "cart-api"), .. Run("staging", "cart")]);

        public List<Deploy> ListDeploys() =>
        [
            new()
            {
                Project = "shop", Service = "cart", At = deployedAt, From = new() { Image = "cart:41" },
                To = new() { Image = "cart:42" }, IsRollout = true, FirstPods = { [$"cart{Suffix}"] = deployedAt },
            },
        ];

        public List<ServiceEvent> ListEvents() =>
            [new() { Kind = ServiceEventKind.Warning, Project = "shop", Service = "cart", At = deployedAt }];

        private List<InstancePart> Run(string space, string name) =>
            WorkloadRowTests.Run(space, name, getName(name) ?? "app", name + Suffix);
    }
}
