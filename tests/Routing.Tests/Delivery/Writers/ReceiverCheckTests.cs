using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Writers.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Delivery.Writers;

/// <summary>A URL changes the way in which it reports success.</summary>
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
        var script = new Queue<string>(answers.Split(' '));
        _answer = () => Respond(script.TryDequeue(out var next) ? next : "204");

        Run(CreateSettings(), async () =>
        {
            for (var i = 0; i < lines; i++)
            {
                await SendAsync(["web"], [0]);
                await Fixture.DeliveredAsync();
            }
        });

        Assert.Equal((requests, lines), (_requests, Ledger.Delivered.Lines));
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
            Assert.False(history.Note("url", "a", NoContent));
            Assert.True(history.Note("url", "b", Ok));
            Assert.Equal(["b"], history.Accept("b"));
            await WaitAsync(60);

            var restarted = new SuccessHistory(Fixture.Delivery.Positions);
            Assert.False(restarted.Note("url", "c", Ok));
            Assert.False(restarted.Note("url", "a", NoContent));
            Assert.False(restarted.Note("url", "b", Ok));
            Assert.True(restarted.Note("url", "a", Ok));
            Assert.False(restarted.Note("other url", "a", Ok));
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

    private EndpointSettings CreateSettings() =>
        DeliveryFixture.Endpoint(this) with { Url = Fixture.Delivery.Successes.GetUrl(new Uri("http://loki/push")) };
}
