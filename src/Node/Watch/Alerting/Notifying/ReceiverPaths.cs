using System.Collections.Concurrent;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Watch.Alerting.Notifying;

/// <summary>A writer that can be asked to send notifications.</summary>
internal sealed record RelayWriter(string Id, string Name);

/// <summary>Chooses the path of each notification: directly from this node, or through another writer while the
/// receiver does not respond to this node. A message is on one path at a time. Thread-safe.</summary>
internal sealed class ReceiverPaths(
    NotificationRelay relay, Func<IReadOnlyList<RelayWriter>> listWriters, Func<IReceiverClient> openClient)
{
    private static readonly RelayWriter Self = new("", "");

    private readonly ConcurrentDictionary<string, Detour> _detours = []; // by the receiver's identity

    public bool HasOtherWriters => listWriters().Count > 0;

    public bool NeedsReview => !_detours.IsEmpty;

    public IEnumerable<Fault> Faults => _detours.Values.Select(Describe).OfType<Fault>();

    public IReceiverClient OpenClient() => openClient();

    /// <returns>A fault that names the writer through which the receiver's messages are relayed; null if they are not
    /// relayed.</returns>
    public Fault? FindDetour(AlertReceiver receiver) => Describe(_detours.GetValueOrDefault(receiver.Identity));

    /// <summary>Tries the path that worked last, and then one other path. The caller retries.</summary>
    public async Task<SendOutcome> SendAsync(
        IReceiverClient client, AlertReceiver receiver, Notification message, CancellationToken cancel)
    {
        List<RelayWriter> writers = [Self, .. listWriters()];
        if (writers.Count == 1)
        {
            _detours.TryRemove(receiver.Identity, out _);
            return await client.SendAsync(receiver, message, cancel);
        }

        var detour = _detours.GetValueOrDefault(receiver.Identity);
        var last = detour?.Writer ?? Self;
        // Rotate through the writers, because one that can connect may still lose every message. This node comes first
        // if it was tried last, as after an outage of the receiver.
        var candidates = writers.Skip(last == Self ? 0 : writers.IndexOf(last) + 1).Union(writers).ToList();
        if (detour?.IsWorking != false)
        {
            if (await TryAsync(last) is { } usual) return usual;
            candidates.Remove(last);
        }

        var next = await FindConnectingAsync(candidates, receiver, cancel);
        var outcome = next is null ? null : await TryAsync(next);
        return outcome ?? new SendOutcome(detour!.OwnFailure);

        // Returns null after a failure that could be specific to this writer.
        async Task<SendOutcome?> TryAsync(RelayWriter writer)
        {
            if (writer == Self)
            {
                var own = await client.SendAsync(receiver, message, cancel);
                if (own.IsUnreachable) _detours[receiver.Identity] = detour = new(own.Failure!, Self, IsWorking: false);
                else _detours.TryRemove(receiver.Identity, out _);
                return own.IsUnreachable ? null : own;
            }

            var relayed = await relay.PostAsync(writer.Id, receiver, message, cancel);
            var isDenied = relayed?.Failure?["status"] is "401" or "403" or "407";
            var isWorking = relayed?.IsUnreachable == false && !isDenied;
            // Update the entry only if it still exists, because ReviewAsync may have removed it meanwhile.
            if (_detours.TryGetValue(receiver.Identity, out var current))
                _detours.TryUpdate(receiver.Identity, current with { Writer = writer, IsWorking = isWorking }, current);
            return isWorking ? relayed : null;
        }
    }

    /// <summary>Stops relaying for receivers that were removed, or to which this node can connect again. The connection
    /// test has the timeout of a message, so that a slow path is not abandoned permanently.</summary>
    public async Task ReviewAsync(IReadOnlyList<AlertReceiver> receivers, CancellationToken cancel)
    {
        foreach (var identity in _detours.Keys)
        {
            using var client = openClient();
            var receiver = receivers.FirstOrDefault(configured => configured.Identity == identity);
            var error = receiver is null
                ? null : await client.ConnectAsync(receiver, IReceiverClient.SendWithin, cancel);
            if (error is null) _detours.TryRemove(identity, out _);
        }
    }

    private static Fault? Describe(Detour? detour)
    {
        if (detour?.IsWorking != true) return null;
        var status = detour.OwnFailure["status"];
        var error = status.Length > 0 ? $"status {status}" : detour.OwnFailure["error"];
        return NotificationFaults.Rerouted.Create(detour.OwnFailure.Subject)
            .With("error", error.Length > 0 ? error : "timeout").With("writer", detour.Writer.Name);
    }

    /// <summary>Returns the first writer that can connect to the receiver. All try at once, so that their timeouts do
    /// not add up.</summary>
    private async Task<RelayWriter?> FindConnectingAsync(
        List<RelayWriter> writers, AlertReceiver receiver, CancellationToken cancel)
    {
        foreach (var (writer, connects) in writers.Zip(writers.ConvertAll(ConnectsAsync)))
            if (await connects) return writer;
        return null;

        async Task<bool> ConnectsAsync(RelayWriter writer)
        {
            if (writer != Self) return await relay.ConnectAsync(writer.Id, receiver, cancel) is not null;
            using var client = openClient();
            return await client.ConnectAsync(receiver, IReceiverClient.ConnectWithin, cancel) is null;
        }
    }

    /// <summary>The relay state of a receiver that has not responded to this node.</summary>
    /// <param name="Writer">The writer that was tried last.</param>
    private sealed record Detour(Fault OwnFailure, RelayWriter Writer, bool IsWorking);
}
