using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Backlogs;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Delivery.Pushing;

/// <summary>Loki rejects a whole request if it cannot parse the labels of one stream.</summary>
public sealed class UnparsableLabelsTests
{
    private static readonly Label Valid = new("app", "good");
    private static readonly Label Odd = new("app.name", "shop");

    private readonly DeliveryFixture _fixture = new();
    private readonly RuledLoki _loki;

    public UnparsableLabelsTests() => _loki = new RuledLoki(new LokiRules(_fixture.Time), queryStatus: 403);

    private IEnumerable<string> DeadLines => _fixture.Spool.DeadLetters
        .SelectMany(stored => ScriptedPushClient.Decode(stored.Letter.Body.Span, "")).Select(entry => entry.Line);

    [Theory]
    [InlineData("app.name", "shop")]
    [InlineData("2nd", "shop")]
    [InlineData("größe", "shop")]
    [InlineData("filename", "caf\uFFFD.log")]
    public void Such_a_stream_shares_no_request_with_valid_ones(string name, string value)
    {
        Run(() => SendAsync(("good1", Valid), ("odd", new Label(name, value)), ("good2", new Label("app", "b"))));

        Assert.Equal("good1 good2 odd", DeliveryFixture.Lines(_loki.Client.Pushes));
        Assert.Equal("good1 good2", _loki.Lines);
        Assert.Equal(["odd"], DeadLines);
        var letter = Assert.Single(_fixture.Spool.DeadLetters).Letter;
        Assert.Equal(DropReason.IngesterError, letter.Reason);
        Assert.EndsWith($"=\"{value}\"}}", letter.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void Many_such_streams_cost_one_request()
    {
        var odd = Enumerable.Range(0, 200).Select(i => ($"odd{i}", Odd with { Value = $"{i}" }));

        Run(() => SendAsync([("good", Valid), .. odd]));

        Assert.Equal(2, _loki.Client.Pushes.Count);
        Assert.Equal(200, DeadLines.Count());
    }

    [Fact]
    public void A_receiver_that_accepts_such_labels_gets_them()
    {
        _loki.Gateway = (_, _) => Task.FromResult(ScriptedPushClient.Accepted);

        Run(() => SendAsync(("odd", Odd), ("good", Valid)));

        Assert.Equal("good odd", DeliveryFixture.Lines(_loki.Client.Pushes));
        Assert.Empty(DeadLines);
    }

    [Fact]
    public void Valid_streams_arrive_after_server_errors_have_joined_the_requests()
    {
        var recoversAt = _fixture.Time.GetUtcNow().AddMinutes(10);
        _loki.Gateway = (forward, _) => Task.FromResult(
            _fixture.Time.GetUtcNow() < recoversAt ? ScriptedPushClient.Status(500, "internal error") : forward());

        Run(() => SendAsync(("odd", Odd), ("good", Valid)));

        Assert.Equal("good", _loki.Lines);
        Assert.Equal(["odd"], DeadLines);
    }

    [Fact]
    public void A_stored_dead_letter_with_both_kinds_delivers_its_valid_streams()
    {
        var now = _fixture.Time.GetUtcNow();
        var request = LetterLines.Write([CreateLine("odd", Odd), CreateLine("good", Valid)]).Span;
        var letter = new DeadLetter(
            new LaneKey(DeliveryFixture.Id, "a", "", 0), RequestParts.FactsOf(FragmentKind.LokiPush, request),
            new SnappyEncoders().CompressToArray(request), DropReason.IngesterError, 400, "couldn't parse labels", now);

        Run(async () =>
        {
            await _fixture.Spool.CommitAsync(new SpoolTransaction { DeadLetters = [letter] }, default);
            await _fixture.Delivery.ResendDeadLettersAsync([_fixture.Spool.DeadLetters[0].Id], default);
        });

        Assert.Equal("good", _loki.Lines);
        Assert.Equal(["odd"], DeadLines);
    }

    private LetterLine CreateLine(string text, Label label) =>
        new(_fixture.Labels.Of([label]), 1_700_000_000_000_000_000, Encoding.UTF8.GetBytes(text), []);

    private void Run(Func<Task> body) =>
        _fixture.Run(DeliveryFixture.Settings(_loki.SettingsAt(_fixture.Time)), async () =>
        {
            await body();
            await _fixture.DeliveredAsync();
        });

    private async Task SendAsync(params (string Text, Label Label)[] lines)
    {
        var batch = new LogBatch();
        foreach (var line in lines.Select(line => CreateLine(line.Text, line.Label)))
            batch.Add(line.Timestamp, line.Labels, line.Text, resume: 0);
        using var inlet = _fixture.Delivery.ReceiverOf(DeliveryFixture.Id).Open();
        await inlet.SendAsync(batch, default);
    }
}
