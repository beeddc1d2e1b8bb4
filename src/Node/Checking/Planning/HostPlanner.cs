using Weir.Node.Checking.Trials;
using Weir.Node.Configuration;
using Weir.Node.RemoteConfig.Planning;
using Weir.Routing.Configuration.Formatting;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Checking.Planning;

/// <summary>Predicts the effect of a candidate configuration on this node. It sends nothing and moves no position.
/// </summary>
/// <remarks>A candidate can read files and the environment, so the caller must check that its author is allowed to
/// configure the node.</remarks>
internal sealed class HostPlanner(
    NodeEvents events, ConfigurationState state, Func<IReadOnlyList<ComponentState>> running)
{
    private static readonly TimeSpan StopSample = TimeSpan.FromSeconds(2);

    private int _active;

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Whether the candidate would deliver none of the lines that the node delivers now.</summary>
    public async Task<bool> PredictsStopAsync(ReadConfiguration candidate, CancellationToken cancel) =>
        (await PlanAsync(candidate, StopSample, cancel)).Warnings.Any(one => one.Code == PlanWarning.StopsDelivery);

    /// <param name="sample">How long to sample. Zero checks the candidate without lines.</param>
    public async Task<HostPlan> PlanAsync(ReadConfiguration candidate, TimeSpan sample, CancellationToken cancel)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(sample + PlanLimits.EvaluationMax);
        try
        {
            if (Interlocked.Increment(ref _active) > PlanLimits.ConcurrentMax) return HostPlan.Busy;
            if (state.InForce is not { } current) return new() { Failure = "the node is starting; try again" };
            candidate = await ComponentTrial.RunAsync(candidate, deadline.Token);
            return candidate.Plans is null ? new() { Errors = [.. candidate.Errors] }
                : await CompareAsync(current, candidate, sample, deadline.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return new() { Failure = "the evaluation timed out; try a shorter --sample" };
        }
        catch (Exception unusable) when (unusable is IOException or UnauthorizedAccessException)
        {
            return new() { Failure = unusable.Message };
        }
        finally
        {
            Interlocked.Decrement(ref _active);
        }
    }

    private async Task<HostPlan> CompareAsync(
        ReadConfiguration current, ReadConfiguration candidate, TimeSpan sample, CancellationToken cancel)
    {
        var started = Time.GetUtcNow();
        var sources = running().Where(ReplayGraph.IsLogSource).Select(source => source.Id).ToHashSet();
        var inputs = sample > TimeSpan.Zero ? await events.Sampler.TakeAsync(sources, sample, Time, cancel) : [];
        if (!ReferenceEquals(current, state.InForce))
            return new() { Failure = "the configuration was reloaded during the sample; try again" };

        var components = running();
        await using var before = new ReplayGraph(components, started, Time);
        await using var after = new ReplayGraph(components, started, Time);
        string[] errors = [.. await before.LoadAsync(current, cancel), .. await after.LoadAsync(candidate, cancel)];
        if (errors.Length > 0) return new() { Failure = $"the pipeline cannot be evaluated offline: {errors[0]}" };

        var plan = new HostPlan { NotEvaluated = [.. ListUnsupported([.. before.Components, .. after.Components])] };
        foreach (var doubt in candidate.Doubts.ExceptBy(current.Doubts.Select(one => one.Message), one => one.Message))
            plan.Warn(PlanWarning.Doctor, $"{doubt.Place}: {doubt.Message}");
        var changes = new SourceChanges(before, after, plan, Time);
        changes.Describe();
        var lines = inputs.SelectMany(changes.Assign).ToList();
        plan.LinesSampled = lines.Count;
        plan.LinesSeen = inputs.Sum(input => input.LinesSeen);
        foreach (var id in sources.Except(inputs.Select(input => input.Source.Component)))
            if (sample > TimeSpan.Zero) plan.NotEvaluated.Add($"{id}: no lines arrived during the sample");

        var old = await before.ReplayAsync(lines, line => [line.Before], cancel);
        var next = await after.ReplayAsync(lines, line => line.After, cancel);
        new ReplayComparison(lines, old, next, new Disclosure(ListConfigured(candidate, after))).AddTo(plan, cancel);
        if ((old.Output.Count > 0 && next.Output.Count == 0 && !changes.HasSkippedLines)
            || (HasSources(before) && !HasSources(after)))
            plan.Warn(PlanWarning.StopsDelivery, "None of the lines that are delivered now would be delivered.");
        return plan;
    }

    private static bool HasSources(ReplayGraph graph) =>
        graph.Components.Any(component => ComponentKinds.IsSource(component.Name));

    /// <summary>Text that comes from the candidate rather than from log lines.</summary>
    private static IEnumerable<string> ListConfigured(ReadConfiguration candidate, ReplayGraph graph) =>
    [
        Environment.MachineName, ServiceName.Unknown, "job REDACTED-SECRET",
        .. candidate.Sources.Concat(graph.Components.SelectMany(one => (one.Exports as ModuleExports)?.Files ?? []))
            .Select(RedactedText.Of),
        .. graph.Components.SelectMany(one => (one.Options as WriteOptions)?.ExternalLabels.Values ?? []),
    ];

    private static IEnumerable<string> ListUnsupported(IEnumerable<ComponentState> components) => components
        .Select(component => component.Name.Split('.')[0] switch
        {
            "prometheus" => "metrics (prometheus.* components)",
            "otelcol" or "faro" => "traces, metrics and logs in otelcol.* and faro.* components",
            _ when component.Options is WriteOptions { CardinalityGuard.Action: not CardinalityAction.Warn }
                or WriteOptions { MaxStreams: > 0 } => $"{component.Id}: cardinality_guard and max_streams",
            _ => null,
        }).OfType<string>();
}
