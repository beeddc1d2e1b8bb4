using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Node.Watch.HostChecks.Workloads;
using Weir.Node.Watch.HostChecks.Workloads.Facts;
using Weir.Support;

namespace Weir.Node.Tests.Watch.HostChecks.Workloads;

/// <summary>Replays the watches of a real cluster with Kubernetes 1.34 and two nodes. deploy/helm/tests/workloads.py
/// has recorded them, and shows what happens to each workload.</summary>
[Trait("Kind", "Slow")]
public sealed class RecordedClusterTests
{
    private static readonly List<JsonElement> Changes = ReadChanges();
    private static readonly Lazy<ClusterRig> Steady = new(() => Replay(_ => { }));

    private static readonly Lazy<ClusterRig> Restarted = new(() => Replay(rig =>
    {
        rig.ReplaceWatcher();
        rig.RestartEvaluator();
    }));

    [Theory]
    [InlineData("cart", "WorkloadCrashing warning, resolved", "Up")]
    [InlineData("hog", "WorkloadCrashing critical, resolved", "Up")]
    [InlineData("pull", "WorkloadStuck critical, resolved", "Up")]
    [InlineData("secret", "WorkloadStuck critical, resolved", "Up")]
    [InlineData("mount", "WorkloadStuck critical, resolved", "Up")]
    [InlineData("overdue", "WorkloadStuck warning, resolved", "Up")]
    [InlineData("search", "WorkloadDown critical, resolved", "Up")]
    [InlineData("backup", "JobFailed warning, resolved", "Finished")]
    [InlineData("web", "", "Up")]
    [InlineData("db", "", "Up")]
    [InlineData("exporter", "", "Up")]
    [InlineData("slow", "", "Up")]
    [InlineData("worker", "", "Up")]
    [InlineData("idle", "", "Stopped")]
    [InlineData("retried", "", "Finished")]
    public void Trouble_is_one_message_and_one_resolution_even_if_Weir_restarts_all_the_time(
        string workload, string sent, string atTheEnd)
    {
        Assert.Equal(sent, Steady.Value.ListSent(workload));
        Assert.Equal(sent, Restarted.Value.ListSent(workload));
        Assert.Equal(atTheEnd, Steady.Value[workload].Condition.ToString());
    }

    [Fact]
    public void A_finding_has_the_reason_of_the_scheduler_and_ends_as_removed_with_its_workload()
    {
        var first = Steady.Value.Sent.First(alert => alert.Labels["service"] == "huge");

        Assert.Contains("Insufficient cpu", first.Annotations["summary"]);
        Assert.Equal("WorkloadStuck critical, removed", Steady.Value.ListSent("huge"));
    }

    [Theory]
    [InlineData("cart", "cart:41>cart:42 cart:42>cart:41", "")]
    [InlineData("web", "busybox:1>busybox:2", "busybox:1>busybox:2")]
    [InlineData("db", "busybox:1>busybox:2", "")]
    [InlineData("exporter", "", "")]
    [InlineData("idle", "", "")]
    public void A_changed_template_is_a_deploy(string workload, string seen, string knownToANewWatcher)
    {
        Assert.Equal(seen, List(Steady.Value));
        Assert.Equal(knownToANewWatcher, List(Restarted.Value));

        string List(ClusterRig rig) => string.Join(
            ' ', rig[workload].Workload.History.Rollouts.Select(deploy => $"{deploy.From.Image}>{deploy.To.Image}"));
    }

    [Fact]
    public void Routine_never_fails_a_check_and_no_output_has_the_environment() => Replay(rig =>
    {
        string[] routine = ["web", "db", "exporter", "slow", "worker", "idle", "retried"];
        Assert.All(rig.Review.States.Where(state => routine.Contains(state.Workload.Key.Name)), state =>
            Assert.True(ServiceJudge.Judge(state.Condition).Check < CheckResult.Failing, $"{state}"));
        Assert.DoesNotContain("canary", Describe(rig));
    });

    [Fact]
    public void The_warnings_and_crashes_of_a_deleted_pod_stay_with_its_workload()
    {
        var warnings = WorkloadInstances.ListWarnings(Steady.Value.Table);

        Assert.Contains(warnings, warning => warning is { Service: "cart", Reason: "BackOff" });
        Assert.NotEmpty(WorkloadInstances.ListCrashes(Steady.Value["cart"].Workload));
        Assert.Empty(WorkloadInstances.ListCrashes(Steady.Value["web"].Workload));
    }

    [Fact]
    public void An_object_with_fields_of_the_wrong_type_is_still_listed() => Fuzz.Run(300, random =>
    {
        var pods = Changes.FindAll(change => change.Find("object").ReadText("kind") is "Pod" or "Deployment" or "Job");
        var json = JsonNode.Parse(pods[random.Next(pods.Count)].Find("object").GetRawText())!;
        json["metadata"]!["deletionTimestamp"] = null;
        foreach (var part in new[] { "metadata", "spec", "status" }) Damage(json[part], random);
        var rig = new ClusterRig();

        rig.Put(JsonElement.Parse(json.ToJsonString()));
        rig.Run(3600);

        Assert.Single(rig.Review.States);
        Assert.DoesNotContain("canary", Describe(rig));
    });

    private static void Damage(JsonNode? node, Random random)
    {
        string[] values = ["null", "[]", "[1]", "{}", "\"\"", "-1", "1e99", "2147483647", "\"9999-12-31T23:59:59Z\""];
        foreach (var item in node as JsonArray ?? []) Damage(item, random);
        foreach (var (name, field) in (node as JsonObject ?? []).Where(entry => entry.Value is not null).ToList())
        {
            if (random.Next(8) == 0) node![name] = JsonNode.Parse(values[random.Next(values.Length)]);
            else Damage(field, random);
        }
    }

    private static string Describe(ClusterRig rig) => rig.Review.Report
        + string.Concat(rig.Review.States.SelectMany(state => WorkloadInstances.Describe(state, rig.Now)))
        + string.Concat(WorkloadInstances.ListWarnings(rig.Table));

    private static long GetTime(JsonElement change) => change.Find("at").GetInt64();

    /// <param name="between">Runs every seven seconds.</param>
    private static ClusterRig Replay(Action<ClusterRig> between)
    {
        var rig = new ClusterRig(DateTimeOffset.FromUnixTimeMilliseconds(GetTime(Changes[0])));
        var pending = new Queue<JsonElement>(Changes);
        for (var second = 1; pending.Count > 0; second++)
        {
            if (second % 7 == 0) between(rig);
            rig.Time.Advance(TimeSpan.FromSeconds(1));
            while (pending.Count > 0 && GetTime(pending.Peek()) <= rig.Now)
            {
                var change = pending.Dequeue();
                var json = change.Find("object");
                if (change.ReadText("type") == "DELETED") rig.Remove(ObjectKey.Read(json.ReadText("kind"), json));
                else rig.Put(json);
            }

            rig.Judge();
        }

        return rig;
    }

    private static List<JsonElement> ReadChanges()
    {
        var path = Path.Combine(Repository.Root, "tests/Node.Tests/Watch/HostChecks/Workloads/recording.jsonl.gz");
        using var reader = new StreamReader(new GZipStream(File.OpenRead(path), CompressionMode.Decompress));
        return [.. reader.ReadToEnd().TrimEnd().Split('\n').Select(line => JsonElement.Parse(line))];
    }
}
