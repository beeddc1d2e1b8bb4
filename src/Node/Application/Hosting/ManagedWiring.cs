using Weir.Node.Application.Checking.Planning;
using Weir.Node.Application.Settings;
using Weir.Node.Application.Wiring;
using Weir.Node.Fleet.Cluster;
using Weir.Node.Fleet.RemoteConfig.Managed;
using Weir.Node.Operate.Configuration;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Protocol.Fragments;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Rollouts;

namespace Weir.Node.Application.Hosting;

/// <summary>Connects a <see cref="ManagedHost"/> to the start, the configuration and the loops of its node.</summary>
internal sealed class ManagedWiring(ManagedHost host, NodeSettings settings, ConfigurationReader reader)
{
    public const string HostsOnly = "--cluster.managed is only for hosts of a fleet; remove the flag, or join a "
        + "cluster with a host token";

    private long _spooledEntries, _spooledLines;

    /// <summary>The entry to list beside the components while the managed configuration has a problem.</summary>
    public IEnumerable<ComponentState> Shown => host.FindProblem((settings.Path ?? settings.HostFolder) is not null)
        is { } fault ? [ComponentState.Create(ManagedHost.Id, fault, fault.Since!.Value)] : [];

    /// <returns>Null unless the node has opted in.</returns>
    /// <exception cref="IOException">The flags conflict.</exception>
    public static ManagedWiring? Open(NodeSettings settings, ConfigurationReader reader, IProcessLog log)
    {
        if (settings.Managed.Managed != true) return null;
        if (settings.Server is not null || settings.StoragePath.Length == 0)
            throw new IOException("--cluster.managed cannot be combined with a configuration URL or Promtail's flags");
        var host = new ManagedHost(
            settings.Managed, new HostRevisionFiles(settings.ClusterPath), log, TimeProvider.System);
        host.Restore();
        if (host.File is { } file && reader.Read([file]).Errors is [var error, ..]) host.AbandonStored(error);
        return new ManagedWiring(host, settings, reader);
    }

    /// <summary>Reads the current revision, or else the local file. Without either, the host collects nothing, because
    /// the built-in configuration would send lines that the first revision may redact, drop or read again.</summary>
    public ReadConfiguration Read() => host.File is { } file ? reader.Read([file])
        : settings.Configuration is { } path ? reader.ReadPath(path) : reader.Read([new SourceFile("empty", "")]);

    /// <summary>Handles a stored revision that fails at the start, for example because a file is missing.</summary>
    /// <returns>The errors that prevent the start.</returns>
    public async Task<IReadOnlyList<string>> FallBackAsync(
        LiveConfiguration configuration, IReadOnlyList<string> errors, CancellationToken stop)
    {
        if (errors.Count == 0 || host.File is null) return errors;
        host.AbandonStored(errors[0]);
        return await configuration.LoadAsync(null, stop);
    }

    /// <summary>Starts the loop that applies revisions. Call it before the node reports to its cluster.</summary>
    public Task RunAsync(
        BuiltNode node, LiveConfiguration configuration, LedgerNotes ledger, HostPlanner planner,
        CancellationToken stop)
    {
        var trial = new RevisionTrial(ReadVitals, TimeProvider.System);
        node.Delivery.WatchDeadLetters(trial.NoteDeadLetter);
        node.Delivery.Stored += Count;
        node.Cluster.Service.Extensions[Request.WhatOneofCase.RunRevision] = host;
        configuration.Reloading += host.Retry;
        configuration.Reloading += () => KeepLocalAlerting(node);
        KeepLocalAlerting(node);
        node.Cluster.DescribeManaged = () => host.Describe(FindOldestLine(node));
        var ports = new ManagedNode(
            cancel => configuration.LoadAsync(null, cancel),
            (order, cancel) => planner.ForecastAsync(reader.Read([new(order.File, order.Text)]), order, cancel),
            trial, node.Cluster.Participation.Presence.Changed)
        {
            ReleaseSourcesAsync = node.Graph.ReleaseSourcesAsync,
            AllWritersRefused = ((HostFleet)node.Fleet).AllWritersRefused,
        };
        return node.Host.CreateChild("revisions", "loop")
            .RunAsync(cancel => host.RunAsync(ports, cancel), RestartPolicy.Forever, stop);

        HostVitals ReadVitals() => new(node.Graph.Components, node.Delivery.Lanes, new HostTraffic(
            Volatile.Read(ref _spooledEntries) + ledger.Drops.Lines + ledger.Drops.Others,
            Volatile.Read(ref _spooledLines), ledger.Drops.Lines))
        {
            AreSourcesHeld = node.Graph.StartGate.IsClosed(StartGate.WholeNode),
        };
    }

    private static bool TakesLines(string destination) =>
        FragmentKinds.Of(destination) is FragmentKind.LokiPush or FragmentKind.OtlpLogs;

    /// <returns>When the oldest line of the backlog was spooled; null if there is none.</returns>
    private static DateTimeOffset? FindOldestLine(BuiltNode node) => TimeProvider.System.GetUtcNow()
        - node.Delivery.Lanes.Where(lane => lane.BacklogFragments > 0 && TakesLines(lane.Lane.Destination))
            .Max(lane => (TimeSpan?)lane.OldestAge);

    private void Count(Fragment fragment)
    {
        Interlocked.Add(ref _spooledEntries, fragment.Facts.Entries);
        if (TakesLines(fragment.Key.Destination)) Interlocked.Add(ref _spooledLines, fragment.Facts.Entries);
    }

    /// <summary>Applies the <c>alerting</c> block of the local file. That file's components do not run under a
    /// revision, so the block cannot refer to them.</summary>
    private void KeepLocalAlerting(BuiltNode node)
    {
        if (settings.Configuration is not { } path || reader.ReadPath(path).Plans is not { } plans) return;
        var block = plans.FirstOrDefault(plan => plan.Name == AlertingOptions.BlockName)?.Preview();
        node.Alerts?.Configure(block as AlertingOptions, pins: true);
    }
}
