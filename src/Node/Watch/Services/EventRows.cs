using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Services;

/// <summary>Assigns crashes, restarts, warnings and failed one-off runs to their services. Pure.</summary>
internal static class EventRows
{
    /// <summary>The maximum number of events for one service.</summary>
    private const int EventsMax = 200;

    /// <summary>Adds one node's events to its services, even if their lines use another service name.</summary>
    public static void AddTo(IEnumerable<ServicePart> parts, List<ServiceEvent> events)
    {
        var byService = events.ToLookup(known => new ServiceKey(known.Project, known.Service));
        var byInstance = events.Where(known => known.Instance.Length > 0).ToLookup(known => known.Instance);
        foreach (var part in parts)
        {
            var keys = part.Containers.Select(instance => new ServiceKey(instance.Project, instance.Owner))
                .Append(new ServiceKey(part.Project, part.Name)).Distinct();
            var own = keys.SelectMany(key => byService[key])
                .Union(part.ContainerLabels.SelectMany(label => byInstance[label.TrimStart('/')]));
            part.Events.Add(own.OrderByDescending(known => known.At).Take(EventsMax));
        }
    }

    /// <returns>The events, newest first, without those that this release cannot read.</returns>
    public static List<EventRow> Merge(IEnumerable<(string Host, ServiceEvent Event)> events) =>
    [
        .. events.Select(known => Describe(known.Host, known.Event)).OfType<EventRow>()
            .OrderByDescending(row => row.AtMs).Take(EventsMax),
    ];

    private static EventRow? Describe(string host, ServiceEvent known)
    {
        var kind = known.Kind switch
        {
            ServiceEventKind.Crash => "crash",
            ServiceEventKind.OutOfMemory => "out_of_memory",
            ServiceEventKind.Restart => "restart",
            ServiceEventKind.FailedRun => "failed_run",
            ServiceEventKind.Warning => EventRow.Warning,
            _ => null,
        };
        if (kind is null || known.At <= 0 || known.At >= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()) return null;
        var row = new EventRow(kind, known.At, host, known.Instance, known.ExitCode);
        if (known.Kind != ServiceEventKind.Warning) return row;
        return row with { Reason = known.Reason, Message = known.Message, Count = known.Count };
    }
}
