using Weir.Node.Collect.Sources;
using Weir.Node.Collect.Sources.Files;
using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Protocol.Batches;
using Weir.Routing.Pipeline.Components;
using Weir.Support;
using Weir.Support.Sources;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>Logs of the kubelet whose targets come from the API, on a node where Promtail ran before.</summary>
public sealed class PodLogTests
{
    private const string Uid = "0b0e5a52-6d1c-4b0e-9f0a-3c1d2e4f5a6b";
    private const string Log = $"shop_cart_{Uid}/web/0.log";
    private const string First = Log + ".20260101-000001";
    private const string Second = Log + ".20260101-000002";

    private readonly ManualTime _time = new();

    [Fact]
    public async Task A_late_target_is_imported_once_and_keeps_its_position_under_new_labels()
    {
        await using var files = Create();
        files.Write(Log, "one\ntwo\n");
        SaveOffset(files, Log, 4);
        files.Write("other.log", "");
        await files.StartAsync("other.log");
        await files.UntilDurableAsync("other.log", 0);

        await files.ApplyAsync([CreateTarget(files, "a")]);
        await files.UntilDurableAsync(Log, 8);
        await files.ApplyAsync([CreateTarget(files, "b")]);
        files.Write(Log, "six\n");
        await files.UntilDurableAsync(Log, 12);
        Assert.Equal(["two", "six"], files.Receiver.Texts);

        await files.KillAsync();
        files.Write(Log, "ten\n");
        await files.StartAsync([CreateTarget(files, "c")]);
        await files.UntilDurableAsync(Log, 16);
        Assert.Equal(["ten"], files.Receiver.Texts);
    }

    [Fact]
    public async Task The_runs_of_a_container_are_read_oldest_first()
    {
        await using var files = Create();
        string[] logs = [.. new[] { 10, 9, 2 }.Select(run => $"shop_cart_{Uid}/web/{run}.log")];
        files.Write(logs[2], string.Concat(Enumerable.Repeat("first run".PadRight(199) + "\n", 20_000)));
        files.Write(logs[1], "second run\n");
        files.Write(logs[0], "third run\n");

        await files.StartAsync(logs);
        await files.UntilDurableAsync(logs[0], 10);

        Assert.Equal(20_002, files.Receiver.Texts.Count);
        Assert.Equal(["second run", "third run"], files.Receiver.Texts.TakeLast(2));
    }

    [Fact]
    public async Task A_missing_positions_file_is_no_fault()
    {
        await using var files = Create();
        files.Write(Log, "one\n");

        await files.StartAsync(Log);
        await files.UntilDurableAsync(Log, 4);

        await files.UntilHealthAsync(HealthState.Healthy);
        Assert.Empty(files.Host.Codes);
    }

    [Theory]
    [InlineData(4, "two six ten end")]
    [InlineData(8, "six ten end")]
    public async Task An_offset_follows_its_file_through_a_rotation(int offset, string expected)
    {
        await using var files = Create();
        files.Write(First, "old\n");
        files.AwaitTick();
        files.Write(Log, "one\ntwo\n");
        SaveOffset(files, Log, offset);
        files.Compress(First, keepsTime: false);
        files.Move(Log, Second);
        files.Write(Log, "six\nten\nend\n");

        await files.StartAsync(Log);
        await files.UntilDurableAsync(Log, 12);
        Assert.Equal(expected.Split(' '), files.Receiver.Texts);

        await files.KillAsync();
        files.Write(Log, "new\n");
        await files.StartAsync(Log);
        await files.UntilDurableAsync(Log, 16);
        Assert.Equal(["new"], files.Receiver.Texts);
    }

    [Fact]
    public async Task After_two_rotations_nothing_is_skipped()
    {
        await using var files = Create();
        files.Write(Log, "one\ntwo\n");
        SaveOffset(files, Log, 4);
        files.Move(Log, First);
        files.Write(Log, "mid\n");
        files.Compress(First, keepsTime: false);
        files.Move(Log, Second);
        files.Write(Log, "six\nten\nend\n");

        await files.StartAsync(Log);
        await files.UntilDurableAsync(Log, 12);

        Assert.Equal(["one", "two", "mid", "six", "ten", "end"], files.Receiver.Texts);
    }

    [Theory]
    [InlineData(Log, 4, "six ten")]
    [InlineData("a.log", 5, "six ten")]
    [InlineData("a.log", 4, "ten")]
    public async Task A_younger_file_is_read_whole_unless_it_can_be_a_copy(string name, int offset, string expected)
    {
        await using var files = Create();
        SaveOffset(files, name, offset);
        files.Write(name, "six\nten\n");

        await files.StartAsync(name);
        await files.UntilDurableAsync(name, 8);

        Assert.Equal(expected.Split(' '), files.Receiver.Texts);
    }

    [Theory]
    [InlineData(true, "one bye")]
    [InlineData(false, "one")]
    public async Task A_deleted_pod_is_followed_for_a_while_and_a_dropped_one_is_not(bool isDeleted, string expected)
    {
        await using var files = Create();
        var pods = Discover(files);
        files.Write(Log, "one\n");
        await files.StartAsync(Log);
        await files.UntilDurableAsync(Log, 4);

        if (isDeleted) pods.Update([], isComplete: true);
        files.Write("other.log", "");
        await files.ApplyAsync([FileSourceFixture.Target(files.PathOf("other.log"))]);
        await files.UntilDurableAsync("other.log", 0);
        if (isDeleted)
        {
            files.Write(Log, "bye\n");
            await files.UntilDurableAsync(Log, 8);
            _time.Advance(PodList.TerminationTime);
        }

        await files.UntilShownAsync("only the other file", state => state.Path == files.PathOf("other.log"));
        Assert.Equal(expected.Split(' '), files.Receiver.Texts);
    }

    [Fact]
    public async Task The_log_of_a_pod_that_was_deleted_during_a_restart_is_finished()
    {
        await using var files = Create();
        var pods = Discover(files);
        files.Write(Log, "one\n");
        await files.StartAsync(Log);
        await files.UntilDurableAsync(Log, 4);
        await files.KillAsync();
        files.Write(Log, "bye\n");
        Assert.Empty(new DeletedPods(files.Host, files.Positions, files.FileSystem).TakeUnfinished());

        pods.Update([], isComplete: true);
        await files.StartAsync("other.log");
        await files.UntilDurableAsync(Log, 8);

        Assert.Equal(["bye"], files.Receiver.Texts);
    }

    [Theory]
    [InlineData(null, "alloy", 100, 0, 1)]
    [InlineData(null, "weir", 20_000, 1, 0)]
    [InlineData("weir-writer-0", "weir", 100, 0, 0)]
    [InlineData("weir-writer-0", "weir", 20_000, 1, 0)]
    [InlineData("cart", "web", 100, 1, 0)]
    public async Task Only_the_last_lines_of_Weirs_pods_are_no_loss(
        string? otherPod, string container, int unreadBytes, int losses, int gaps)
    {
        await using var files = Create();
        var log = $"weir_{otherPod ?? KubeletLog.OwnPodName}_{Uid}/{container}/0.log";
        var folder = Directory.CreateDirectory(Path.GetDirectoryName(files.PathOf(log))!);
        files.Write(log, "one\n");
        await files.StartAsync(log);
        await files.UntilDurableAsync(log, 4);
        files.Receiver.Close();
        files.Write(log, new string('x', unreadBytes) + "\n");
        await files.Receiver.UntilAsync(() => files.Receiver.WaitingCount > 0, "the blocked line");
        await files.StopAsync();
        await files.KillAsync();

        folder.Parent!.Delete(recursive: true);
        await files.StartAsync("other.log");

        var record = PathRecord.GetKey(files.Host.Id, files.PathOf(log), slot: 0);
        await Signals.PollAsync("the end of the search", () => files.Positions.Find(record) is null);
        var notes = new List<LedgerNote>();
        files.Host.Events.Ledger.TakeTo(notes);
        Assert.Equal(losses, notes.Count(note => note.Outcome == "missed: file_removed"));
        Assert.Equal(gaps, files.ReadProgress().Faults.Count(fault => fault.Code == "source.gap"));
    }

    [Theory]
    [InlineData("logs-events-5d8f-x2x9q", "weir", true)]
    [InlineData("logs-writer-0", "wait-for-dns", true)]
    [InlineData("logs-validate-x2x9q", "agent", true)]
    [InlineData("logs-agent-b7k2p", "sidecar", false)]
    [InlineData("shop-writer-0", "wait-for-dns", false)]
    [InlineData("shop-validate-x2x9q", "agent", false)]
    public void Helper_containers_are_Weirs_only_in_its_own_release(string pod, string container, bool expected) =>
        Assert.Equal(expected, KubeletLog.IsWeirContainer(pod, container, ownPod: "logs-agent-b7k2p"));

    private static FileSourceFixture Create()
    {
        var files = new FileSourceFixture();
        Directory.CreateDirectory(Path.GetDirectoryName(files.PathOf(Log))!);
        files.Options = files.Options with
        {
            LegacyPositionsFile = files.PathOf("positions.yaml"),
            FileMatch = new() { Enabled = true, SyncPeriod = TimeSpan.FromMilliseconds(50) },
        };
        return files;
    }

    private static IReadOnlyDictionary<string, string> CreateTarget(FileSourceFixture files, string app) =>
        FileSourceFixture.Target(files.PathOf(Log), ("app", app));

    private static void SaveOffset(FileSourceFixture files, string name, int offset)
    {
        files.Write("positions.yaml", $"positions:\n  {files.PathOf(name)}: \"{offset}\"\n");
        files.AwaitTick();
    }

    private PodList Discover(FileSourceFixture files)
    {
        var pods = new PodList(_time);
        pods.Update([new Dictionary<string, string> { ["__meta_kubernetes_pod_uid"] = Uid }], isComplete: true);
        files.Host.Others.Add(new PodDiscovery(pods));
        return pods;
    }

    private sealed class PodDiscovery(PodList pods) : Component<string>(new SourceHost("discovery")), IPodDiscovery
    {
        public PodList Pods => pods;

        protected override ValueTask ApplyAsync(string options, CancellationToken cancel) => ValueTask.CompletedTask;
    }
}
