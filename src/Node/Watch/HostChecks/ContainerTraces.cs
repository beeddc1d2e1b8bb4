using Google.Protobuf;
using Weir.Node.Deliver.Store.Search;
using Weir.Node.Operate.Search;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery;

namespace Weir.Node.Watch.HostChecks;

/// <summary>Adds two things to the results of host checks (<see cref="HostReading"/>) that concern containers: a search
/// filter for the container's lines, and an error line to quote in the finding. Not thread-safe.</summary>
/// <param name="store">Null if there is no store, or if it can hold containers of the same name from other
/// hosts.</param>
/// <param name="coverage">Null without a store.</param>
internal sealed class ContainerTraces(
    NodeDelivery delivery, ILineStore? store, StoreCoverage? coverage, TimeProvider time) : INodeService
{
    /// <summary>The limit on searches for the error line of one incident. The line can arrive late, for example from a
    /// multiline stage.</summary>
    private const int SearchesMax = 3;

    /// <summary>A report waits at most this long for all its searches.</summary>
    private static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(5);

    /// <summary>The time limit for answering a request. It is short, because the node's other requests wait
    /// meanwhile.</summary>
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
            () => Search(reading, new Known(reading), late.Token), cancel, TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
        var trace = found.CreateTrace();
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

        // Uses a dedicated thread, to leave the thread pool free for delivery.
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
            foreach (var tenant in lanes[id].DefaultIfEmpty(""))
                yield return settings.TenantOf(tenant.Length > 0 ? tenant : settings.TenantChoice.Id);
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
            var known = before.GetValueOrDefault(key)?.Update(reading) ?? new Known(reading);
            if (known.SearchesLeft > 0 && !late.IsCancellationRequested) known = Search(reading, known, late.Token);
            _known[key] = known;
            if (known.Filter is null) continue;
            reading.Trace = known.CreateTrace();
            reading.Trace.IsStored = isStored;
        }
    }

    private Known Search(HostReading reading, Known known, CancellationToken late)
    {
        var searched = known with { SearchesLeft = known.SearchesLeft - 1 };
        try
        {
            var search = new TraceSearch(reading, late);
            var filter = search.Find(Recent, store);
            // Keep the better quote. A repeated search can find a later line, or none if other services' lines have
            // displaced it.
            var quote = new QuoteWindow(reading).Choose(known.Quote, search.Quote);
            return searched with { Filter = filter ?? known.Filter, Quote = quote };
        }
        catch (Exception failure) when (failure is OperationCanceledException or IOException or PushException)
        {
            return searched; // report the finding without an error line
        }
    }

    /// <summary>What the searches have found for the incident of a reading.</summary>
    private sealed record Known(HostReading Incident)
    {
        public int SearchesLeft { get; init; } = SearchesMax;

        public string? Filter { get; init; }

        public Quote? Quote { get; init; }

        public ContainerTrace CreateTrace() => new() { Filter = Filter ?? "", Error = Quote?.Text ?? "" };

        /// <summary>Returns the search state for a newer reading of the same check and service. If the reading is about
        /// a new incident, the searches start again, and the previous error line is kept only if it is from the
        /// container run that has now failed.</summary>
        public Known Update(HostReading reading)
        {
            if (reading.Container != Incident.Container) return new Known(reading);
            // A container can stay unhealthy for months, which is one incident.
            var isSameFailure = reading.Check == HostCheck.Health || reading.LastAt == Incident.LastAt;
            if (isSameFailure && reading.RunStartedAt == Incident.RunStartedAt) return this;
            return new Known(reading) { Filter = Filter, Quote = new QuoteWindow(reading).Choose(Quote, null) };
        }
    }
}
