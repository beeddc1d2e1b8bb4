using System.Text;
using Weir.Node.Application.Checking.Planning;
using Weir.Node.Fleet.RemoteConfig.Planning;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Protocol.Batches;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Sampling;
using Weir.Support;

namespace Weir.Node.Tests.Application.Checking.Planning;

/// <summary>Plans a candidate over lines that the test supplies in place of running sources.</summary>
internal sealed class PlanRig
{
    private readonly List<(SourceKey Source, string Labels, string[] Lines)> _batches = [];

    public bool StartsMidRecord { get; init; }

    public PlanRig Add(string source, string key, string labels, params string[] lines)
    {
        _batches.Add((new SourceKey(source, key), labels, lines));
        return this;
    }

    public async Task<PlanReport> PlanAsync(string current, string candidate)
    {
        var (time, events) = (new ManualTime(), new NodeEvents(new RecordingLog(), new MetricRegistry()));
        var state = new ConfigurationState("config.alloy", events.Metrics, time);
        state.Taken(Read(current));
        Assert.Empty(state.InForce!.Errors);
        await using var running = new ReplayGraph([], time.GetUtcNow(), time);
        await running.LoadAsync(state.InForce, CancellationToken.None);
        var clock = new SamplingClock(() => Offer(events.Sampler));
        var planner = new HostPlanner(events, state, () => running.Components) { Time = clock };

        var plan = await planner.PlanAsync(Read(candidate), new(SamplingClock.Sample), CancellationToken.None);

        Assert.False(events.Sampler.IsSampling);
        Sent = JsonText.Write(plan);
        var summary = new PlanSummary();
        summary.Add(new("host", PlanOutcome.Changes), JsonText.Read<HostPlan>(JsonText.ToBytes(plan)), isSampled: true);
        return summary.CreateReport("", SamplingClock.Sample.TotalSeconds);
    }

    /// <summary>Everything that left the host in the last plan.</summary>
    public string Sent { get; private set; } = "";

    public static ReadConfiguration Read(string text) =>
        new ConfigurationReader(Stability.Experimental, new()).Read([new SourceFile("config.alloy", text)]);

    private void Offer(SourceSampler sampler)
    {
        foreach (var (source, labels, lines) in _batches)
        {
            using var batch = new LogBatch { Checkpoint = new MemoryPositions().Begin(new(source, 0, "")) };
            var set = PushDecoder.ParseLabels(labels, new LabelSets())!;
            foreach (var line in lines) batch.Add(1, set, Encoding.UTF8.GetBytes(line), resume: 0);
            sampler.Offer(source.Component, batch, StartsMidRecord);
        }
    }

    /// <summary>Supplies the lines when the sampler starts to wait, and then ends the wait.</summary>
    private sealed class SamplingClock(Action supply) : TimeProvider
    {
        public static readonly TimeSpan Sample = TimeSpan.FromSeconds(59);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime == Sample) supply();
            return base.CreateTimer(callback, state, dueTime == Sample ? TimeSpan.Zero : dueTime, period);
        }
    }
}
