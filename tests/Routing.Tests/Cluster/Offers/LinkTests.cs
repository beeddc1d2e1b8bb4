using System.Threading.Channels;
using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Tests.Cluster.Offers;

/// <summary>What a writer does with the messages of hosts and of other writers.</summary>
public sealed class LinkTests
{
    private readonly OfferFleet _fleet = new(seed: 1, hosts: 0, writers: 1);
    private readonly List<NodeMessage> _heard = [];
    private readonly RecordingLog _log = new();
    private MessageRouter _router = null!;
    private Members _members = null!;

    [Fact]
    public void A_host_is_told_hidden_names_and_which_of_them_its_own_endpoint_has() => Play(async () =>
    {
        var (one, other) = (Attend("one", own: "loki:3100/push"), Attend("other"));
        await _fleet.WaitAsync(1);

        Assert.Equal(["loki:3100/push"], Assert.Single(one.Told[0].Directory.Endpoints).FormerNames);
        Assert.DoesNotContain("loki:3100", other.Told[0].ToString());
    });

    [Fact]
    public void The_state_of_a_host_goes_to_writers_and_to_no_host_and_says_only_what_a_host_may() => Play(async () =>
    {
        var (host, other, writer) = (Attend("host"), Attend("other"), Attend("peer", isWriter: true));
        var state = StateOf("host");
        state.State.MergeFrom(new NodeState
        {
            Name = "database", Roles = { NodeSelf.Writer }, Pauses = { new Protocol.Cluster.LanePause { Lane = "l" } },
            Lanes = { new Protocol.Cluster.LaneState { Endpoint = _fleet.Directory[0].Name } },
        });

        await host.SayAsync(state);

        var heard = Assert.Single(_heard).State;
        Assert.Equal(("host", NodeSelf.Agent, 0), (heard.Name, Assert.Single(heard.Roles), heard.Pauses.Count));
        Assert.Equal("loki:3100/push", heard.Lanes[0].Endpoint);
        Assert.Equal(_heard, writer.Messages);
        Assert.Empty(other.Messages);
    });

    [Theory]
    [InlineData("request", "not_an_operator")]
    [InlineData("tail", "not_an_operator")]
    [InlineData("state", "other_name")]
    public void A_host_can_neither_ask_nor_tail_nor_speak_for_another(string what, string reason) => Play(async () =>
    {
        var (host, other) = (Attend("host"), Attend("other"));
        await other.SayAsync(StateOf("other"));
        _heard.Clear();

        await host.SayAsync(
            what switch
            {
                "request" => new NodeMessage { From = "host", Request = new Request { Drain = new Drain() } },
                "tail" => new NodeMessage { From = "host", TailOrder = new TailOrder { Query = "{}" } },
                _ => StateOf("other"),
            },
            to: what == "request" ? "other" : "");

        Assert.Empty(_heard);
        Assert.Empty(other.Messages);
        Assert.Equal(reason, host.Told[^1].Notice.Reason);
        Assert.Contains(_log.Lines, line => line.Contains($"host=host reason={reason}"));
    });

    [Fact]
    public void A_request_of_another_writer_reaches_the_host_and_the_answer_finds_back() => Play(async () =>
    {
        var (host, writer) = (Attend("host"), Attend("peer", isWriter: true));
        await host.SayAsync(StateOf("host"));
        await writer.SayAsync(StateOf("peer"));

        await writer.SayAsync(new NodeMessage { From = "peer", Request = new Request { Id = 7 } }, to: "host");
        await host.SayAsync(new NodeMessage { From = "host", Answer = new Answer { Id = 7 } }, to: "peer");

        Assert.Equal(7UL, Assert.Single(host.Messages).Request.Id);
        Assert.Equal(7UL, writer.Messages[^1].Answer.Id);
    });

    [Fact]
    public void A_host_is_there_while_its_link_is_however_long_it_is_silent() => Play(async () =>
    {
        var host = Attend("host");
        await host.SayAsync(StateOf("host"));

        await ExpireAsync(seconds: 3600);
        Assert.Equal(MemberCondition.Alive, _members.Find("host")!.Condition);
        var late = Attend("peer", isWriter: true);
        await _fleet.WaitAsync(1);
        Assert.InRange(Assert.Single(late.Messages).State.UptimeMs, 3_600_000, 3_603_000);

        host.Dispose();
        await ExpireAsync(seconds: 8);
        Assert.Equal(MemberCondition.Gone, _members.Find("host")!.Condition);
        Assert.True(late.Messages[^1].Goodbye.IsLost);
    });

    [Fact]
    public void A_host_that_moves_to_another_writer_is_not_lost_with_its_old_link() => Play(async () =>
    {
        var (host, writer) = (Attend("host"), Attend("peer", isWriter: true));
        await host.SayAsync(StateOf("host"));

        await writer.SayAsync(StateOf("host"));
        host.Dispose();
        await ExpireAsync(seconds: 60);

        Assert.Equal(MemberCondition.Alive, _members.Find("host")!.Condition);
    });

    [Fact]
    public void Two_processes_with_one_certificate_are_both_told_and_a_restart_is_not() => Play(async () =>
    {
        var (first, second) = (Attend("host"), Attend("host"));
        await first.SayAsync(StateOf("host", startedAt: 1));
        await second.SayAsync(StateOf("host", startedAt: 2));
        Assert.True(first.Told[^1].Prompt);
        Assert.Empty(_log.Lines);

        await first.SayAsync(StateOf("host", startedAt: 1));

        Assert.All([first, second], link => Assert.Equal("copied_storage", link.Told[^1].Notice.Reason));
    });

    [Fact]
    [Trait("Kind", "Wording")]
    public void A_host_whose_clock_is_an_hour_behind_is_told_and_heard() => Play(async () =>
    {
        var (host, state) = (Attend("host"), StateOf("host"));
        state.State.ClockMs -= 3_600_000;

        await host.SayAsync(state);

        Assert.Contains("behind the writer's", host.Told[^1].Notice.Text);
        Assert.Single(_heard);
    });

    [Fact]
    public void Hosts_that_share_the_work_of_a_component_hear_of_each_other_and_of_nothing_else() => Play(async () =>
    {
        var (one, two, apart) = (Attend("one"), Attend("two"), Attend("apart"));
        await apart.SayAsync(StateOf("apart"));
        foreach (var (link, id) in new[] { (one, "one"), (two, "two") })
        {
            var state = StateOf(id);
            state.State.MergeFrom(new NodeState { Clustered = { "prometheus.scrape.all" }, Unhealthy = { "private" } });
            await link.SayAsync(state);
        }

        Assert.Equal(("two", "one"), (Assert.Single(one.Messages).From, Assert.Single(two.Messages).From));
        Assert.Empty(one.Messages[0].State.Unhealthy);
        Assert.Empty(apart.Messages);
    });

    [Fact]
    public void A_state_is_reported_only_when_more_than_its_clocks_has_changed()
    {
        var news = new StateNews(_fleet.Time);

        Assert.True(news.TryReport(new NodeState { Sequence = 1, Components = 2 }));
        Assert.False(news.TryReport(new NodeState { Sequence = 2, Components = 2, UptimeMs = 5000, ClockMs = 9 }));
        Assert.True(news.TryReport(new NodeState { Sequence = 3, Components = 3 }));
    }

    [Fact]
    public async Task The_link_of_a_node_that_never_reads_ends_and_nobody_waits_for_it()
    {
        var outbox = new Outbox(bytesMax: 10_000);
        var running = outbox.RunAsync(new Played(_fleet, reads: false), (_, _) => default, default);
        var message = new LinkMessage { Envelope = new Envelope { Message = ByteString.CopyFrom(new byte[1000]) } };

        var taken = Enumerable.Range(0, 100).Count(_ => outbox.TryPost(message));

        Assert.Equal(9, taken);
        var ended = await Assert.ThrowsAsync<CallException>(() => running.WaitAsync(Signals.Patience));
        Assert.Equal("the peer is not reading", ended.Message);
    }

    private NodeMessage StateOf(string id, long startedAt = 1) => new()
    {
        From = id, StartedAtMs = startedAt,
        State = new NodeState { Sequence = 1, ClockMs = _fleet.Time.GetUtcNow().ToUnixTimeMilliseconds() },
    };

    private async Task ExpireAsync(int seconds)
    {
        for (var passed = 0; passed < seconds; passed += 2)
        {
            await _fleet.WaitAsync(2);
            _members.Expire();
        }
    }

    private Played Attend(string id, bool isWriter = false, string? own = null)
    {
        var link = new Played(_fleet, reads: true);
        var hello = new Hello { OwnEndpoints = { own is null ? [] : new[] { own } } };
        _ = _router.ServeAsync(link, new Caller { Id = id, Name = id, IsWriter = isWriter }, hello, null, default);
        return link;
    }

    private void Play(Func<Task> story)
    {
        _fleet.Connect = _ => [DeliveryFixture.Endpoint(new ScriptedPushClient(), "loki:3100/push")];
        _fleet.Play(() =>
        {
            var events = new NodeEvents(_log, new MetricRegistry());
            var known = new KnownWriters(new() { Id = "self", Address = "self:1" }, new Decisions(_fleet.Time));
            var directories = new Directories(_fleet.Writers[0].Intake, known, OfferFleet.Hide);
            directories.Start();
            _router = new MessageRouter("self", directories, new RefusalEvents(events, _fleet.Time), _fleet.Time);
            var self = new NodeSelf("self", "self", [NodeSelf.Writer], "", default);
            _members = new Members(self, new NodeEvents(new RecordingLog(), new()), _fleet.Time) { AreLinked = true };
            _ = ListenAsync();
            return story();
        });
    }

    private async Task ListenAsync()
    {
        while (true)
        {
            var bytes = await _router.ReceiveAsync(default);
            _heard.Add(NodeMessage.Parser.ParseFrom(bytes.Span));
            if (_heard[^1].State is not null) _members.Take(_heard[^1], bytes.Length);
            else if (_heard[^1].Goodbye is not null) _members.Leave(_heard[^1]);
        }
    }

    /// <summary>The writer's side of a link whose other side the test plays.</summary>
    private sealed class Played(OfferFleet fleet, bool reads) : ICall<LinkMessage, LinkMessage>
    {
        private readonly Channel<LinkMessage?> _said = Channel.CreateUnbounded<LinkMessage?>();

        public List<LinkMessage> Told { get; } = [];

        public List<NodeMessage> Messages =>
            [.. Told.Where(one => one.Envelope is not null).Select(one =>
                NodeMessage.Parser.ParseFrom(one.Envelope.Message))];

        public Task SayAsync(NodeMessage message, string to = "")
        {
            _said.Writer.TryWrite(
                new LinkMessage { Envelope = new Envelope { To = to, Message = message.ToByteString() } });
            return fleet.WaitAsync(0.5);
        }

        public async ValueTask SendAsync(LinkMessage message, CancellationToken cancel)
        {
            if (!reads) await Task.Delay(Timeout.Infinite, cancel);
            Told.Add(message);
        }

        public async ValueTask<LinkMessage> ReceiveAsync(CancellationToken cancel) =>
            await _said.Reader.ReadAsync(cancel) ?? throw new CallException("it has ended the call");

        public void Dispose() => _said.Writer.TryWrite(null);
    }
}
