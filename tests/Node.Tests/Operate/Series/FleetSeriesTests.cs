using System.Net;
using Weir.Node.Fleet.Cluster;
using Weir.Node.Operate.Series;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.Tests.Fleet.Cluster;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Delivery.Series;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Series;

public sealed class FleetSeriesTests
{
    private readonly NodeNetwork _network = new();

    [Fact]
    public async Task A_node_that_does_not_know_the_request_is_named()
    {
        await using var a = await JoinAsync("a");
        await using var old = await JoinAsync("old");
        old.Part.Service.Extensions.Remove(Request.WhatOneofCase.ObserveSeries);
        await a.UntilAsync("/api/v1/nodes", nodes => nodes.GetArrayLength() == 2);

        var answer = JsonText.Read<SeriesAnswer>(await a.Admin.Client.GetByteArrayAsync(SeriesRoutes.Path));

        Assert.Equal(1, answer.Basis.Nodes);
        Assert.StartsWith("node old ", answer.Basis.Missing.Single(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("drop=(")]
    [InlineData("drop=a&by=job")]
    [InlineData("by=label:")]
    [InlineData("seconds=121")]
    [InlineData("node=nobody")]
    public async Task Invalid_parameters_are_rejected(string query)
    {
        await using var a = await JoinAsync("a");

        Assert.Equal(HttpStatusCode.BadRequest, (await a.Admin.GetAsync($"{SeriesRoutes.Path}?{query}")).Status);
    }

    [Fact]
    public async Task Observations_are_limited_and_end_when_nobody_asks_any_more()
    {
        var (time, taps) = (new ManualTime(), new SeriesTaps());
        var self = new NodeSelf("a", "a", [NodeSelf.Agent], "1", time.GetUtcNow());
        var service = new SeriesService(self, () => [], taps, isStandalone: true, time);
        var refused = new List<int>();

        for (var id = 0; id <= SeriesLimits.OpenMax; id++)
        {
            var order = new ObserveSeries { Observation = (ulong)id, Seconds = 1 };
            if ((await service.AnswerAsync(new Request { ObserveSeries = order }, default)).IsError) refused.Add(id);
        }

        Assert.Equal((SeriesLimits.OpenMax, true), (refused.Single(), taps.IsObserving));
        time.Advance(SeriesLimits.UnaskedMax);
        Assert.False(taps.IsObserving);
    }

    [Theory]
    [InlineData(true, false, true)]
    [InlineData(false, false, false)]
    [InlineData(false, true, true)]
    public void In_a_fleet_an_endpoint_gets_the_rule_only_if_it_has_rules(
        bool isStandalone, bool hasRules, bool isInEndpoint)
    {
        var options = new RemoteWriteOptions { Endpoints = [new() { WriteRelabelRules = hasRules ? [new()] : [] }] };
        var health = Health.Create([], "", DateTimeOffset.UnixEpoch);
        ComponentState[] components =
        [
            new("prometheus.remote_write.a", "prometheus.remote_write", health, [], options, null, null),
            new("prometheus.relabel.drop_metrics", "prometheus.relabel", health, [], null, null, null),
        ];

        var place = RulePlaces.Find(components, isStandalone).Single();

        Assert.Equal((isInEndpoint, "drop_metrics_2"), (place.Kind == RulePlace.Types.Kind.Endpoints, place.FreeLabel));
    }

    private Task<ClusterRig> JoinAsync(string node) =>
        ClusterRig.StartAsync(node, new ClusterLinks(_network.Join(node)) { Name = node });
}
