using Weir.Node.Deliver.Store.Search;
using Weir.Node.Operate.Monitoring;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Protocol.Fragments;
using Weir.Protocol.Time;
using Weir.Routing.Delivery;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Operate.Search;

/// <summary>Searches one node's spool and then its store. In this order, a line that moves from one to the other is not
/// missed.</summary>
/// <param name="store">Null if the node keeps no delivered lines.</param>
/// <param name="isCopy">Whether the store is a local copy, which also has the lines of the backlog.</param>
internal sealed class NodeSearch(ISpool spool, NodeDelivery delivery, ILineStore? store, bool isCopy, TimeProvider time)
{
    /// <summary>The maximum number of hosts in one node's counts.</summary>
    private const int HostsMax = 5000;

    public Func<IReadOnlyList<ComponentState>> ListComponents { get; init; } = () => [];

    /// <summary>Reports which of the node's lines reach its embedded store. Null if it has no store.</summary>
    public StoreCoverage? Coverage { get; init; }

    /// <summary>The periods whose lines were not stored. Null if the node has no embedded store.</summary>
    public StoreGaps? Gaps { get; init; }

    /// <summary>How long the local copy keeps lines; null without one.</summary>
    public Func<TimeSpan?> GetCopyAge { get; init; } = () => null;

    /// <summary>Whether the node keeps delivered lines. An empty store that is not a local copy does not
    /// count.</summary>
    public bool HasStore => isCopy || store?.IsEmpty == false;

    /// <summary>The result of a search that timed out before it could start.</summary>
    public SearchPart Unstarted => new(true, store is not null, "is busy with other searches: try again");

    /// <param name="late">Cancels the search, which then returns its partial result.</param>
    public async Task<SearchPart> FindAsync(LineQuery query, SearchLines order, CancellationToken late)
    {
        var (lines, labelSets) = (new NearestLines(order.Limit, order.IsForward), new LabelSets());
        var oldest = long.MaxValue;
        StoreHistory? history = null;
        var problem = await ReadAsync(
            query,
            cancel =>
            {
                if (order.SkipsSpool) return Task.CompletedTask;
                if (query.FindsErrorKind)
                    return ReadWaitingErrorsAsync(query, error => lines.Add(error.ToFoundLine()), cancel);
                var scan = new PushScan(query, labelSets, cancel);
                return new SpoolSearch(
                    spool, delivery, labelSets, query.Tenant,
                    (oldest, newest) => query.Overlaps(oldest, newest) && lines.Wants(oldest, newest)
                        && query.Neighbours?.Overlaps(oldest, newest) != false,
                    (body, origin) => scan.Find(body.Span, origin, lines)).ReadAsync(order.IsForward, cancel);
            },
            () =>
            {
                if (query.Neighbours is null) history = store!.FindHistory(query);
                store!.Find(query, lines, late);
                if (query.Neighbours is null && query.To < long.MaxValue) oldest = store.FindOldest(null);
            }, late);
        query.Neighbours?.Flush(lines);
        return new SearchPart(
            true, store is not null, problem, [.. lines.Lines.Select(line => LineAnswer.Of(line))], lines.IsFull,
            History: history, BeginsLater: oldest >= query.To && oldest < long.MaxValue);
    }

    /// <inheritdoc cref="FindAsync"/>
    public async Task<SearchPart> CountAsync(LineQuery query, SearchLines order, CancellationToken late)
    {
        var (counts, labelSets) = (new LineCounts(order.BucketsFrom, order.Step, order.Buckets), new LabelSets());
        StoreHistory? history = null;
        var problem = await ReadAsync(
            query,
            cancel =>
            {
                if (order.SkipsSpool) return Task.CompletedTask;
                var waiting = isCopy ? query with { To = Math.Min(query.To, store!.Oldest) } : query;
                var reserved = isCopy ? store!.ListReserved(query) : [];
                bool IsStored(LabelSet stream, long timestamp) =>
                    reserved.TryGetValue((long)stream.Hash, out var from) && timestamp >= from;
                if (query.FindsErrorKind)
                {
                    return ReadWaitingErrorsAsync(waiting, error =>
                    {
                        if (!IsStored(error.Stream, error.Timestamp)) error.AddTo(counts);
                    }, cancel);
                }

                var seen = new SeenLines();
                var scan = new PushScan(waiting, labelSets, cancel)
                {
                    IsCounted = (stream, timestamp, line) =>
                        !IsStored(stream, timestamp) && seen.TryAdd(stream.Hash, timestamp, line),
                };
                return new SpoolSearch(
                    spool, delivery, labelSets, query.Tenant, waiting.Overlaps,
                    (body, _) => scan.Count(body.Span, counts)).ReadAsync(isForward: false, cancel);
            },
            () =>
            {
                history = store!.FindHistory(query);
                store.Count(query, counts, late);
            }, late);
        return new SearchPart(
            true, store is not null, problem,
            Levels: [.. Enum.GetValues<LineLevel>().Select(level => counts.Of(level).ToArray())],
            Labels: LabelCount.ListOf(counts), Services: ServiceCount.ListOf(counts),
            TraceLines: counts.TraceLines, History: history,
            Hosts: [.. counts.GetHosts().OrderByDescending(host => host.Value).Take(HostsMax)
                .Select(host => new NodeCount("", host.Key, host.Value))]);
    }

    /// <summary>Groups the stored lines and a large backlog, or a live sample, into patterns.</summary>
    /// <inheritdoc cref="FindAsync"/>
    public async Task<SearchPart> GroupAsync(LineQuery query, GroupLines request, CancellationToken late)
    {
        using var scan = new PatternScan(query, request, time);
        var backlog = new BacklogPatterns(spool, delivery, scan, isCopy ? store!.Oldest : long.MaxValue);
        var sample = request.SampleSeconds > 0 ? new LiveSample(delivery, scan.Query, time) : null;
        var problem = await (sample is null
            ? ReadAsync(query, backlog.ReadAsync, () => store!.Visit(scan.Query, scan.Visit, late), late)
            : TryAsync(() => sample.ReadAsync(TimeSpan.FromSeconds(request.SampleSeconds), scan.Visit, late)));
        return new SearchPart(true, store is not null, problem, Patterns: scan.Complete() with
        {
            Oldest = Math.Max(0, Math.Min(store?.Oldest ?? long.MaxValue, backlog.Oldest)),
            IsCopy = isCopy, Scale = sample?.Scale ?? 1, WaitingLines = backlog.Lines,
            Paths = request.Expression.Length > 0
                ? LinePaths.Find(ListComponents(), delivery.Taps.Sources.List()) : null,
        });
    }

    /// <summary>Groups the stored errors, or those of a live sample, by kind.</summary>
    /// <inheritdoc cref="FindAsync"/>
    public async Task<SearchPart> GroupErrorsAsync(LineQuery query, GroupErrors request, CancellationToken late)
    {
        var grouping = new ErrorGrouping(query, request);
        var sample = request.SampleSeconds > 0 ? new LiveSample(delivery, query, time) : null;
        var oldest = long.MaxValue;
        StoreHistory? history = null;
        var problem = await (sample is null
            ? ReadAsync(query, _ => Task.CompletedTask, ReadStore, late)
            : TryAsync(() => sample.ReadErrorsAsync(TimeSpan.FromSeconds(request.SampleSeconds), grouping.Add, late)));
        if (problem.Length == 0 && sample?.Scale > 1) problem = "sends more lines than its live sample could read";
        return new SearchPart(
            true, store is not null, problem, Errors: grouping.Complete(oldest, isCopy), History: history);

        void ReadStore()
        {
            oldest = Math.Max(0, store!.FindOldest(query.Tenant));
            history = store.FindHistory(query with { From = 0 });
            grouping.Read(store, late);
        }
    }

    /// <summary>Adds to a result what the store covers: its gaps, its age limit, and which lines reach it.</summary>
    public SearchPart AddCoverage(SearchPart part, LineQuery query)
    {
        var components = ListComponents();
        var hasSources = components.Count == 0 || delivery.Taps.Sources.List().Count > 0
            || ComponentEdges.List(components).Any(edge => edge.Signal == SignalNames.Lines);
        var copyAge = GetCopyAge();
        var limit = copyAge is null ? long.MinValue : UnixNanoseconds.Of(time.GetUtcNow() - copyAge.Value);
        var hasExpired = query.From < limit && store?.HadLines(query.From, limit) == true;
        var keptFrom = hasExpired ? limit : query.From;
        return part with
        {
            Gaps = Gaps?.List(Math.Max(keptFrom, part.History?.From ?? 0), query.To),
            Feed = Coverage?.Read(), HasNoSources = !hasSources,
            ExpiresAfterSeconds = hasExpired ? (uint)copyAge!.Value.TotalSeconds : 0,
        };
    }

    /// <summary>Visits the errors in the spool, oldest first, so that entries can be joined across fragments.</summary>
    private async Task ReadWaitingErrorsAsync(LineQuery query, Action<ErrorEntry> visit, CancellationToken cancel)
    {
        var labelSets = new LabelSets();
        var scan = new ErrorScan(query, labelSets, visit, cancel) { IsCounted = SeenLines.CreateFilter(delivery) };
        await new SpoolSearch(
            spool, delivery, labelSets, query.Tenant, scan.Overlaps,
            (body, origin) => scan.Read(body.Span, origin)).ReadAsync(isForward: true, cancel);
        scan.Complete();
    }

    /// <returns>Why some lines could not be read. Empty if all were read.</returns>
    private async Task<string> ReadAsync(
        LineQuery query, Func<CancellationToken, Task> readSpool, Action readStore, CancellationToken late)
    {
        using var half = new CancellationTokenSource(SearchLimits.TimeMax / 2, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late, half.Token);
        var ofSpool = await TryAsync(() => readSpool(store is null ? late : either.Token));
        if (store is null) return ofSpool;
        // Use a dedicated thread, so that the thread pool stays free for delivery.
        var ofStore = await TryAsync(
            () => Task.Factory.StartNew(readStore, late, TaskCreationOptions.LongRunning, TaskScheduler.Default),
            query.Progress);
        return ofStore.Length > 0 ? ofStore : ofSpool;
    }

    private static async Task<string> TryAsync(Func<Task> read, SearchProgress? progress = null)
    {
        try
        {
            await read();
            return "";
        }
        catch (OperationCanceledException)
        {
            var covered = progress?.DescribeCovered();
            return $"did not finish in {SearchLimits.TimeMax.TotalSeconds:0} s"
                + (covered is null ? "" : $", and covers only the stored lines {covered}")
                + ": narrow the time range or the filter";
        }
        catch (Exception unreadable) when (unreadable is IOException or PushException)
        {
            return $"cannot read all its lines: {unreadable.Message}";
        }
    }
}
