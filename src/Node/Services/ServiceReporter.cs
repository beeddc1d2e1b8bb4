using Google.Protobuf;
using Weir.Node.HostChecks;
using Weir.Node.Operations.Search;
using Weir.Node.Platform.Http.Server;
using Weir.Node.Store;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Services;

/// <summary>Answers <see cref="ListServices"/> for this node. One request at a time.</summary>
internal sealed class ServiceReporter(ISpool spool, NodeDelivery delivery, LogStore? store, TimeProvider time)
    : INodeService
{
    private readonly ServiceMeter _meter = new(time);
    private readonly ServiceScans _scans = new(spool, delivery, store, time);
    private bool _hasEarlierStreams;

    public Func<IReadOnlyList<EngineWatch>> ListEngines { get; init; } = () => [];

    /// <summary>Null without a store.</summary>
    public StoreCoverage? Coverage { get; init; }

    /// <summary>Call it before the delivery starts.</summary>
    public void AddTo(Operations.NodeService node)
    {
        delivery.Stored += _meter.Add;
        node.Extensions[Request.WhatOneofCase.ListServices] = this;
    }

    public async ValueTask<NodeAnswer> AnswerAsync(Request request, CancellationToken cancel)
    {
        var wanted = request.ListServices;
        if (!_hasEarlierStreams) await AddEarlierStreamsAsync(cancel);
        var report = new ServiceReport();
        var destinations = delivery.Destinations.ToDictionary(known => known.Id, known => known.Settings);
        var parts = _meter.Read((id, tenant) =>
            IsWanted(wanted, destinations.GetValueOrDefault(id)?.TenantOf(tenant) ?? tenant))
            .ToDictionary(part => part.Name);
        var stored = _scans.ListStored().FindAll(service => IsWanted(wanted, service.Tenant));
        foreach (var service in stored) GetOrAdd(parts, service.Name);
        await Task.WhenAll(
            wanted.Tenants.Count == 0 ? AddContainersAsync(parts, wanted.Name, report) : Task.CompletedTask,
            wanted.OnlyNames ? Task.CompletedTask : _scans.RefreshAsync());
        if (!wanted.OnlyNames)
        {
            AddErrors(parts, stored);
            AddBacklogs(parts, wanted);
            report.HasMoreErrors = !_scans.Errors.IsComplete;
            report.HasMoreBacklog = !_scans.Backlog.IsComplete;
        }

        var selected = parts.Values.Where(part => wanted.Name.Length == 0 || part.Name == wanted.Name).ToList();
        report.Services.Add(selected.OrderByDescending(part => part.Containers.Count).Take(ServiceLimits.ServicesMax));
        if (_meter.IsIncomplete || selected.Count > ServiceLimits.ServicesMax)
            report.Gaps.Add($"has more than {ServiceLimits.ServicesMax} services, and lists only some");
        return new NodeAnswer("", report.ToByteArray());
    }

    public static bool IsWanted(ListServices wanted, string tenant) =>
        wanted.Tenants.Count == 0 || wanted.Tenants.Contains(tenant);

    private static ServicePart GetOrAdd(Dictionary<string, ServicePart> parts, string name) =>
        parts.TryGetValue(name, out var part) ? part : parts[name] = new ServicePart { Name = name };

    private async Task AddEarlierStreamsAsync(CancellationToken cancel)
    {
        var since = StreamCount.HourOf(UnixNanoseconds.Of(time.GetUtcNow() - ServiceLimits.ListedFor));
        var labelSets = new LabelSets();
        foreach (var stream in (await spool.CountStreamsAsync(since, cancel)).Streams)
        {
            if (PushDecoder.ParseLabels(stream.Labels, labelSets) is { } labels)
                _meter.AddEarlier(stream.Destination, stream.Tenant, labels);
        }

        _hasEarlierStreams = true;
    }

    /// <summary>A container belongs to the service of its lines, because the labels are the user's choice.</summary>
    private async Task AddContainersAsync(Dictionary<string, ServicePart> parts, string detailed, ServiceReport report)
    {
        var services = parts.Keys.ToDictionary(name => name);
        foreach (var part in parts.Values.OrderBy(part => part.LinesPerMinute))
            foreach (var label in part.ContainerLabels) services[label.TrimStart('/')] = part.Name;
        // An address that has never answered beside a working one is a default that was left in the configuration.
        var engines = ListEngines();
        if (engines.Any(engine => engine.HasConnected)) engines = [.. engines.Where(engine => engine.HasConnected)];
        var lists = await Task.WhenAll(engines.Select(engine =>
            new ServiceContainers(engine, time).ListAsync(container => GetService(container) == detailed)));
        if (lists.Contains(null)) report.Gaps.Add("cannot list its containers: the engine does not respond");
        foreach (var container in lists.SelectMany(list => list ?? []).DistinctBy(container => container.Name))
            GetOrAdd(parts, GetService(container)).Containers.Add(container);

        string GetService(ContainerPart container) => services.GetValueOrDefault(container.Name, container.Owner);
    }

    private void AddErrors(Dictionary<string, ServicePart> parts, List<TenantService> stored)
    {
        // A store that no longer gets all lines must give no all-clear.
        var feed = Coverage?.Read();
        if (feed is { IsIdle: true } or { IsBypassed: true }) return;
        foreach (var tenants in stored.GroupBy(service => service.Name))
        {
            parts[tenants.Key].IsCentral = feed?.IsEndpoint == true;
            var errors = parts[tenants.Key].Errors;
            errors.Clear();
            errors.Add(ServiceRows.AddUp(tenants.Select(key => _scans.Errors.Counts.GetValueOrDefault(key, []))));
        }
    }

    private void AddBacklogs(Dictionary<string, ServicePart> parts, ListServices wanted)
    {
        foreach (var part in parts.Values) part.BacklogLines = 0;
        foreach (var (service, lines) in _scans.Backlog.Counts.Where(count => IsWanted(wanted, count.Key.Tenant)))
        {
            var part = GetOrAdd(parts, service.Name);
            part.IsRead = true;
            part.BacklogLines += lines;
        }
    }
}
