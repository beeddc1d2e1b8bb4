using System.Net;
using System.Threading.Channels;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Discovery;

namespace Weir.Node.Collect.Docker;

/// <summary>The status of <c>discovery.docker</c> in the admin API.</summary>
/// <param name="Host">The address of the engine.</param>
/// <param name="Containers">The number of containers that are targets.</param>
/// <param name="EventsFollowed">Whether the event stream works, so that new containers are found at once instead of at
/// the next listing.</param>
public sealed record DiscoveryStatus(string Host, int Containers, bool EventsFollowed);

/// <summary>Runs <c>discovery.docker</c> with one set of arguments.</summary>
internal sealed class DiscoveryRun
{
    /// <summary>The capacity of the queue of changed containers. A full queue blocks the event stream.</summary>
    private const int ChangesMax = 1024;

    /// <summary>If more containers than this have changed, all containers are listed instead of filtering by
    /// id.</summary>
    private const int AskedMax = 64;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>The longest that a request about a stopped container may delay the discovery of a new one.</summary>
    private static readonly TimeSpan InspectionTimeMax = TimeSpan.FromSeconds(2);

    private static readonly Dictionary<string, IReadOnlyList<string>> Unfiltered = [];

    private readonly IComponentHost _host;
    private readonly DockerDiscoveryOptions _options;
    private readonly DockerEngine _engine;
    private readonly DiscoveredContainers _containers;
    private readonly Dictionary<string, IReadOnlyList<string>> _filters;
    private readonly Channel<ContainerChange> _changes = Channel.CreateBounded<ContainerChange>(ChangesMax);
    private readonly TargetLog _targetLog;
    private readonly Lock _reporting = new();
    private readonly HashSet<string> _unchecked = []; // stopped containers whose start event may have been missed
    private IReadOnlyList<IReadOnlyDictionary<string, string>>? _exported;
    private volatile IOException? _eventsFault;
    private IOException? _listFault;
    private volatile bool _eventsFollowed;
    private volatile bool _areNetworksDenied;

    public DiscoveryRun(IComponentHost host, DockerDiscoveryOptions options, DockerEngine engine, DiscoveryRun? before)
    {
        (_host, _options, _engine) = (host, options, engine);
        _targetLog = new TargetLog(host.Events.Log, host.Id);
        // If the engine and the filters are unchanged, the previous targets are still valid.
        var same = before is not null && before._options.SameTargets(options);
        _containers = same ? before!._containers : new DiscoveredContainers();
        _exported = same ? before!._exported : null;
        _filters = new Dictionary<string, IReadOnlyList<string>>(StringComparer.Ordinal);
        foreach (var filter in options.Filters.Where(filter => filter.Values.Count > 0))
            _filters[filter.Name] = [.. _filters.GetValueOrDefault(filter.Name, []), .. filter.Values];
    }

    public DiscoveryStatus Status => new(new DisplayUrl(_options.Host).ToString(), _containers.Count, _eventsFollowed);

    /// <summary>Whether the engine was detected rather than configured, and has never responded.</summary>
    public bool IsOptional { get; set; }

    /// <inheritdoc cref="ContainerTargets.OwnId"/>
    public string OwnId { get; init; } = "";

    public Task RunAsync(CancellationToken cancel)
    {
        var feed = EngineEventFeed.CreateForChanges(_engine, _changes.Writer, EventsReport, _host.Time);
        return Supervision.RunAllAsync([feed.RunAsync, ListAsync], cancel);
    }

    private async Task ListAsync(CancellationToken cancel)
    {
        var asked = new HashSet<string>(StringComparer.Ordinal) { EngineEventFeed.All };
        var list = new Deadline(_host.Time, TimeSpan.Zero);
        while (true)
        {
            if (asked.Count > 0) list = await RefreshAsync(asked, list, cancel);
            else _containers.Expire(_host.Time.GetUtcNow());
            Export();
            asked.Clear();
            await CheckStoppedAsync(cancel);
            var expiry = _containers.NextExpiry;
            var (left, expires) = (list.Left, expiry - _host.Time.GetUtcNow());
            await WaitAsync(expires < left ? expires.Value : left, cancel);
            while (_changes.Reader.TryRead(out var change))
            {
                asked.Add(change.Id);
                if (change.Action == "start") _containers.NoteStarted(change.Id, _host.Time.GetUtcNow());
            }

            var isListDue = list.Left <= TimeSpan.Zero;
            var mayLackEvents = asked.Contains(EngineEventFeed.All) || (isListDue && !_eventsFollowed);
            if (mayLackEvents) _unchecked.UnionWith(_containers.ListExpired());
            if (isListDue) asked.Add(EngineEventFeed.All);
        }
    }

    /// <summary>Inspects stopped containers, because a listing shows neither their ports nor whether they have run
    /// again.</summary>
    private async Task CheckStoppedAsync(CancellationToken cancel)
    {
        foreach (var id in _unchecked.Union(_containers.ListWithoutPorts()).ToList())
        {
            if (_listFault is not null || _changes.Reader.Count > 0) return;
            _unchecked.Remove(id);
            ContainerDetails? details = null;
            using var timer = new CancellationTokenSource(InspectionTimeMax, _host.Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, timer.Token);
            try
            {
                details = await _engine.InspectAsync(id, either.Token);
                if (details is not null) _containers.NoteFinished(id, details.GetFinishedAt(), _host.Time.GetUtcNow());
            }
            catch (DockerException denied) when (denied.Status < HttpStatusCode.InternalServerError)
            {
                // Ignore the rejection. A proxy that allows only listings does not serve the container's log either.
            }
            catch (Exception failure) when (failure is IOException or OperationCanceledException)
            {
                cancel.ThrowIfCancellationRequested();
                // The state is unknown, so keep the container as a target and let its log reader check it.
                _containers.NoteStarted(id, _host.Time.GetUtcNow());
            }

            _containers.AddPorts(id, details);
            Export();
        }
    }

    /// <returns>When all containers are to be listed again.</returns>
    private async Task<Deadline> RefreshAsync(
        HashSet<string> asked, Deadline list, CancellationToken cancel)
    {
        var all = asked.Contains(EngineEventFeed.All) || asked.Count > AskedMax;
        try
        {
            var filters = new Dictionary<string, IReadOnlyList<string>>(_filters, StringComparer.Ordinal);
            // Adding ids would widen the user's own id filter. In that case, request the whole list, which is short.
            if (!all && filters.TryAdd("id", [.. asked])) await TakeAsync(asked, filters, cancel);
            else await TakeAsync(null, _filters, cancel);
            (_listFault, IsOptional) = (null, false);
            return all ? new Deadline(_host.Time, _options.RefreshInterval) : list;
        }
        catch (IOException fault)
        {
            _listFault = fault;
            return new Deadline(_host.Time, RetryDelay);
        }
        finally
        {
            Report();
        }
    }

    private async Task TakeAsync(
        HashSet<string>? asked, Dictionary<string, IReadOnlyList<string>> filters, CancellationToken cancel)
    {
        var listed = await _engine.ListContainersAsync(all: true, filters, cancel);
        var networks = await ListNetworksAsync(cancel);
        // A container can share the network of another that the filters exclude, so list all containers in that case.
        var known = filters.Count > 0 && listed.Any(ContainerTargets.SharesNetwork)
            ? await _engine.ListContainersAsync(all: true, Unfiltered, cancel)
            : listed;
        var targets = new ContainerTargets(_options.Addressing, known, networks) { OwnId = OwnId };
        _containers.Refresh(asked, listed, targets.Of, _host.Time.GetUtcNow());
    }

    /// <summary>Lists the networks, or none if a proxy denies the request. Networks only add labels, so no target is
    /// lost.</summary>
    private async Task<IReadOnlyList<ListedNetwork>> ListNetworksAsync(CancellationToken cancel)
    {
        try
        {
            var networks = await _engine.ListNetworksAsync(cancel);
            _areNetworksDenied = false;
            return networks;
        }
        catch (DockerException denied) when (denied.Status is HttpStatusCode.Forbidden or HttpStatusCode.Unauthorized
            or HttpStatusCode.MethodNotAllowed or HttpStatusCode.NotImplemented)
        {
            _areNetworksDenied = true;
            return [];
        }
    }

    private void Export()
    {
        _targetLog.NoteFound(_containers.Targets.Select(TargetLog.GetName));
        if (ReferenceEquals(_exported, _containers.Targets)) return;
        // No listing has succeeded, so do not export an empty list.
        if (_exported is null && _listFault is not null) return;
        _exported = _containers.Targets;
        _host.Export(new DockerDiscoveryExports(_exported));
        _host.NoteListed();
    }

    private async Task WaitAsync(TimeSpan wait, CancellationToken cancel)
    {
        if (wait <= TimeSpan.Zero) return;
        using var timer = new CancellationTokenSource(wait, _host.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, timer.Token);
        try
        {
            await _changes.Reader.WaitToReadAsync(either.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            // The wait has timed out.
        }
    }

    private void EventsReport(IOException? fault)
    {
        _eventsFault = fault;
        _eventsFollowed = fault is null;
        Report();
    }

    private void Report()
    {
        lock (_reporting)
        {
            List<Fault> faults = _areNetworksDenied ? [DockerFaults.NetworksDenied.Create()] : [];
            if ((_listFault ?? _eventsFault) is { } failure)
                faults.Add(DockerFailures.Classify(failure, _options.Host, IsOptional));
            _host.Report(faults, $"{_containers.Count} containers discovered");
        }
    }
}
