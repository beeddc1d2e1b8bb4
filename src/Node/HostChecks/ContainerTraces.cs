using Google.Protobuf;
using Weir.Node.Operations.Search;
using Weir.Node.Platform.Http.Server;
using Weir.Node.Store.Search;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery;

namespace Weir.Node.HostChecks;

/// <summary>Adds to the readings of containers where their lines are, and their last error. One caller at a time.
/// </summary>
/// <param name="store">Null if there is none, or if it can have containers of the same name from other hosts.</param>
/// <param name="coverage">Null without a store.</param>
internal sealed class ContainerTraces(
    NodeDelivery delivery, ILineStore? store, StoreCoverage? coverage, TimeProvider time) : INodeService
{
    /// <summary>For one incident. Its lines can be late, as in a multiline stage.</summary>
    private const int SearchesMax = 3;

    /// <summary>A report waits at most this long for all its searches.</summary>
    private static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(5);

    /// <summary>The node's other requests wait meanwhile.</summary>
    private static readonly TimeSpan AnswerTimeMax = TimeSpan.FromSeconds(2);

    private Dictionary<string, Known> _known = [];

    public RecentFragments Recent { get; } = new();

    /// <summary>Answers <see cref="Request.FindLastError"/>. It may run beside <see cref="AddToAsync"/>.</summary>
    public async ValueTask<NodeAnswer> AnswerAsync(Request request, CancellationToken cancel)
    {
        HostReading reading;
        try
        {
            reading = HostReading.Parser.ParseFrom(request.FindLastError);
        }
        catch (InvalidProtocolBufferException)
        {
            return new NodeAnswer("the request is malformed", default);
        }

        using var late = new CancellationTokenSource(AnswerTimeMax, time);
        var found = await Task.Factory.StartNew(
            () => Search(reading, new Known(0, 1, null), late.Token), cancel, TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
        var trace = found.Trace ?? new ContainerTrace();
        trace.IsStored = store is not null && coverage?.Read() is { IsIdle: false, IsBypassed: false };
        return new NodeAnswer("", trace.ToByteArray());
    }

    public async Task AddToAsync(HostReport report)
    {
        var feed = coverage?.Read();
        report.IsStoreEndpoint = feed?.IsEndpoint == true;
        report.Tenants.Add(ListTenants().Distinct().Take(2));
        var readings = report.Readings.Where(one => one.LastAt > 0).ToList();
        if (readings.Count == 0)
        {
            _known.Clear();
            return;
        }

        // On a thread of its own: those of the pool are for delivery.
        await Task.Factory.StartNew(
            () => Describe(readings, isStored: feed is { IsIdle: false, IsBypassed: false }), CancellationToken.None,
            TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    private IEnumerable<string> ListTenants()
    {
        var lanes = delivery.Lanes.ToLookup(lane => lane.Lane.Destination, lane => lane.Lane.Tenant);
        foreach (var (id, settings) in delivery.Destinations)
        {
            if (!LogFragments.HasLines(id)) continue;
            foreach (var tenant in lanes[id].DefaultIfEmpty("")) yield return settings.TenantOf(tenant);
        }
    }

    private void Describe(List<HostReading> readings, bool isStored)
    {
        using var late = new CancellationTokenSource(TimeMax, time);
        var before = _known;
        _known = [];
        foreach (var reading in readings)
        {
            var key = $"{reading.Check}/{reading.Project}/{reading.Subject}";
            var known = before.GetValueOrDefault(key) ?? new Known(0, 0, null);
            // A container can stay unhealthy for months, which is one incident.
            var isNew = reading.Check == HostCheck.Health ? known.At == 0 : known.At != reading.LastAt;
            if (isNew) known = new Known(reading.LastAt, SearchesMax, known.Trace);
            if (known.SearchesLeft > 0 && !late.IsCancellationRequested) known = Search(reading, known, late.Token);
            _known[key] = known;
            if (known.Trace is not null) reading.Trace = new ContainerTrace(known.Trace) { IsStored = isStored };
        }
    }

    private Known Search(HostReading reading, Known known, CancellationToken late)
    {
        try
        {
            var trace = new TraceSearch(reading, late).Find(Recent, store);
            var isFound = trace?.Error.Length > 0;
            // A later search can find a later last line, or none if other services have displaced it.
            if (reading.Check is HostCheck.Down or HostCheck.UnitFailed)
                return new Known(known.At, known.SearchesLeft - 1, isFound ? trace : known.Trace ?? trace);
            return new Known(known.At, isFound ? 0 : known.SearchesLeft - 1, trace ?? known.Trace);
        }
        catch (Exception failure) when (failure is OperationCanceledException or IOException or PushException)
        {
            return known with { SearchesLeft = known.SearchesLeft - 1 }; // the finding matters more than its error
        }
    }

    /// <param name="At">The time of the incident.</param>
    private sealed record Known(long At, int SearchesLeft, ContainerTrace? Trace);
}
