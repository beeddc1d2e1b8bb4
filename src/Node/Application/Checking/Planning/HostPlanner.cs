using Weir.Node.Application.Checking.Trials;
using Weir.Node.Fleet.RemoteConfig.Managed;
using Weir.Node.Fleet.RemoteConfig.Planning;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem;
using Weir.Protocol.Cluster;
using Weir.Routing.Configuration.Formatting;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Sampling;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Application.Checking.Planning;

/// <param name="Length">The duration of one sample. Zero checks the candidate without sampling lines.</param>
/// <param name="DroppingMax">How long samples are repeated while the candidate delivers none of their lines.</param>
/// <param name="QuietMax">How long samples are repeated while the running configuration delivers no lines
/// either.</param>
internal sealed record SampleTimes(TimeSpan Length, TimeSpan DroppingMax = default, TimeSpan QuietMax = default);

/// <summary>Predicts the effect of a candidate configuration on this node. It sends nothing and moves no position.
/// </summary>
/// <remarks>A candidate can read files and the environment, so the caller must check that its author is allowed to
/// configure the node.</remarks>
internal sealed class HostPlanner(
    NodeEvents events, ConfigurationState state, Func<IReadOnlyList<ComponentState>> running)
{
    private int _active;

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>The fallback for temporary files. If it is null, plans need the system's temporary folder.</summary>
    public ScratchFolder? Scratch { get; init; }

    /// <summary>Returns the writers' endpoints for a destination. The list is empty outside a fleet.</summary>
    public Func<string, IReadOnlyList<EndpointRoute>> FindRoutes { get; init; } = _ => [];

    /// <summary>The gate at which the node's sources may be waiting. Null if there is none.</summary>
    public StartGate? StartGate { get; init; }

    /// <param name="plan">A completed task. If it failed, only the exception's type is reported, because the message
    /// could quote a sampled line.</param>
    public static HostPlan GetResult(Task<HostPlan> plan) => plan.IsCompletedSuccessfully ? plan.Result
        : new() { Failure = $"the evaluation was aborted ({plan.Exception?.InnerException?.GetType().Name})" };

    /// <summary>Predicts the effect of a revision before the host tries it. The limit on concurrent plans does not
    /// apply, so operators' plans cannot block a rollout.</summary>
    public async Task<RevisionForecast> ForecastAsync(
        ReadConfiguration candidate, RunRevision order, CancellationToken cancel)
    {
        var planning = EvaluateAsync(candidate, new SampleTimes(
            TimeSpan.FromSeconds(PlanLimits.ReviewSeconds), TimeSpan.FromMilliseconds(order.ConsentMs),
            TimeSpan.FromMilliseconds(Math.Min(order.ConsentMs, order.LineWaitMs))), cancel);
        await Task.WhenAny(planning);
        cancel.ThrowIfCancellationRequested();
        var plan = GetResult(planning);
        return new RevisionForecast(
            plan.Failure is { } failure ? ManagedHost.CreateFault(RolloutFaults.PlanFailed, failure)
            : plan.Errors is [var error, ..] ? ManagedHost.CreateFault(RolloutFaults.NotLoaded, error) : plan.Objection,
            HasLines: plan.LinesSampled > 0) { IsConclusive = plan.IsConclusive };
    }

    public async Task<HostPlan> PlanAsync(ReadConfiguration candidate, SampleTimes sample, CancellationToken cancel)
    {
        try
        {
            return Interlocked.Increment(ref _active) > PlanLimits.ConcurrentMax ? HostPlan.Busy
                : await EvaluateAsync(candidate, sample, cancel);
        }
        finally
        {
            Interlocked.Decrement(ref _active);
        }
    }

    private async Task<HostPlan> EvaluateAsync(
        ReadConfiguration candidate, SampleTimes sample, CancellationToken cancel)
    {
        if (state.InForce is not { } current) return new() { Failure = "the node is starting; try again" };
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(sample.Length + sample.DroppingMax + PlanLimits.EvaluationMax);
        try
        {
            candidate = await ComponentTrial.RunAsync(candidate, Scratch, deadline.Token);
            return candidate.Plans is null ? new() { Errors = [.. candidate.Errors] }
                : await SampleAsync(current, candidate, sample, deadline.Token);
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
            await deadline.CancelAsync(); // ends a sample that is no longer needed
        }
    }

    private async Task<HostPlan> SampleAsync(
        ReadConfiguration current, ReadConfiguration candidate, SampleTimes sample, CancellationToken cancel)
    {
        if (sample.Length <= TimeSpan.Zero) return await CompareAsync(current, candidate, [], sample.Length, cancel);
        var sources = running().Where(ReplayGraph.IsLogSource).Select(source => source.Id).ToHashSet();
        var (began, sampling) = (Time.GetTimestamp(), TakeAsync());
        for (HostPlan? plan = null; ;)
        {
            var (inputs, elapsed) = (await sampling, Time.GetElapsedTime(began));
            // The next sample starts before this one is evaluated, so that no burst falls between them.
            if (elapsed < sample.DroppingMax) sampling = TakeAsync();
            if (plan is null || inputs.Count > 0)
            {
                var next = await CompareAsync(current, candidate, inputs, sample.Length, cancel);
                if (plan?.Objection is null || next.IsConclusive) plan = next;
            }
            if (plan!.IsConclusive || elapsed >= (plan.Objection is null ? sample.QuietMax : sample.DroppingMax))
                return plan;
            if (inputs.Count > 0) StartGate?.Skim();
        }

        Task<IReadOnlyList<SampledInput>> TakeAsync() => events.Sampler.TakeAsync(sources, sample.Length, Time, cancel);
    }

    private async Task<HostPlan> CompareAsync(
        ReadConfiguration current, ReadConfiguration candidate, IReadOnlyList<SampledInput> inputs, TimeSpan sample,
        CancellationToken cancel)
    {
        if (!ReferenceEquals(current, state.InForce))
            return new() { Failure = "the configuration was reloaded during the sample; try again" };

        var (components, started) = (running(), Time.GetUtcNow() - sample);
        var sources = components.Where(ReplayGraph.IsLogSource).Select(source => source.Id).ToList();
        await using var before = new ReplayGraph(components, started, Time) { FindRoutes = FindRoutes };
        await using var after = new ReplayGraph(components, started, Time) { FindRoutes = FindRoutes };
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
        var configured = new Disclosure(ListConfigured(candidate, after));
        new ReplayComparison(lines, old, next, configured).AddTo(plan, cancel);
        TenantChanges.Describe(before, after, FindRoutes, configured, plan);
        var losesSources = HasSources(before) && !HasSources(after);
        plan.IsConclusive = plan.Objection is not null || next.Output.Count > 0 || changes.HasSkippedLines
            || losesSources || sources.Count == 0;
        if ((old.Output.Count > 0 && next.Output.Count == 0 && !changes.HasSkippedLines) || losesSources)
        {
            plan.Warn(PlanWarning.StopsDelivery, "None of the lines that are delivered now would be delivered.");
            plan.Objection ??= RolloutFaults.StopsDelivery.Create()
                .With("rules", string.Join(", ", plan.Services.Values.SelectMany(one => one.DroppedBy).Distinct()));
        }
        return plan;
    }

    private static bool HasSources(ReplayGraph graph) =>
        graph.Components.Any(component => ComponentKinds.IsSource(component.Name));

    /// <summary>Lists the text that a plan may show because it comes from the candidate rather than from log
    /// lines.</summary>
    private static IEnumerable<string> ListConfigured(ReadConfiguration candidate, ReplayGraph graph) =>
    [
        HostName.Short, HostName.Full, ServiceName.Unknown, "job REDACTED-SECRET",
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
