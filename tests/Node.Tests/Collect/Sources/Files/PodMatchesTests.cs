using Weir.Node.Collect.Sources.Files;
using Weir.Node.OperatingSystem.Linux;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

public sealed class PodMatchesTests : IDisposable
{
    private const string Meta = "__meta_kubernetes_pod_";

    private readonly string _root = Directory.CreateTempSubdirectory("weir-pods-").FullName;

    public PodMatchesTests()
    {
        foreach (var pod in (string[])["shop_web_u1", "shop_etcd_h2"])
            File.WriteAllText(Directory.CreateDirectory($"{_root}/{pod}/app").FullName + "/0.log", "");
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("n1", "Running", true, "file.pod_unmatched shop/etcd ROOT/*$1/*.log")]
    [InlineData("n1", "Running", false, "file.pod_unmatched shop/etcd ")]
    [InlineData("n2", "Running", true, null)]
    [InlineData("n1", "Pending", true, null)]
    [Provokes("file.pod_unmatched")]
    public void A_running_pod_of_this_node_without_a_file_is_noted(
        string node, string phase, bool isStatic, string? note)
    {
        var missed = Target("etcd", "u2", "u2", node, phase);
        if (isStatic) missed[Meta + "annotation_kubernetes_io_config_hash"] = "h2";

        Assert.Equal(note?.Replace("ROOT", _root), FindNotes(long.MinValue, missed).SingleOrDefault());
    }

    [Fact]
    public void A_pod_is_not_noted_if_another_of_its_targets_matches() =>
        Assert.Empty(FindNotes(long.MinValue, Target("etcd", "u2", "u2"), Target("etcd", "u2", "h2")));

    [Fact]
    public void A_pod_is_not_noted_if_its_file_is_ignored_for_its_age()
    {
        File.SetLastWriteTimeUtc($"{_root}/shop_etcd_h2/app/0.log", DateTime.UnixEpoch.AddSeconds(1));

        Assert.Empty(FindNotes(youngerThan: 2_000_000_000, Target("etcd", "u2", "h2")));
    }

    private IEnumerable<string> FindNotes(long youngerThan, params Dictionary<string, string>[] more)
    {
        Dictionary<string, string>[] targets = [Target("web", "u1", "u1"), .. more];
        var matches = FileMatcher.Match(targets, youngerThan);
        return GlobHealth.FindFaults(matches, patterns: [], PrivateTmp.OfProcess, expectsFiles: true)
            .Select(fault => $"{fault.Code} {fault.Subject} {fault["replacement"]}");
    }

    private Dictionary<string, string> Target(
        string name, string uid, string folder, string node = "n1", string phase = "Running") => new()
    {
        ["__path__"] = $"{_root}/*{folder}/app/*.log",
        ["__meta_kubernetes_namespace"] = "shop",
        [Meta + "name"] = name,
        [Meta + "uid"] = uid,
        [Meta + "node_name"] = node,
        [Meta + "phase"] = phase,
    };
}
