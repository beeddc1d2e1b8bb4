using Weir.Node.Fleet.RemoteConfig.Managed;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Rollouts;
using Weir.Support;
using LaneState = Weir.Routing.Delivery.Lanes.LaneState;

namespace Weir.Node.Tests.Fleet.RemoteConfig.Managed;

/// <summary>Runs a managed host on a fake node, with a manual clock and real files.</summary>
public abstract class ManagedHostRig : IAsyncLifetime
{
    private LaneStatus[] _lanes = [];

    private protected DirectoryInfo Folder { get; } = Directory.CreateTempSubdirectory("weir-managed-");

    private protected ManualTime Time { get; } = new();

    private protected RevisionForecast Forecast { get; set; } = new(null, HasLines: true);

    private protected IReadOnlyList<string> Errors { get; set; } = [];

    private protected HostTraffic Traffic { get; set; }

    private protected bool AreHeld { get; set; }

    private protected Action Loading { get; set; } = () => { };

    private protected TaskCompletionSource Refused { get; private set; } = new();

    /// <summary>If set, the forecast waits for it.</summary>
    private protected TaskCompletionSource? Planning { get; set; }

    /// <summary>The text that ran when the sources were released; null while they wait.</summary>
    private protected string? ReleasedWith { get; private set; }

    private protected ManagedHost Host { get; private set; } = null!;

    private protected Func<Task> StopAsync { get; private set; } = () => Task.CompletedTask;

    private protected string? Code => Host.FindProblem(hasLocalConfiguration: true)?.Code;

    public Task InitializeAsync() => RestartAsync();

    public async Task DisposeAsync()
    {
        await StopAsync();
        Folder.Delete(recursive: true);
    }

    private protected async Task RestartAsync()
    {
        await StopAsync();
        Refused = new();
        ReleasedWith = null;
        Host = new(new(Managed: true), new HostRevisionFiles(Folder.FullName), new RecordingLog(), Time);
        Host.Restore();
        var stop = new CancellationTokenSource();
        var trial = new RevisionTrial(() => new([], _lanes, Traffic) { AreSourcesHeld = AreHeld }, Time);
        var node = new ManagedNode(_ => LoadAsync(), (_, cancel) => ForecastAsync(cancel), trial, () => { })
        {
            ReleaseSourcesAsync = _ => Task.FromResult(ReleasedWith = Host.File?.Text ?? "local"),
            AllWritersRefused = Refused.Task,
        };
        var running = Host.RunAsync(node, stop.Token);
        StopAsync = async () =>
        {
            await stop.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        };
    }

    private async Task<RevisionForecast> ForecastAsync(CancellationToken cancel)
    {
        if (Planning is not null) await Planning.Task.WaitAsync(cancel);
        return Forecast;
    }

    private Task<IReadOnlyList<string>> LoadAsync()
    {
        Loading();
        return Task.FromResult(Errors);
    }

    private protected void HoldLine(string tenant) => _lanes =
    [
        new(new("loki.write.default", "e", tenant, 0), LaneState.Misconfigured, 1, 1, default, 0, 0, "", null)
        {
            Fault = LaneFaults.TenantHeld.Create(), BacklogBytes = _lanes.Sum(lane => lane.BacklogBytes) + 1,
        },
    ];

    /// <summary>The order that a coordinator sends for each kind of change.</summary>
    private protected static RunRevision CreateOrder(string kind, long rollout, string text)
    {
        RunRevision order = kind switch
        {
            "apply" or "resent" => new() { IsRollback = false, TrialMs = 1000, ConsentMs = 1000 },
            "--yes" => new() { IsRollback = false, TrialMs = 1000 },
            "--trial 0s" => new() { IsRollback = false },
            "automatic rollback" => new() { IsRollback = false, ConsentMs = 1000 },
            "manual rollback" => new() { IsRollback = true, RollbackConsentMs = 1000 },
            "catch-up with a rollback" => new() { IsRollback = true, TrialMs = 1000 },
            _ => new(),
        };
        return new RunRevision(order) { Rollout = rollout, File = "default.alloy", Text = text };
    }

    private protected Task<ManagedState> OrderAsync(long rollout, int consentMs = 1000) => SendAsync(new()
    {
        Rollout = rollout, File = "default.alloy", Text = $"// {rollout}", TrialMs = 1000, ConsentMs = consentMs,
    });

    private protected async Task<ManagedState> SendAsync(RunRevision order)
    {
        var rollout = order.Rollout;
        await Host.AnswerAsync(new Request { RunRevision = order }, default);
        await AdvanceUntilAsync(() => Host.Describe() is { IsOnTrial: false } state
            && (state.Rollout == rollout || state.FailedRollout == rollout));
        return Host.Describe();
    }

    /// <summary>Polls, because the host writes real files between its timers.</summary>
    private protected async Task AdvanceUntilAsync(Func<bool> holds)
    {
        for (var polls = 0; !holds(); polls++)
        {
            Assert.True(polls < 30_000, $"the host is stuck: {Host.Describe()}");
            Time.AdvanceToNext();
            await Task.Delay(1);
        }
    }
}
