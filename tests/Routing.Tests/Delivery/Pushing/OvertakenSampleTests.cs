using Weir.Protocol.Batches;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Tests.Delivery.Pushing;

/// <summary>"Out of order" after a restart, with and without an earlier attempt that explains it.</summary>
public sealed class OvertakenSampleTests
{
    private const string Id = "prometheus.remote_write.default";
    private const int Series = 4;

    private readonly DeliveryFixture _fixture = new();
    private NodeDelivery _node = null!;
    private bool _isDown;

    private int Letters => _fixture.Spool.DeadLetters.Sum(stored => stored.Letter.Facts.Entries);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_moved_backlog_is_not_proven_by_a_new_sample_in_the_same_push(bool isMimir) => Run(async () =>
    {
        var server = CreateServer(isMimir);
        var former = DeliveryFixture.Endpoint(new SampleEndpoint { Gateway = _ => StoringEndpoint.Timeout }, "former");
        var current = DeliveryFixture.Endpoint(server);
        await StartAsync(former);
        await ScrapeAsync(1000, 2000);
        await _node.ApplyAsync(Id, DeliveryFixture.Settings(current));
        await ScrapeAsync(3000);
        _isDown = true;
        await ScrapeAsync(4000);
        await _node.MoveAsync(Id, "former", tenant: null, current.Name);

        await RestartAsync(current);

        Assert.Equal((2 * Series, 2 * Series), (server.Stored.Count, Letters));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Resent_dead_letters_are_not_proven_by_a_new_sample_in_the_same_push(bool isMimir) => Run(async () =>
    {
        var server = CreateServer(isMimir);
        await StartAsync(DeliveryFixture.Endpoint(server));
        await ScrapeAsync(3000, 1000, 2000);
        _isDown = true;
        await _node.ResendDeadLettersAsync([.. _fixture.Spool.DeadLetters.Select(stored => stored.Id)], default);
        await ScrapeAsync(4000);
        PutAllInDoubt();

        await RestartAsync(DeliveryFixture.Endpoint(server));

        Assert.Equal((2 * Series, 2 * Series), (server.Stored.Count, Letters));
    });

    [Theory]
    [InlineData(false, int.MaxValue)]
    [InlineData(false, Series)]
    [InlineData(true, int.MaxValue)]
    [InlineData(true, Series)]
    public void Newer_samples_from_elsewhere_prove_nothing(bool isMimir, int samplesPerRequest) => Run(async () =>
    {
        var server = CreateServer(isMimir);
        await StartAsync(DeliveryFixture.Endpoint(server));
        await ScrapeAsync(9000);
        _isDown = true;
        await ScrapeAsync(1000, 2000, 3000);
        PutAllInDoubt();

        await RestartAsync(DeliveryFixture.Endpoint(server) with { EntriesMax = samplesPerRequest });

        Assert.Equal((Series, 3 * Series), (server.Stored.Count, Letters));
        Assert.All(_fixture.Spool.DeadLetters, stored => Assert.Equal(DropReason.Unconfirmed, stored.Letter.Reason));
    });

    [Theory]
    [InlineData(false, 1 << 20)]
    [InlineData(false, 1)]
    [InlineData(true, 1 << 20)]
    [InlineData(true, 1)]
    public void Its_own_later_requests_and_pushes_prove_earlier_ones(bool isMimir, int batchBytes) => Run(async () =>
    {
        var server = CreateServer(isMimir);
        await StartAsync(DeliveryFixture.Endpoint(server));
        await ScrapeAsync(1000, 2000, 3000);
        _isDown = true;
        await ScrapeAsync(1000, 2000, 3000); // as if their acknowledgements were lost
        PutAllInDoubt();

        await RestartAsync(DeliveryFixture.Endpoint(server) with { EntriesMax = Series, BatchBytes = batchBytes });

        Assert.Equal((3 * Series, 0), (server.Stored.Count, Letters));
    });

    private SampleEndpoint CreateServer(bool isMimir) =>
        new() { IsMimir = isMimir, Gateway = forward => _isDown ? ScriptedPushClient.Status(503) : forward() };

    private void Run(Func<Task> story) => Assert.True(new Schedule(1).Run(_fixture.Time, TimeSpan.FromDays(1), story));

    private void PutAllInDoubt()
    {
        foreach (var backlog in _fixture.Spool.ListBacklogsAsync(default).AsTask().Result)
            _fixture.Spool.NoteSending(backlog.Lane, backlog.LastId);
    }

    private async Task StartAsync(EndpointSettings endpoint)
    {
        _node = new NodeDelivery(_fixture.Spool, _fixture.Labels, _fixture.Events, _fixture.Time, new Random(1));
        await _node.StartAsync(default);
        await _node.ApplyAsync(Id, DeliveryFixture.Settings(endpoint));
    }

    /// <summary>The server is up again after the restart, and the node runs until its backlog is settled.</summary>
    private async Task RestartAsync(EndpointSettings endpoint)
    {
        await _node.DisposeAsync();
        _isDown = false;
        await StartAsync(endpoint);
        await Task.Delay(TimeSpan.FromMinutes(5), _fixture.Time);
        await _node.DisposeAsync();
        Assert.Empty(_fixture.Spool.Fragments);
    }

    private async Task ScrapeAsync(params long[] times)
    {
        using var inlet = _node.SamplesReceiverOf(Id).Open();
        foreach (var time in times)
        {
            var batch = new SampleBatch();
            for (var i = 0; i < Series; i++)
                batch.Add(_fixture.Labels.Of([new Label(SeriesLabels.Name, $"m{i}"), new Label("job", "a")]), time, 1);
            await inlet.SendAsync(batch, default);
            await Task.Delay(TimeSpan.FromSeconds(10), _fixture.Time);
        }
    }
}
