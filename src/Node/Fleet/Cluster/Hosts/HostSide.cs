using Akka.Streams;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Hosts;
using Weir.Routing.Delivery;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Fleet.Cluster.Hosts;

/// <summary>The path from a node's own spool to the writers. Every member has one, including the writers.</summary>
internal sealed class HostSide : IDisposable
{
    private readonly Membership _member;
    private readonly NodeEvents _events;
    private readonly Signal _learned = new();
    private readonly StoredMembership _saved; // the membership as it was at startup

    /// <param name="linkTrouble">On a host, returns why it has no link to a writer, or null while it has one. On a
    /// writer, returns a fault until the writer has tried to read its journal.</param>
    public HostSide(
        Membership member, IMaterializer streams, Func<Fault?> linkTrouble, NodeEvents events, TimeProvider time,
        ConfiguredProxy? proxy = null)
    {
        (_member, _saved, _events) = (member, member.Stored, events);
        Calls = new WriterCalls(member, streams, time, proxy);
        Route = new WritersRoute(Calls, new WriterAddresses(time, Random.Shared), new RefusalEvents(events, time))
        {
            LinkTrouble = linkTrouble,
            LeaseWaits = new LeaseWaitFiles(
                Path.Combine(member.Folder, LeaseWaitFiles.FolderName), LeaseWaitFiles.IdentifyClock(), events.Log),
        };
        Route.Adopt(member.Stored.Directory?.Endpoints ?? []);
        Route.Addresses.Replace(member.Addresses);
    }

    public WriterCalls Calls { get; }

    public WritersRoute Route { get; }

    /// <summary>Lists the endpoints from the node's own current or earlier configuration that still have a
    /// backlog.</summary>
    public static IEnumerable<string> OwnEndpointsOf(NodeDelivery delivery) => delivery.Lanes
        .Where(lane => lane.BacklogFragments > 0 && !lane.Lane.Endpoint.StartsWith('@'))
        .Select(lane => lane.Lane.Endpoint).Distinct().Take(OfferLimits.OwnEndpointsMax);

    /// <summary>Adds a writer's address to the stored directory, unless it is already known.</summary>
    public void Remember(string address)
    {
        if (!_member.Addresses.Contains(address))
            Learn(new FleetDirectory { Writers = { _member.Stored.Directory?.Writers ?? [], address } });
    }

    /// <summary>Accepts the fleet directory from a writer, which lists the writers' addresses and endpoints. The
    /// endpoints are applied to the lanes in the background, because a slow spool must not block the link to the
    /// writer.</summary>
    public void Learn(FleetDirectory directory)
    {
        _member.Learn(directory);
        Route.Addresses.Replace(_member.Addresses);
        _learned.Set();
    }

    /// <summary>Applies and saves each change of the membership, until it is cancelled.</summary>
    public async Task FollowAsync(NodeDelivery delivery, TimeProvider time, CancellationToken cancel)
    {
        var (saved, adopted) = (_saved, (FleetDirectory?)null);
        for (var failures = 0; ;)
        {
            var pause = failures == 0 ? Timeout.InfiniteTimeSpan : RestartPolicy.Forever.Delay(failures);
            await _learned.WaitAsync(pause, time, cancel);
            var stored = _member.Stored;
            try
            {
                // Apply before saving: on a full disk, delivery is what frees space.
                if (stored.Directory is { } directory && !directory.Equals(adopted))
                    await delivery.RerouteAsync(() => Route.Adopt(directory.Endpoints), cancel);
                adopted = stored.Directory;
                if (!stored.Equals(saved)) await _member.SaveAsync();
                (saved, failures) = (stored, 0);
            }
            catch (IOException failure)
            {
                if (++failures > 1) continue;
                _events.Log.Write(LogSeverity.Warn, "cluster",
                    "cannot store the fleet information from the writers: free space on the disk; Weir retries",
                    new LogField("error", failure.Message));
            }
        }
    }

    /// <inheritdoc cref="WriterSearch"/>
    public Task SearchAsync(TimeProvider time, CancellationToken cancel) =>
        new WriterSearch(Route.Addresses, Calls.ProbeAsync, time).RunAsync(cancel);

    /// <summary>Replaces the node's certificate. The next connection uses the new one.</summary>
    public void Renew(Google.Protobuf.ByteString certificate) => Store(stored => stored.Certificate = certificate);

    /// <summary>Changes the membership, which is saved in the background.</summary>
    public void Store(Action<StoredMembership> change)
    {
        _member.Change(change);
        _learned.Set();
    }

    public void Dispose() => Calls.Dispose();
}
