using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Process;
using Weir.Routing.Pipeline.Stages;
using Weir.Routing.Tests.Pipeline.Stages;

namespace Weir.Routing.Tests.Pipeline.Process;

public sealed class ProcessComponentTests
{
    private readonly Host _host = new();
    private readonly Ledger _ledger = new();
    private readonly Sink _sink = new();

    [Fact]
    public async Task The_exported_receiver_stays_the_same_over_reloads()
    {
        var component = await StartAsync(new DropOptions { Expression = "x" });
        var first = _host.Exported;

        await component.ApplyAsync(Options(new DropOptions { Expression = "y" }), default);

        Assert.Equal(first, _host.Exported);
        Assert.Same(component, first!.Receiver);
    }

    [Fact]
    public async Task An_open_inlet_follows_a_reload_at_its_next_batch()
    {
        var component = await StartAsync(new DropOptions { Expression = "x" });
        using var inlet = component.Open();
        await SendAsync(inlet, 2, "x", "y");

        await component.ApplyAsync(Options(new DropOptions { Expression = "y" }), default);
        await SendAsync(inlet, 4, "x", "y");

        Assert.Equal(["y", "x"], _sink.Lines);
    }

    [Fact]
    public async Task A_batch_of_which_nothing_is_left_still_carries_its_position_on()
    {
        var component = await StartAsync(new DropOptions { Expression = "." });
        using var inlet = component.Open();

        await SendAsync(inlet, 2, "x", "y");

        Assert.Equal([2L], _sink.Offsets);
    }

    [Fact]
    public async Task An_unfinished_CRI_line_is_flushed_after_30_idle_seconds_not_counting_backpressure()
    {
        var component = await StartAsync(new CriOptions());
        using var inlet = component.Open();
        await SendAsync(inlet, 1, "t stderr P pa");
        await IdleAsync(0, 20);
        _host.Clock.Advance(TimeSpan.FromHours(1));
        await SendAsync(inlet, 2, "t stderr P nic");

        await IdleAsync(3600, 29);
        Assert.Empty(_sink.Lines);
        await IdleAsync(1);

        Assert.Equal(["panic"], _sink.Lines);
        Assert.Equal(2, _sink.Offsets[^1]);

        async Task IdleAsync(params int[] secondsBefore)
        {
            foreach (var seconds in secondsBefore)
            {
                _host.Clock.Advance(TimeSpan.FromSeconds(seconds));
                await inlet.ReleaseAsync(ending: false, default);
            }
        }
    }

    [Fact]
    public async Task A_batch_whose_lines_are_held_moves_the_position_only_to_before_them()
    {
        var component = await StartAsync(new CriOptions());
        using var inlet = component.Open();

        await SendAsync(inlet, 3, "t stdout F a", "t stdout P b", "t stderr F c");

        Assert.Equal((true, "a c"), (inlet.HoldsLines, string.Join(' ', _sink.Lines)));
        Assert.Equal([1L], _sink.Offsets);
    }

    [Fact]
    public async Task The_batch_that_completes_held_lines_moves_the_position_behind_them()
    {
        var component = await StartAsync(new CriOptions());
        using var inlet = component.Open();
        await SendAsync(inlet, 1, "t stdout P a");

        await SendAsync(inlet, 2, "t stdout F b");

        Assert.Equal((false, "ab"), (inlet.HoldsLines, string.Join(' ', _sink.Lines)));
        Assert.Equal([0L, 2L], _sink.Offsets);
    }

    [Fact]
    public async Task A_release_sends_held_lines_on_with_a_later_position_of_their_own()
    {
        var component = await StartAsync(new CriOptions());
        using var inlet = component.Open();
        await SendAsync(inlet, 1, "t stdout P a");

        await inlet.ReleaseAsync(ending: false, default);
        var waiting = _sink.Lines.Count;
        await inlet.ReleaseAsync(ending: true, default);

        Assert.Equal((0, "a"), (waiting, string.Join(' ', _sink.Lines)));
        Assert.Equal([0L, 1L], _sink.Offsets);
        Assert.Equal([1L, 2L], _sink.Sequences);
    }

    [Fact]
    public async Task A_release_passes_no_line_that_another_receiver_still_holds()
    {
        var components = new[] { await StartAsync(new CriOptions()), await StartAsync(new CriOptions()) };
        using var fan = new FanOut(() => components);
        await SendAsync(fan, 1, "t stdout P a");

        await fan.ReleaseAsync(ending: true, default);

        Assert.Equal([0L, 0L, 0L, 1L], _sink.Offsets);
    }

    [Fact]
    public async Task A_reload_first_sends_on_what_the_old_stages_hold_under_the_position_of_the_next_batch()
    {
        var component = await StartAsync(new CriOptions());
        using var inlet = component.Open();
        await SendAsync(inlet, 1, "t stdout P a");

        await component.ApplyAsync(Options(new OutputOptions { Source = "none" }), default);
        await SendAsync(inlet, 2, "t stdout F b");

        Assert.Equal(["a", "t stdout F b"], _sink.Lines);
        Assert.Equal([1L, 2L, 2L], _sink.Sequences);
        Assert.Equal([2L], _ledger.Completed.Where(checkpoint => checkpoint.Sequence == 2)
            .Select(checkpoint => checkpoint.Position.Offset));
    }

    [Fact]
    public async Task Held_lines_pass_a_stage_that_a_reload_adds_and_keep_their_place_without_another_batch()
    {
        var component = await StartAsync(new CriOptions());
        using var inlet = component.Open();
        await SendAsync(inlet, 2, "t stdout F a", "t stdout P secret");

        var redact = new ReplaceOptions { Expression = "(secret)", Replace = "***" };
        await component.ApplyAsync(Options(new CriOptions(), redact), default);
        await inlet.ReleaseAsync(ending: false, default);
        await SendAsync(inlet, 3, "other");
        await inlet.ReleaseAsync(ending: true, default);

        Assert.Equal(["a", "other", "***"], _sink.Lines);
        Assert.Equal([1L, 1L, 3L], _sink.Offsets);
    }

    [Fact]
    public async Task A_reload_that_changes_only_the_receivers_keeps_what_the_stages_hold()
    {
        var component = await StartAsync(new CriOptions());
        using var inlet = component.Open();
        await SendAsync(inlet, 1, "t stdout P a");

        await component.ApplyAsync(Options(new CriOptions()), default);
        await SendAsync(inlet, 2, "t stdout F b");

        Assert.Equal(["ab"], _sink.Lines);
    }

    [Fact]
    public async Task A_batch_that_cannot_be_delivered_is_given_up_and_its_position_never_completes()
    {
        var component = await StartAsync(new CriOptions());
        using var inlet = component.Open();
        _sink.Refuses = true;

        await Assert.ThrowsAsync<OperationCanceledException>(() => SendAsync(inlet, 1, "t stdout F a").AsTask());

        Assert.Empty(_ledger.Completed);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Metrics_of_lines_go_with_the_stages_that_made_them(bool disposes)
    {
        var counter = new CounterOptions { Name = "n", MatchAll = true };
        var component = await StartAsync(new MetricsOptions { Metrics = [counter] });
        using var inlet = component.Open();
        await SendAsync(inlet, 1, "x");
        var before = _host.Events.Metrics.Sum("loki_process_custom_n");

        if (disposes) await component.DisposeAsync();
        else await component.ApplyAsync(Options(new MetricsOptions { Metrics = [counter, counter] }), default);

        Assert.Equal((1, 0), (before, _host.Events.Metrics.Sum("loki_process_custom_n")));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public async Task What_stages_hold_or_limit_goes_by_no_clock_that_somebody_sets(int hours)
    {
        var component = await StartAsync(
            new LimitOptions { Rate = 1, Burst = 2, Drops = true }, new MultilineOptions { FirstLine = "^#" });
        using var inlet = component.Open();
        await SendAsync(inlet, 3, "# a", "b", "over");

        _host.Clock.SetClock(TimeSpan.FromHours(hours));
        await inlet.ReleaseAsync(ending: false, default);
        Assert.Empty(_sink.Lines);
        _host.Clock.Advance(TimeSpan.FromSeconds(5));
        await SendAsync(inlet, 4, "# c");

        Assert.Equal(["# a\nb"], _sink.Lines);
    }

    [Fact]
    public async Task A_line_that_comes_by_is_shown_after_each_stage_and_goes_nowhere()
    {
        var component = await StartAsync(
            new JsonOptions { Expressions = new Dictionary<string, string?> { ["level"] = "" } },
            new LabelsOptions { Values = new Dictionary<string, string?> { ["level"] = "" } },
            new DropOptions { Expression = "noise", Reason = "as asked" });
        using var inlet = component.Open();
        var next = component.Incoming.NextAsync(LogQlParser.ParseMatcher("{} |= \"noise\""), default);
        await SendAsync(inlet, 1, """{"level":"info","msg":"other"}""");
        await SendAsync(inlet, 2, """{"level":"info","msg":"noise"}""");

        var steps = component.Trace(await next, stages: null);

        Assert.Equal(["stage.json", "stage.labels", "stage.drop"], steps.Select(step => step.Stage));
        Assert.Equal([new Label("level", "info")], Assert.Single(steps[0].Entries).Extracted);
        Assert.Equal([new Label("level", "info")], Assert.Single(steps[1].Entries).Labels);
        Assert.Empty(steps[2].Entries);
        Assert.Equal("as asked", steps[2].Reason);
        Assert.Equal(["""{"level":"info","msg":"other"}"""], _sink.Lines);
    }

    [Fact]
    public async Task A_stage_that_cannot_work_on_a_line_says_why()
    {
        var component = await StartAsync();
        var entry = new TracedEntry("no json", 1, [], [], []);

        var steps = component.Trace(entry, [new JsonOptions
        {
            Expressions = new Dictionary<string, string?> { ["level"] = "" },
        }]);

        Assert.Equal("malformed", Assert.Single(steps).Reason);
    }

    private async Task<ProcessComponent> StartAsync(params IStageOptions[] stages)
    {
        var component = new ProcessComponent(_host, new StageProcess(File.ReadAllBytes, _ => null));
        await component.ApplyAsync(Options(stages), default);
        return component;
    }

    private ProcessOptions Options(params IStageOptions[] stages) => new() { ForwardTo = [_sink], Stages = stages };

    /// <summary>A batch whose lines begin at the offsets up to the one at which it ends.</summary>
    private ValueTask SendAsync(ILogsInlet inlet, long end, params string[] lines)
    {
        var batch = new LogBatch { Checkpoint = _ledger.Begin(new SourcePosition(new SourceKey("c", "k"), end, "")) };
        foreach (var line in lines)
            batch.Add(0, _host.Labels.Empty, Encoding.UTF8.GetBytes(line), end - lines.Length + batch.Count);
        return inlet.SendAsync(batch, default);
    }

    private sealed class Ledger : ICheckpointLedger
    {
        private long _sequence;

        public List<Checkpoint> Completed { get; } = [];

        public Checkpoint Begin(SourcePosition position) => new(position, ++_sequence, this);

        public void Complete(Checkpoint checkpoint) => Completed.Add(checkpoint);

        public void Abandon(Checkpoint checkpoint)
        {
        }
    }

    private sealed class Sink : ILogsReceiver, ILogsInlet
    {
        public List<string> Lines { get; } = [];

        public List<long> Offsets { get; } = [];

        public List<long> Sequences { get; } = [];

        public bool Refuses { get; set; }

        public bool HoldsLines => false;

        public ILogsInlet Open() => this;

        public ValueTask SendAsync(LogBatch batch, CancellationToken cancel)
        {
            if (Refuses)
            {
                FanOut.Abandon(batch);
                throw new OperationCanceledException();
            }

            Lines.AddRange(StageRig.Lines(batch));
            Offsets.Add(batch.Checkpoint!.Position.Offset);
            Sequences.Add(batch.Checkpoint.Sequence);
            batch.Dispose();
            return ValueTask.CompletedTask;
        }

        public ValueTask ReleaseAsync(bool ending, CancellationToken cancel) => ValueTask.CompletedTask;

        public void Dispose()
        {
        }
    }

    private sealed class Host : IComponentHost
    {
        public string Id => "loki.process.test";

        public TimeProvider Time => Clock;

        public ManualTime Clock { get; } = new();

        public NodeEvents Events { get; } = new(new StageRig.SilentLog(), new MetricRegistry());

        public LabelSets Labels { get; } = new();

        public Supervisor Supervisor => new(Id, "component", Events, Time);

        public ProcessExports? Exported { get; private set; }

        public void Export(object exports) => Exported = (ProcessExports)exports;

        public void Report(HealthState state, string message)
        {
        }
    }
}
