using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Sampling;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Tests.Pipeline.Components;

public sealed class StartGateTests : IAsyncLifetime
{
    private const string File = "loki.source.file";

    private static readonly SourceKey Key = new("a", "/var/log/a.log");
    private static readonly TimeSpan SampleTime = TimeSpan.FromSeconds(2);

    private readonly GraphRig _rig = new();
    private readonly MemoryPositions _positions = new();
    private readonly LineCounter _before = new(), _after = new();
    private IReadOnlyList<ILogsReceiver> _receivers = [];
    private long _offset;

    private StartGate Gate => _rig.Graph.StartGate;

    public Task InitializeAsync()
    {
        _receivers = [_before];
        Gate.Close(StartGate.WholeNode);
        return Task.CompletedTask;
    }

    public async Task DisposeAsync() => await _rig.DisposeAsync();

    [Theory]
    [InlineData(File)]
    [InlineData("otelcol.receiver.filelog")]
    [InlineData("loki.source.journal")]
    [InlineData("loki.source.docker")]
    [InlineData("loki.source.kubernetes")]
    [InlineData("loki.source.podlogs")]
    [InlineData("loki.source.kubernetes_events")]
    [InlineData("loki.source.kafka")]
    [InlineData("loki.source.azure_event_hubs")]
    public async Task A_source_with_a_position_waits_and_then_sends_to_the_new_pipeline(string name)
    {
        using var inlet = await OpenAsync(name);

        var sending = SendAsync(inlet);

        Assert.False(sending.IsCompleted);
        Assert.Null(_positions.Find(Key));
        _receivers = [_after];
        await _rig.Graph.ReleaseSourcesAsync(default);
        await sending;
        Assert.Equal((0, 1, 1L), (_before.Lines, _after.Lines, _positions.Find(Key)?.Offset));
    }

    [Theory]
    [InlineData("loki.source.syslog")]
    [InlineData("loki.source.api")]
    [InlineData("loki.source.gelf")]
    [InlineData("loki.source.stdin")]
    public async Task A_source_that_cannot_read_again_never_waits_and_is_not_replaced(string name)
    {
        using var inlet = await OpenAsync(name);

        Assert.True(SendAsync(inlet).IsCompletedSuccessfully);

        var probe = _rig.ProbeOf("a");
        await _rig.LoadAsync(GraphRig.Plan("a", name, "new", []));
        Assert.Same(probe, _rig.ProbeOf("a"));
    }

    [Fact]
    public async Task A_scope_holds_only_its_own_sources()
    {
        Gate.Close("remotecfg/");
        await _rig.Graph.ReleaseSourcesAsync(default);
        await _rig.LoadAsync(GraphRig.Plan("a", File, "old", []), GraphRig.Plan("remotecfg/a", File, "old", []));
        using var local = CreateInlet("a");
        using var remote = CreateInlet("remotecfg/a");

        Assert.True(SendAsync(local).IsCompletedSuccessfully);
        var sending = SendAsync(remote);

        Assert.False(sending.IsCompleted);
        Gate.Open("remotecfg/");
        await sending;
    }

    [Fact]
    public async Task A_source_that_is_stopped_while_it_waits_keeps_its_position()
    {
        using var inlet = await OpenAsync(File);
        using var stop = new CancellationTokenSource();
        var sending = SendAsync(inlet, stop.Token);

        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sending);
        Assert.Null(_positions.Find(Key));
        Assert.Equal(0, await EndSampleAsync(BeginSampleAsync()));
    }

    [Theory]
    [InlineData(File)]
    [InlineData("local.file_match")]
    [InlineData("discovery.relabel")]
    public async Task Changed_arguments_replace_a_source_or_discovery_only_while_the_gate_is_closed(string name)
    {
        await _rig.LoadAsync(GraphRig.Plan("a", name, "old", []));
        await _rig.SeenAsync("a runs");
        await _rig.LoadAsync(GraphRig.Plan("a", name, "old", []));
        Assert.Equal(["a takes old", "a runs"], _rig.Journal);
        _rig.Clear();

        await _rig.LoadAsync(GraphRig.Plan("a", name, "new", []));
        await _rig.SeenAsync("a runs");
        await _rig.Graph.ReleaseSourcesAsync(default);
        await _rig.LoadAsync(GraphRig.Plan("a", name, "newer", []));

        Assert.Equal(["a takes new", "a ends", "a disposed", "a runs", "a takes newer"], _rig.Journal);
    }

    [Fact]
    public async Task A_rejected_configuration_leaves_the_held_source_running()
    {
        using var inlet = await OpenAsync(File);
        var sending = SendAsync(inlet);

        Assert.NotEmpty(await _rig.LoadAsync(GraphRig.Plan("a", File, "new", []), GraphRig.Broken("b", "wrong")));

        await _rig.Graph.ReleaseSourcesAsync(default);
        await sending;
        Assert.DoesNotContain("a ends", _rig.Journal);
    }

    [Fact]
    public async Task Every_sample_gets_the_lines_of_a_waiting_batch()
    {
        using var inlet = await OpenAsync(File);
        var first = BeginSampleAsync();

        var sending = SendAsync(inlet);

        Assert.Equal(1, await EndSampleAsync(first));
        Assert.Equal(1, await EndSampleAsync(BeginSampleAsync()));
        Assert.False(sending.IsCompleted);
    }

    [Fact]
    public async Task A_source_that_has_skimmed_lines_for_a_plan_never_sends_and_is_replaced()
    {
        using var inlet = await OpenAsync(File);
        var skimmer = _rig.ProbeOf("a");
        var first = SendAsync(inlet);
        var sample = BeginSampleAsync();

        Gate.Skim();
        await first;
        await SendAsync(inlet);

        Assert.Equal(2, await EndSampleAsync(sample));
        var third = SendAsync(inlet);
        await _rig.Graph.ReleaseSourcesAsync(default);
        Assert.NotSame(skimmer, _rig.ProbeOf("a"));
        Assert.False(third.IsCompleted || SendAsync(inlet).IsCompleted);
        Assert.False(inlet.ReleaseAsync(ending: true, default).AsTask().IsCompleted);
        Assert.Equal((0, null), (_before.Lines, _positions.Find(Key)));
        using var successor = CreateInlet("a");
        Assert.True(SendAsync(successor).IsCompletedSuccessfully);
    }

    [Fact]
    public async Task A_source_skims_only_the_lines_that_a_sample_has_room_for()
    {
        using var inlet = await OpenAsync(File);
        var sample = BeginSampleAsync();
        Gate.Skim();

        var skimmed = 0;
        var sending = SendAsync(inlet);
        for (; sending.IsCompleted && skimmed <= TrafficSample.LinesMax; skimmed++) sending = SendAsync(inlet);

        Assert.Equal(skimmed, await EndSampleAsync(sample));
        _ = BeginSampleAsync();
        Gate.Skim();
        await sending;
    }

    private async Task<FanOut> OpenAsync(string name)
    {
        Assert.Empty(await _rig.LoadAsync(GraphRig.Plan("a", name, "old", [])));
        await _rig.SeenAsync("a runs");
        return CreateInlet("a");
    }

    private FanOut CreateInlet(string id) => new(() => _receivers) { Source = _rig.ProbeOf(id).Host };

    private Task SendAsync(FanOut inlet, CancellationToken cancel = default)
    {
        var position = new SourcePosition(Key, ++_offset, "");
        var batch = new LogBatch(64, 1) { Checkpoint = _positions.Begin(position) };
        batch.Add(1, new LabelSets().Empty, Encoding.UTF8.GetBytes("a line"), _offset);
        return inlet.SendAsync(batch, cancel).AsTask();
    }

    private Task<IReadOnlyList<SampledInput>> BeginSampleAsync() =>
        _rig.Events.Sampler.TakeAsync(new HashSet<string> { "a" }, SampleTime, _rig.Time, default);

    private async Task<int> EndSampleAsync(Task<IReadOnlyList<SampledInput>> sample)
    {
        _rig.Time.Advance(SampleTime);
        return (await sample).Sum(input => input.Lines.Count);
    }

    private sealed class LineCounter : ILogsReceiver, ILogsInlet
    {
        public int Lines { get; private set; }

        public bool HoldsLines => false;

        public ILogsInlet Open() => this;

        public ValueTask SendAsync(LogBatch batch, CancellationToken cancel)
        {
            Lines += batch.Count;
            batch.Dispose();
            return ValueTask.CompletedTask;
        }

        public ValueTask ReleaseAsync(bool ending, CancellationToken cancel) => ValueTask.CompletedTask;

        public void Dispose()
        {
            // It holds nothing.
        }
    }
}
