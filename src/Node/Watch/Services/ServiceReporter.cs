using Google.Protobuf;
using Weir.Node.Deliver.Store;
using Weir.Node.Operate.Search;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.Watch.HostChecks;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Foundation.Compatibility;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Watch.Services;

/// <summary>Answers <see cref="ListServices"/> for this node. One request at a time.</summary>
internal sealed class ServiceReporter(ISpool spool, NodeDelivery delivery, LogStore? store, TimeProvider time)
    : INodeService
{
    private readonly ServiceMeter _meter = new(time);
    private readonly ServiceScans _scans = new(spool, delivery, store, time);
    private readonly StoredVolumes? _volumes = store is null ? null : new(store, time);
    private bool _hasEarlierStreams;

    public Func<IReadOnlyList<IServicePlatform>> ListPlatforms { get; init; } = () => [];

    /// <summary>Null without a store.</summary>
    public StoreCoverage? Coverage { get; init; }

    /// <summary>Connects the meter to delivery and registers the request handler. Call it before delivery
    /// starts.</summary>
    public void AddTo(Operate.NodeService node)
    {
        delivery.Stored += _meter.Add;
        node.Extensions[Request.WhatOneofCase.ListServices] = this;
    }

    public async ValueTask<NodeAnswer> AnswerAsync(Request request, CancellationToken cancel)
    {
        var wanted = request.ListServices;
        if (wanted.HasDeploysFrom)
        {
            var deploys = ListDeploys(wanted.DeploysFrom).Take(ServiceLimits.DeploysMax);
            return new("", new ServiceReport { Deploys = { deploys } }.ToByteArray());
        }

        if (!_hasEarlierStreams) await AddEarlierStreamsAsync(cancel);
        var report = new ServiceReport();
        PreviousRelease.AddFlags(report);
        var destinations = delivery.Destinations.ToDictionary(known => known.Id, known => known.Settings);
        var stored = _scans.ListStored().FindAll(service => IsWanted(wanted, service.Tenant));
        List<ServiceOrigin> origins = [.. stored.Select(service => service.Origin), .. _meter.ListOrigins(IsOfTenant)];
        var index = new ServiceIndex(origins.FindAll(origin => !origin.IsOfKubernetes));
        var listing = ListInstancesAsync(index, wanted, report);
        await Task.WhenAll(listing, wanted.OnlyNames ? Task.CompletedTask : ScanAsync());
        var instances = await listing;
        var containers = SelectContainers(instances, index, wanted);
        index.AddContainers(containers);
        var events = wanted.Tenants.Count > 0 ? [] : ListEvents(kind => kind != PlatformKind.Kubernetes);
        index.AddRuns(events);

        var parts = new Parts(index, _meter.Read(IsOfTenant, index.GetProject));
        foreach (var origin in origins) parts.GetOrAdd(origin);
        foreach (var container in containers) parts.GetOrAdd(container).Containers.Add(container);
        if (wanted.Tenants.Count == 0)
        {
            AddDeploys(parts, wanted);
            AddEvents(parts, events, wanted);
        }

        if (!wanted.OnlyNames)
        {
            var feed = Coverage?.Read();
            AddErrors(parts, stored, wanted, feed);
            AddVolumes(parts, stored, feed);
            AddBacklogs(parts, wanted);
            report.HasMoreErrors = !_scans.Errors.IsComplete;
            report.HasMoreBacklog = !_scans.Backlog.IsComplete;
        }

        var workloads = ListWorkloads(instances, wanted);
        var selected = ServiceSelection.SelectCandidates(wanted.Name, [.. parts.All, .. workloads]);
        report.Services.Add(selected.OrderByDescending(part => part.Containers.Count).Take(ServiceLimits.PartsMax));
        if (_meter.IsIncomplete || _scans.HasMoreStored || selected.Count > ServiceLimits.PartsMax)
            report.Gaps.Add($"has more than {ServiceLimits.ServicesMax} services, and lists only some");
        return new NodeAnswer("", report.ToByteArray());

        bool IsOfTenant(string destination, string tenant) =>
            IsWanted(wanted, destinations.GetValueOrDefault(destination)?.TenantOf(tenant) ?? tenant);
    }

    /// <summary>Lists the origins of the lines of all tenants. Thread-safe.</summary>
    public List<ServiceOrigin> ListOrigins() => _meter.ListOrigins((_, _) => true);

    public static bool IsWanted(ListServices wanted, string tenant) =>
        wanted.Tenants.Count == 0 || wanted.Tenants.Contains(tenant);

    private Task ScanAsync() => Task.WhenAll(_volumes?.RefreshAsync() ?? Task.CompletedTask, _scans.RefreshAsync());

    private IEnumerable<Deploy> ListDeploys(long from) => ListPlatforms().SelectMany(source => source.ListDeploys())
        .Where(deploy => deploy.At > from).OrderByDescending(deploy => deploy.At)
        // Remove duplicates, because two configured addresses can lead to the same container engine.
        .DistinctBy(deploy => (deploy.Project, deploy.Container, deploy.Service, deploy.At));

    private IEnumerable<Deploy> ListDeploys(ListServices wanted) => ListDeploys(
        wanted.Name.Length > 0 ? 0 : (time.GetUtcNow() - ServiceLimits.TrendPeriod).ToUnixTimeMilliseconds());

    private List<ServiceEvent> ListEvents(Func<PlatformKind, bool> isWanted) =>
        [.. ListPlatforms().Where(platform => isWanted(platform.Kind)).SelectMany(platform => platform.ListEvents())];

    private List<ServicePart> ListWorkloads(List<InstancePart> instances, ListServices wanted)
    {
        var own = instances.FindAll(instance => instance.Platform == PlatformKind.Kubernetes);
        if (own.Count == 0) return [];
        var needsEvents = wanted.Name.Length > 0 && !wanted.OnlyNames;
        var events = needsEvents ? ListEvents(kind => kind == PlatformKind.Kubernetes) : [];
        var rollouts = ListDeploys(wanted).Where(deploy => deploy.IsRollout)
            .OrderByDescending(deploy => ServiceSelection.HasName(wanted.Name, deploy.Service));
        return WorkloadParts.Create(own, rollouts.Take(ServiceLimits.DeploysMax), events, wanted.Name);
    }

    private async Task AddEarlierStreamsAsync(CancellationToken cancel)
    {
        var since = StreamCount.HourOf(UnixNanoseconds.Of(time.GetUtcNow() - ServiceLimits.ListedFor));
        var labelSets = new LabelSets();
        foreach (var stream in (await spool.CountStreamsAsync(since, cancel)).Streams)
        {
            if (PushDecoder.ParseLabels(stream.Labels, labelSets) is { } labels)
                _meter.AddEarlier(stream.Destination, stream.Tenant, labels, stream.Hours.Sum(hour => hour.Entries));
        }

        _hasEarlierStreams = true;
    }

    private async Task<List<InstancePart>> ListInstancesAsync(
        ServiceIndex index, ListServices wanted, ServiceReport report)
    {
        if (wanted.Tenants.Count > 0) return [];
        var all = ListPlatforms();
        var platforms = all.Where(platform => !PlatformList.IsUnused(platform, all)).ToList();
        var lists = await Task.WhenAll(platforms.Select(ListAsync));
        var kinds = platforms.ConvertAll(platform => platform.Kind);
        report.UncheckedPlatforms.Add(kinds.Where((_, i) => lists[i] is null).Distinct());
        report.CheckedPlatforms.Add(kinds.Except(report.UncheckedPlatforms));
        var watchers = platforms.Where(platform => platform.Kind == PlatformKind.Kubernetes);
        report.WatchedNamespaces.Add(watchers.SelectMany(watcher => watcher.Namespaces.DefaultIfEmpty("")));
        if (report.UncheckedPlatforms.Contains(PlatformKind.Containers))
            report.Gaps.Add("cannot list its containers: the engine does not respond");
        return [.. lists.SelectMany(list => list ?? [])];

        async Task<List<InstancePart>?> ListAsync(IServicePlatform platform)
        {
            // A brief request for one name comes from weir services NAME with --check or --quiet. Refresh the
            // platform's state first, because a check must not judge a cached state from before a deploy.
            if (wanted.OnlyNames && wanted.Name.Length > 0)
            {
                var isCurrent = await platform.CatchUpAsync(wanted.Name);
                if (!isCurrent) return null;
            }

            return await platform.ListAsync(instance => NeedsDetails(instance, index, wanted));
        }
    }

    /// <returns>The containers and systemd units of this node. A unit is left out unless it has lines, is in trouble,
    /// or is named in the request.</returns>
    private static List<InstancePart> SelectContainers(List<InstancePart> all, ServiceIndex index, ListServices wanted)
    {
        var instances = all.Where(instance => instance.Platform != PlatformKind.Kubernetes && IsListed(instance))
            .DistinctBy(instance => (instance.Platform, instance.Name)).ToList();
        foreach (var instance in instances) instance.ConditionWord = ServiceJudge.Judge(instance.Condition).Word;
        return instances;

        bool IsListed(InstancePart instance) => !instance.IsJudgedByName || index.HasLines(instance)
            || ServiceJudge.GetTrouble(instance) != ServiceTrouble.None || NeedsDetails(instance, index, wanted);
    }

    private static bool NeedsDetails(InstancePart instance, ServiceIndex index, ListServices wanted) =>
        wanted.Name.Length > 0 && (ServiceSelection.HasName(wanted.Name, index.GetName(instance))
            || ServiceSelection.IsNamed(wanted.Name, instance));

    private void AddDeploys(Parts parts, ListServices wanted)
    {
        var deploys = ListDeploys(wanted).Where(deploy => !deploy.IsRollout).Take(ServiceLimits.DeploysMax)
            .ToLookup(deploy => (deploy.Project, deploy.Service));
        foreach (var part in parts.All)
        {
            var owners = part.Containers.Select(container => (container.Project, container.Owner));
            part.Deploys.Add(owners.Append((part.Project, part.Name)).Distinct().SelectMany(owner => deploys[owner]));
        }
    }

    private void AddEvents(Parts parts, List<ServiceEvent> events, ListServices wanted)
    {
        // Add rows for failed one-off runs of Compose, which may have left neither a container nor a line.
        var from = (time.GetUtcNow() - ServiceLimits.ListedFor).ToUnixTimeMilliseconds();
        var lastRuns = events.FindAll(known => known.IsLastRun);
        foreach (var run in lastRuns.Where(run => run.Project.Length > 0))
        {
            var isWanted = run.At > from || ServiceSelection.HasName(wanted.Name, run.Service);
            var hasRow = parts.All.SelectMany(part => part.Containers)
                .Any(instance => instance.Project == run.Project && instance.Owner == run.Service);
            if (isWanted && !hasRow) parts.GetOrAdd(new PartKey(run.Project, run.Service));
        }

        EventRows.AddTo(parts.All, wanted.Name.Length > 0 && !wanted.OnlyNames ? events : lastRuns);
    }

    private void AddErrors(Parts parts, List<TenantService> stored, ListServices wanted, StoreFeed? feed)
    {
        // A store that no longer gets all lines must not report zero errors.
        if (feed is { IsIdle: true } or { IsBypassed: true }) return;
        // Add the pods that the scan for errors has found. If a pod's name is structured metadata instead of a label,
        // the store's list of streams does not have it.
        var ofPods = _scans.Errors.Counts.Keys.Where(key => key.Origin.IsOfKubernetes && IsWanted(wanted, key.Tenant));
        foreach (var sources in stored.Union(ofPods).GroupBy(service => parts.GetKey(service.Origin)))
        {
            var part = parts.GetOrAdd(sources.First().Origin);
            part.IsCentral = feed?.IsEndpoint == true;
            part.HasMoreErrors = false;
            part.Errors.Clear();
            part.Errors.Add(ServiceRows.AddUp(sources.Select(key => _scans.Errors.Counts.GetValueOrDefault(key, []))));
        }
    }

    private void AddVolumes(Parts parts, List<TenantService> stored, StoreFeed? feed)
    {
        if (_volumes is null || feed?.IsIdle == true) return;
        foreach (var sources in stored.GroupBy(service => parts.GetKey(service.Origin)))
        {
            var volume = _volumes.Read(sources);
            volume?.IsCentral = feed?.IsEndpoint == true;
            parts.GetOrAdd(sources.Key).Stored = volume;
        }
    }

    private void AddBacklogs(Parts parts, ListServices wanted)
    {
        foreach (var part in parts.All) part.BacklogLines = 0;
        foreach (var (service, lines) in _scans.Backlog.Counts.Where(count => IsWanted(wanted, count.Key.Tenant)))
        {
            var part = parts.GetOrAdd(service.Origin);
            part.IsRead = true;
            part.BacklogLines += lines;
        }
    }

    /// <summary>The services of one answer, by project and name.</summary>
    private sealed class Parts(ServiceIndex index, List<ServicePart> metered)
    {
        private readonly Dictionary<PartKey, ServicePart> _parts = metered.ToDictionary(PartKey.Read);

        public ICollection<ServicePart> All => _parts.Values;

        public PartKey GetKey(ServiceOrigin origin) =>
            new(index.GetProject(origin), origin.Name, origin.PodGroup, origin.Workload);

        public ServicePart GetOrAdd(ServiceOrigin origin)
        {
            var part = GetOrAdd(GetKey(origin));
            if (origin.ProjectLabel.Length > 0) part.ProjectLabel = origin.ProjectLabel;
            // Record the names of Kubernetes containers, so that such a name selects its service even if the lines are
            // only in the store.
            var isNew = origin.Container.Length > 0 && !part.ContainerLabels.Contains(origin.Container);
            if (origin.IsOfKubernetes && isNew) part.ContainerLabels.Add(origin.Container);
            return part;
        }

        public ServicePart GetOrAdd(InstancePart container) =>
            GetOrAdd(new PartKey(index.GetProject(container), index.GetName(container)));

        public ServicePart GetOrAdd(PartKey key) =>
            _parts.TryGetValue(key, out var part) ? part : _parts[key] = key.CreatePart();
    }
}
