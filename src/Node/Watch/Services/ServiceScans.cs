using System.Text;
using Weir.Node.Deliver.Store;
using Weir.Node.Deliver.Store.Parts;
using Weir.Node.Deliver.Store.Search;
using Weir.Node.Operate.Search;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Protocol.Loki;
using Weir.Protocol.Time;
using Weir.Routing.Delivery;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Watch.Services;

internal sealed record TenantService(string Tenant, ServiceOrigin Origin)
{
    public static TenantService Read(StreamRow stream) => new(
        stream.Tenant == StoreRoutes.DefaultTenant ? "" : stream.Tenant,
        ServiceOrigin.Read(stream.Service, stream.Labels));
}

/// <summary>The counts of one scan. They are lower bounds unless it is complete.</summary>
internal sealed record ScanResult<T>(Dictionary<TenantService, T> Counts, bool IsComplete);

/// <summary>Counts each service's errors in the store and its lines in the spool. One caller at a time.</summary>
internal sealed class ServiceScans(ISpool spool, NodeDelivery delivery, LogStore? store, TimeProvider time)
{
    /// <summary>A result is cached for this many times the duration of its scan, however many clients ask.</summary>
    private const int RestFactor = 10;

    /// <summary>The spool is scanned for a backlog only if a lane has data of at least this age. Otherwise its lines
    /// are considered to be in transit. A scan counts all waiting lines, whatever their age.</summary>
    private static readonly TimeSpan BacklogAgeMin = TimeSpan.FromSeconds(5);

    private long _scannedAt;
    private TimeSpan _rest;

    public ScanResult<long[]> Errors { get; private set; } = new([], IsComplete: true);

    public ScanResult<long> Backlog { get; private set; } = new([], IsComplete: true);

    /// <summary>Whether the last call of <see cref="ListStored"/> omitted services.</summary>
    public bool HasMoreStored { get; private set; }

    public List<TenantService> ListStored()
    {
        if (store is null) return [];
        var from = UnixNanoseconds.Of(time.GetUtcNow() - ServiceLimits.ListedFor);
        var (streams, isComplete) = new StoredStreams(store).SampleServices(from);
        HasMoreStored = !isComplete;
        return [.. streams.Select(TenantService.Read).Distinct()];
    }

    public async Task RefreshAsync()
    {
        if (time.GetElapsedTime(_scannedAt) < _rest) return;
        _scannedAt = time.GetTimestamp();
        using var late = new CancellationTokenSource(ServiceLimits.ScanTimeMax, time);
        var errors = CountErrorsAsync(late.Token);
        Backlog = await CountBacklogAsync(late.Token);
        Errors = await errors;
        _rest = time.GetElapsedTime(_scannedAt) * RestFactor;
    }

    private static async Task<bool> TryCompleteAsync(Task scan)
    {
        try
        {
            await scan;
            return true;
        }
        catch (Exception failure) when (failure is OperationCanceledException or IOException or PushException)
        {
            return false;
        }
    }

    /// <summary>Counts the errors of the last hour. It groups them as <c>weir errors</c> does, so that both show the
    /// same counts.</summary>
    private async Task<ScanResult<long[]>> CountErrorsAsync(CancellationToken late)
    {
        if (store is null) return Errors;
        var now = time.GetUtcNow();
        var from = UnixNanoseconds.Of(now - ServiceLimits.TrendPeriod);
        var query = new LineQuery(LogFilter.All, from, UnixNanoseconds.Of(now)) { ErrorDetail = ErrorDetail.Times };
        var groupings = new Dictionary<ServiceOrigin, ErrorGrouping>();
        // Use a dedicated thread, so that the thread pool stays free for delivery.
        var isComplete = await TryCompleteAsync(Task.Factory.StartNew(
            () => new StoreSearch(store, new LabelSets()).VisitErrors(query, Add, late), late,
            TaskCreationOptions.LongRunning, TaskScheduler.Default));
        var counts = new Dictionary<TenantService, long[]>();
        foreach (var (origin, grouping) in groupings)
        {
            var part = grouping.Complete(oldest: 0, isCopy: false);
            isComplete &= part.Unlisted == 0;
            foreach (var kinds in part.Kinds.Where(kind => !kind.IsOld).GroupBy(kind => kind.Tenant))
                counts[new TenantService(kinds.Key, origin)] = ServiceRows.AddUp(kinds.Select(kind => kind.Trend));
        }

        return new(counts, isComplete);

        void Add(ErrorEntry error)
        {
            var origin = ServiceOrigin.Read(error.Service, error.Stream, error.Metadata);
            if (!groupings.TryGetValue(origin, out var grouping))
                grouping = groupings[origin] = new ErrorGrouping(query, new GroupErrors { HistoryFrom = from });
            grouping.Add(error);
        }
    }

    private async Task<ScanResult<long>> CountBacklogAsync(CancellationToken late)
    {
        var counts = new Dictionary<TenantService, long>();
        if (!delivery.Lanes.Any(lane => lane.OldestAge >= BacklogAgeMin)) return new(counts, IsComplete: true);
        var labelSets = new LabelSets();
        var isFirstCopy = SeenLines.CreateFilter(delivery);
        var search = new SpoolSearch(spool, delivery, labelSets, tenant: null, (_, _) => true, Count);
        return new(counts, await TryCompleteAsync(search.ReadAsync(isForward: true, late)));

        void Count(ReadOnlyMemory<byte> body, LineOrigin origin)
        {
            late.ThrowIfCancellationRequested();
            if (origin.State != LineState.Waiting) return;
            var reader = new PushRequestReader(LogFragments.Unpack(body.Span));
            for (var token = reader.Read(); token == PushToken.Stream;)
            {
                var stream = PushDecoder.ParseLabels(Encoding.UTF8.GetString(reader.Labels), labelSets);
                if (stream is null) return;
                var lines = 0;
                for (token = reader.Read(); token == PushToken.Entry; token = reader.Read())
                    if (isFirstCopy?.Invoke(origin.Tenant, stream, reader.Timestamp, reader.Line) != false) lines++;
                var name = ServiceName.OfErrors(stream);
                var service = new TenantService(origin.Tenant, ServiceOrigin.Read(name, stream));
                counts[service] = counts.GetValueOrDefault(service) + lines;
            }
        }
    }
}
