using Weir.Node.Collect.Discovery;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Kubernetes.Targets;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.Tests.Operate.Configuration;
using Weir.Protocol.Batches;
using Weir.Support;
using Weir.Support.Sources;
using static Weir.Node.Tests.Collect.Kubernetes.KubernetesTargetsTests;

namespace Weir.Node.Tests.Collect.Kubernetes;

/// <summary>Pods whose logs are on the node, although the API does not list them with an address.</summary>
[Trait("Kind", "Slow")]
public sealed class PodLogFolderTests : IAsyncLifetime
{
    private const string Meta = "__meta_kubernetes_pod_";

    private readonly string _folder = Directory.CreateTempSubdirectory("weir-pods-").FullName;
    private readonly RecordingHost _host = new("discovery.kubernetes.t");
    private readonly LedgerPositions _positions = new();
    private readonly LogFileSystem _files = new();
    private FileWatches _watches = null!;
    private FakeCluster _cluster = null!;
    private KubernetesTargets _discovery = null!;

    private IEnumerable<string> Gaps => _discovery.ReadProgress().Faults.Select(gap => $"{gap.Code} {gap.Subject}");

    public async Task InitializeAsync()
    {
        _watches = new FileWatches(_host.Log);
        _cluster = await FakeCluster.StartAsync();
        _cluster.Put(Pods, Pod("agent"));
        WriteLog("agent");
    }

    public async Task DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _watches.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_pod_that_ended_without_an_address_keeps_its_labels_until_its_logs_are_gone()
    {
        var job = Pod("job", "Succeeded").Replace("10.0.0.1", "", StringComparison.Ordinal);
        _cluster.Put(Pods, job);
        _cluster.Put(Pods, Pod("starting", "Pending").Replace("10.0.0.1", "", StringComparison.Ordinal));
        WriteLog("job");
        WriteLog("starting");
        await using var running = await StartAsync();
        await UntilPodsAsync("agent job");

        _cluster.Delete(Pods, job);
        _cluster.Put(Pods, Pod("starting"));
        var targets = await UntilPodsAsync("agent job starting");
        Assert.All(targets, target => Assert.Equal("pay", target[Meta + "label_app_kubernetes_io_name"]));

        Directory.Delete($"{_folder}/shop_job_uid-job", recursive: true);
        await UntilPodsAsync("agent starting");
        Assert.Empty(Gaps);
    }

    [Fact]
    public async Task The_log_of_a_pod_that_waits_for_its_address_outlasts_a_forced_deletion()
    {
        var build = Pod("build", "Pending").Replace("10.0.0.1", "", StringComparison.Ordinal);
        _cluster.Put(Pods, build);
        await using var running = await StartAsync();
        await UntilPodsAsync("agent");
        Assert.True(_files.Kept.IsEmpty);
        var log = WriteLog("build");
        await Signals.PollAsync("the kept log", () => !_files.Kept.IsEmpty);

        Directory.Delete($"{_folder}/shop_build_uid-build", recursive: true);
        _cluster.Delete(Pods, build);

        await UntilPodsAsync("agent build");
        using var opened = _files.TryOpen(log, isRotation: false, out _);
        Assert.Equal("a line\n".Length, RandomAccess.GetLength(opened!));
        Assert.Empty(Gaps);
    }

    [Fact]
    public async Task A_pod_that_came_and_went_unseen_is_read_with_the_labels_of_its_folder()
    {
        WriteLog("migrate-bpkvm");

        await using var running = await StartAsync("read_unknown = true");

        var target = (await UntilPodsAsync("agent migrate-bpkvm"))[^1];
        string[] names = ["uid", "container_name", "controller_name", "node_name"];
        Assert.Equal(["uid-migrate-bpkvm", "web", "migrate", "n1"], names.Select(name => target[Meta + name]));
        Assert.Empty(Gaps);
    }

    [Fact]
    public async Task Where_rules_might_drop_it_the_gap_is_reported_also_after_a_restart()
    {
        WriteLog("job");

        await using (await StartAsync()) await UntilPodsAsync("agent");
        Directory.Delete($"{_folder}/shop_job_uid-job", recursive: true);
        await using var again = await StartAsync();

        Assert.Equal(["source.gap pod shop/job"], Gaps);
    }

    [Theory]
    [InlineData("true")]
    [InlineData("false")]
    public async Task Excluded_pods_and_those_with_a_position_are_left_alone(string reads)
    {
        WriteLog("job", space: "secret");
        _positions.Begin(new SourcePosition(new("loki.source.file.pods", $"{WriteLog("old")}@0@1"), 0, "")).Release();

        await using var running = await StartAsync($"read_unknown = {reads}\nexclude_namespaces = [\"secret\"]");

        await UntilPodsAsync("agent");
        Assert.Empty(Gaps);
    }

    [Fact]
    public async Task A_pod_that_comes_and_goes_during_an_outage_of_the_API_is_reported()
    {
        _cluster.StatusOf = _ => 503;
        WriteLog("job");
        await using var running = await StartAsync("read_unknown = true");
        await _cluster.AskedAsync("pods");

        Directory.Delete($"{_folder}/shop_job_uid-job", recursive: true);

        await Signals.PollAsync("the gap", () => Gaps.Contains("source.gap pod shop/job"));
        Assert.Empty((IEnumerable<object>)_discovery.Status!);
    }

    private string WriteLog(string pod, string space = "shop")
    {
        var path = $"{Directory.CreateDirectory($"{_folder}/{space}_{pod}_uid-{pod}/web").FullName}/0.log";
        File.WriteAllText(path, "a line\n");
        return path;
    }

    private async Task<IReadOnlyList<IReadOnlyDictionary<string, string>>> UntilPodsAsync(string names)
    {
        var exported = await _host.ExportedAsync<DiscoveredTargets>(names, found =>
            string.Join(' ', found.Targets.Select(target => target[Meta + "name"]).Distinct().Order()) == names);
        return exported.Targets;
    }

    private Task<RunningComponent> StartAsync(string arguments = "")
    {
        _discovery = new KubernetesTargets(_host, _positions, client =>
            new KubernetesApi(KubernetesServer.Of(client, _ => null, _folder), TimeProvider.System))
        {
            FileSystem = _files, Watches = _watches,
        };
        return RunningComponent.StartAsync(_discovery, ComponentText.Read<KubernetesTargetsOptions>($$"""
            discovery.kubernetes "t" {
              role       = "pod"
              api_server = "{{_cluster.Client.ApiServer}}"
              pod_logs {
                directory = "{{_folder}}"
                {{arguments}}
              }
            }
            """));
    }
}
