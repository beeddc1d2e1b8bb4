using Weir.Protocol.Fragments;
using Weir.Routing.Cluster.Paths;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery.Committing;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Delivery.Successes;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using PathState = Weir.Protocol.Cluster.PathState;

namespace Weir.Routing.Tests.Delivery.Pushing;

/// <summary>A URL reports success in a suspicious way, or in another way than before.</summary>
public sealed class ReceiverCheckTests : LokiTrial, IPushClient
{
    private static readonly SuccessShape NoContent = new(204, SuccessBody.Empty);
    private static readonly SuccessShape Ok = new(200, SuccessBody.Other);

    private Func<PushAnswer> _answer = () => Respond("204");
    private string _requests = ""; // p for a push, t for a test

    [Theory]
    [InlineData(3, "204 204 204", "ppp")]
    [InlineData(3, "OK 202 202", "ppp")]
    [InlineData(3, "OK OK OK", "ppp")]
    [InlineData(3, "200 replica 200", "ppp")]
    [InlineData(3, "200 message 200", "ppp")]
    [InlineData(2, "204 OK OK OK OK 204", "pptptp")] // another site
    [InlineData(2, "204 200 200 204", "pptp")]
    [InlineData(3, "204 OK 400 415 422 OK OK", "pptttpp")] // another receiver
    [InlineData(2, "204 OK 400 400 500 OK 400 404 204", "pptttpttp")] // not three in a row
    [InlineData(3, "204 OK 400 400 400 204 OK OK 204", "pptttpptp")] // the route returns before the tests
    [InlineData(2, "204 OK 400 400 400 503 OK OK 204", "pptttpptp")]
    [InlineData(2, "204 OK 400 400 400 202 204", "pptttpp")]
    [InlineData(4, "204 OK 400 400 400 OK 204 OK OK 204", "pptttppptp")] // the old answer cancels the new one
    [InlineData(2, "204 OK OK OK 400 400 400 OK 204", "pptpttttp")] // one of two replicas has the route
    public void Only_an_unusual_success_is_tested(int lines, string answers, string requests)
    {
        Play(CreateUrl("/push", FragmentKind.RemoteWrite), lines, answers);

        Assert.Equal((requests, lines), (_requests, Ledger.Delivered.Lines));
    }

    [Theory]
    [InlineData("/", 2, "204 204", "pp", 0)]
    [InlineData("/", 2, "200 400 200", "ptp", 0)] // a receiver
    [InlineData("/push", 2, "OK 422 OK", "ptp", 0)]
    [InlineData("/push", 3, "OK OK OK OK", "ptpp", 3)] // a mock
    [InlineData("/push", 3, "200 200 204 204", "ptpp", 1)] // the route is added later
    [InlineData("/push", 5, "200 503 200 429 200 500 200 502 200", "ptptptptp", 0)]
    [InlineData("/", 1, "OK OK OK OK 400 204", "pttttp", 0)] // only the test is repeated
    [InlineData("/", 1, "OK OK 503 OK 503 OK 204 204", "pttptttp", 0)]
    [InlineData("/", 2, "OK 503 OK OK OK 400 204", "ptptttp", 0)]
    public void A_suspicious_first_success_is_tested(
        string path, int lines, string answers, string requests, int unverified)
    {
        Play(CreateUrl(path), lines, answers);

        Assert.Equal((requests, lines, unverified), (_requests, Ledger.Delivered.Lines, Ledger.Unverified));
    }

    [Theory]
    [InlineData("204", "p")]
    [InlineData("200 400", "pt")]
    [InlineData("200 200 200 400 204", "ptttp")]
    [InlineData("200 503 204", "ptp")]
    public void The_history_follows_an_endpoint_to_a_new_url(string answers, string requests)
    {
        var former = CreateUrl("/old", FragmentKind.RemoteWrite);
        former.History.Note(former, "a", NoContent);

        Play(CreateUrl("/new", FragmentKind.RemoteWrite) with { EndpointKey = former.EndpointKey }, 1, answers);

        Assert.Equal(requests, _requests);
    }

    [Theory]
    [InlineData(true, "ptp", 2)]
    [InlineData(false, "ptttpp", 0)]
    public void Only_the_url_of_an_exempt_endpoint_is_never_held(bool isExempt, string requests, int unverified)
    {
        var url = CreateUrl("/");
        url.History.ExemptEndpoints = [("loki.write.a", "a/"), ("loki.write.b", "b/")];
        url.History.Configure("loki.write.a", [(url, isExempt ? "a/" : "b/")]);

        Play(url, 2, "OK OK OK");

        Assert.Equal((requests, unverified), (_requests, Ledger.Unverified));
    }

    [Fact]
    public async Task A_restored_writer_gets_the_history_from_the_decisions_and_fails_its_check()
    {
        var time = new ManualTime();
        var first = new Decisions(time);
        var url = CreateUrl("/push");
        SharedSuccesses.Connect(url.History, first);
        url.History.Note(url, "a", NoContent);
        var restored = url with { History = new SuccessHistory(new Committer([]), time) };
        var endpoint = DeliveryFixture.Endpoint(this) with { Url = restored };
        var events = new NodeEvents(new RecordingLog(), new MetricRegistry());
        var writer = new PushingContext(new Supervisor("writer", "writer", events, time), events, time);
        _answer = () => Respond("OK");
        Assert.Equal(PathState.Working, (await EndpointTest.RunAsync(endpoint, "", writer, default)).State);
        var root = endpoint with { Url = CreateUrl("/") };
        Assert.Equal(PathState.Failing, (await EndpointTest.RunAsync(root, "", writer, default)).State);

        var second = new Decisions(time);
        SharedSuccesses.Connect(restored.History, second);
        foreach (var decision in first.All) second.Merge(decision);

        Assert.Equal(PathState.Failing, (await EndpointTest.RunAsync(endpoint, "", writer, default)).State);
        Assert.Equal(SuccessKind.Unusual, restored.History.Note(restored, "a", Ok));
    }

    [Fact]
    public void Parallel_requests_to_another_site_are_kept_beyond_the_limit_of_retries()
    {
        Run(CreateSettings() with { RetriesMax = 1 }, async () =>
        {
            await SendAsync(["web"], [0]);
            await Fixture.DeliveredAsync();
            _answer = () => Respond("OK");
            await SendAsync(Apps(8), [45]);
            await WaitAsync(600);
            Assert.Equal(LaneState.Misconfigured, Assert.Single(Fixture.Delivery.Lanes).State);
            Assert.StartsWith("ppp", _requests);

            _requests = "";
            _answer = () => Respond("204");
        });

        Assert.Equal(("pppppppp", 9), (_requests, Ledger.Delivered.Lines));
    }

    [Fact]
    public void An_accepted_answer_survives_a_restart_and_the_usual_answer_for_another_tenant()
    {
        Run(CreateSettings(), async () =>
        {
            var history = Fixture.Delivery.Successes;
            var url = CreateUrl("/push");
            Assert.Equal(SuccessKind.Trusted, history.Note(url, "a", NoContent));
            Assert.Equal(SuccessKind.Unusual, history.Note(url, "b", Ok));
            Assert.Equal(["b"], history.Accept("b"));
            await WaitAsync(60);

            var restarted = new SuccessHistory(Fixture.Delivery.Positions, new ManualTime());
            Assert.Equal(SuccessKind.Trusted, restarted.Note(url, "c", Ok));
            Assert.Equal(SuccessKind.Trusted, restarted.Note(url, "a", NoContent));
            Assert.Equal(SuccessKind.Trusted, restarted.Note(url, "b", Ok));
            Assert.Equal(SuccessKind.Unusual, restarted.Note(url, "a", Ok));
            Assert.Equal(SuccessKind.Doubtful, restarted.Note(CreateUrl("/other"), "a", Ok));
        });
    }

    [Fact]
    public void A_damaged_record_is_ignored_or_can_be_written_again()
    {
        var valid = new SuccessRecord(NoContent).Learn("a", Ok).Write();
        Assert.Equal("1 :204:0 a:200:2 *:200:2", valid);
        Assert.Null(SuccessRecord.Read("2 :204:0"));

        Fuzz.Run(200, random =>
        {
            var written = SuccessRecord.Read(Fuzz.Damage(random, valid, [" ", ":", "9", "-"]))?.Write() ?? valid;
            Assert.Equal(written, SuccessRecord.Read(written)?.Write());
        });
    }

    ValueTask<PushAnswer> IPushClient.PushAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> body, string tenant, CancellationToken cancel, Func<bool>? mayLeave)
    {
        _requests += ReferenceEquals(body, PushBody.Undecodable.Pieces) ? "t" : "p";
        return new(_answer());
    }

    void IDisposable.Dispose()
    {
    }

    private static PushAnswer Respond(string word)
    {
        if (word == "message") return ScriptedPushClient.Status(200) with { Shape = new(200, SuccessBody.Message) };
        var answer = word == "replica" ? ScriptedPushClient.Status(202, "replicas did not match, rejecting sample")
            : int.TryParse(word, out var status) ? ScriptedPushClient.Status(status)
            : ScriptedPushClient.Status(200, word);
        if (answer.Status >= 300) return answer;
        return answer with { Shape = SuccessShape.FromText(answer.Status, answer.Detail) };
    }

    /// <summary>Sends one line after the other, with enough time between them for a test to be repeated.</summary>
    private void Play(KnownUrl url, int lines, string answers)
    {
        var script = new Queue<string>(answers.Split(' '));
        _answer = () => Respond(script.TryDequeue(out var next) ? next : "204");
        Run(CreateSettings() with { Url = url }, async () =>
        {
            for (var i = 0; i < lines; i++)
            {
                await SendAsync(["web"], [0]);
                await Fixture.DeliveredAsync();
                if (url.ExpectsNoContent) await WaitAsync(601);
            }
        });
    }

    private KnownUrl CreateUrl(string path, FragmentKind wire = FragmentKind.LokiPush) =>
        KnownUrl.Create(Fixture.Delivery.Successes, new Uri($"http://loki{path}"), wire);

    private EndpointSettings CreateSettings() => DeliveryFixture.Endpoint(this) with { Url = CreateUrl("/push") };
}
