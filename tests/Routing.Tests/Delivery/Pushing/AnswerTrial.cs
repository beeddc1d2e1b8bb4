using System.Globalization;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Delivery.Pushing;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Support.Otlp;

namespace Weir.Routing.Tests.Delivery.Pushing;

/// <summary>One seed's lines, samples and spans, through a node that may be killed, to endpoints with limits behind a
/// gateway with moods. Each entry has a name of its own.</summary>
internal sealed class AnswerTrial
{
    public const string Lines = "loki.write.default";
    public const string Samples = "prometheus.remote_write.default";
    public const string Spans = "otelcol.exporter.otlp.default.traces";

    private const int Rounds = 8;
    private const int KillsMax = 4;

    private readonly Random _random;
    private readonly MemorySpool _spool = new();
    private readonly LabelSets _labels = new();
    private readonly bool _hasKills;
    private readonly LokiRules _rules;
    private readonly RuledLoki _loki;
    private readonly SampleEndpoint _mimir;
    private readonly OtlpEndpoint _collector;
    private ManualTime _time = new();
    private int _round;
    private int _names;

    public AnswerTrial(Random random)
    {
        _random = random;
        _hasKills = OneIn(2);
        _rules = new LokiRules(_time)
        {
            LineBytesMax = 500,
            RequestBytesMax = OneIn(3) ? 700 : 100_000,
            StreamsMax = OneIn(2) ? 3 : 100,
            Limit = OneIn(3) ? (Rate: 50, Burst: 300) : null,
            RetryAfter = TimeSpan.FromSeconds(random.Next(2)),
            IsBlocked = stream => stream.Contains("blocked", StringComparison.Ordinal),
            IsFatal = entry => entry.Line.EndsWith('!'),
        };
        _loki = new RuledLoki(_rules, Pick(200, 200, 403, 404)) { Gateway = ForwardAsync };
        _mimir = new SampleEndpoint
        {
            IsMimir = OneIn(2),
            Oldest = Pick(0, 2500, 7500),
            IsInvalid = series => series.StartsWith("invalid", StringComparison.Ordinal),
            // After a kill, a gap that one refusal has left behind newer samples cannot be seen.
            Gateway = forward =>
                !_hasKills && OneIn(20) ? ScriptedPushClient.Accepted with { Written = 0 } : Forward(forward),
            Answering = cancel => Task.Delay(TimeSpan.FromMilliseconds(random.Next(300)), _time, cancel),
        };
        _collector = new OtlpEndpoint(OtlpSignal.Traces) { Gateway = ForwardSpans };
    }

    /// <summary>What the spool has taken for a destination.</summary>
    public IEnumerable<string> GetAccepted(string destination) => _spool.Journal
        .Where(one => one.Key.Destination == destination).SelectMany(one => NamesIn(destination, one.Body));

    public IEnumerable<string> GetStored(string destination) => destination switch
    {
        Lines => _loki.Held.Select(JoinPieces),
        Samples => _mimir.Stored.Select(sample => sample.Split(' ')[1]),
        _ => _collector.Spans,
    };

    private string JoinPieces(ReceivedEntry first) => first.Line + _loki.Held.FirstOrDefault(next =>
        first.Line.Length == 500 && next.Line[0] == '.' && next.Timestamp == first.Timestamp + 1)?.Line;

    public IEnumerable<(string Name, string Reason)> GetLetters(string destination) =>
        from stored in _spool.DeadLetters
        where stored.Letter.Lane.Destination == destination
        from name in NamesIn(destination, stored.Letter.Body)
        select (name, stored.Letter.Reason);

    /// <summary>By source.</summary>
    public IReadOnlyList<LedgerBalance> GetLedger(string destination) => LedgerView.Of(
        _spool.ReadLedgerAsync(default, default).AsTask().Result.Rows.Where(row => row.Note.Destination == destination),
        LedgerGrouping.Source, "");

    public int FragmentsLeft => _spool.Fragments.Count;

    public void Run()
    {
        for (var kills = _hasKills ? KillsMax : 0; ; kills--)
        {
            var longest = kills == 0 ? TimeSpan.FromDays(1) : TimeSpan.FromMilliseconds(_random.Next(1, 10_000));
            _spool.Time = _rules.Time = _time;
            if (new Schedule(_random.Next()).Run(_time, longest, LiveAsync)) return;
            Assert.True(kills > 0, "a lane stands");
            _time = new ManualTime(_time.GetUtcNow() + TimeSpan.FromSeconds(1));
        }
    }

    private async Task LiveAsync()
    {
        var events = new NodeEvents(new RecordingLog(), new MetricRegistry());
        var delivery = new NodeDelivery(_spool, _labels, events, _time, new Random(_random.Next()));
        await delivery.StartAsync(default);
        await delivery.ApplyAsync(Lines, DeliveryFixture.Settings(_loki.SettingsAt(_time)));
        await delivery.ApplyAsync(Samples, DeliveryFixture.Settings(DeliveryFixture.Endpoint(_mimir)));
        await delivery.ApplyAsync(Spans, DeliveryFixture.Settings(DeliveryFixture.Endpoint(_collector)));
        while (_round < Rounds)
        {
            await SendAsync(delivery, _round++);
            await Task.Delay(TimeSpan.FromMilliseconds(_random.Next(3000)), _time);
        }

        do await Task.Delay(TimeSpan.FromSeconds(5), _time);
        while (delivery.Lanes.Any(lane => lane.BacklogFragments > 0));
        await delivery.DisposeAsync();
    }

    private async Task SendAsync(NodeDelivery delivery, int round)
    {
        // Two sources, so that a push joins entries of two accounts.
        var source = new Origin($"source.{round % 2}");
        using var lines = delivery.ReceiverOf(Lines).Open();
        var read = _loki.BatchOf(_labels, [.. Enumerable.Range(0, _random.Next(1, 20)).Select(_ => NextLine(round))]);
        read.Losses = source;
        await lines.SendAsync(read, default);

        using var samples = delivery.SamplesReceiverOf(Samples).Open();
        var batch = new SampleBatch { Losses = new Origin("source.0") };
        string[] series = ["a", "b", "c", .. OneIn(3) ? ["invalid"] : (string[])[], "d"];
        foreach (var name in series)
        {
            for (var i = 1; i <= 3; i++)
                batch.Add(_labels.Of([new Label(SeriesLabels.Name, name)]), (round * 3 + i) * 1000L, ++_names);
        }

        await samples.SendAsync(batch, default);

        using var spans = delivery.TelemetryReceiverOf(Spans).Open();
        var scope = new ScopeSpans { Spans = { Enumerable.Range(0, 5).Select(_ => new Span { Name = NextName() }) } };
        var request = new TracesRequest { ResourceSpans = { new ResourceSpans { ScopeSpans = { scope } } } };
        var traces = CollectingTelemetry.Batch(OtlpSignal.Traces, request);
        traces.Losses = source;
        await spans.SendAsync(traces, default);
    }

    private RuledLine NextLine(int round)
    {
        var line = new RuledLine(Pick("a", "b", "c", "d", "e"), NextName());
        return _random.Next(round == 0 ? 1 : 30) switch
        {
            1 => line with { App = "blocked" },
            2 => line with { Text = line.Text.PadRight(Pick(200, 400, 600), '.') },
            3 => line with { Age = TimeSpan.FromHours(2) },
            4 => line with { Metadata = ("имя", "x") },
            // Without an accepted line of its stream, such a line cannot be told from an outage.
            5 when !_hasKills && _loki.Held.Any(entry => entry.Line == "1") => new RuledLine("a", line.Text + "!"),
            _ when _names == 1 => line with { App = "a" },
            _ => line,
        };
    }

    private async Task<PushAnswer> ForwardAsync(Func<PushAnswer> forward, CancellationToken cancel)
    {
        var answer = Forward(forward);
        await Task.Delay(TimeSpan.FromMilliseconds(_random.Next(300)), _time, cancel);
        return answer;
    }

    private PushAnswer Forward(Func<PushAnswer> forward)
    {
        switch (_random.Next(20))
        {
            case 0: return ScriptedPushClient.Status(503);
            case 1: return ScriptedPushClient.Status(429) with { RetryAfter = TimeSpan.FromSeconds(1) };
            case 2: return new PushAnswer(PushOutcome.NotSent, 0, default, "connection refused");
            case 3:
                forward();
                return StoringEndpoint.Timeout;
            default: return forward();
        }
    }

    private PushAnswer ForwardSpans(int bytes, Func<PushAnswer> forward) => _random.Next(12) switch
    {
        _ when bytes > 60 => ScriptedPushClient.Status(503, $"received message larger than max ({bytes} vs. 60)"),
        0 => ScriptedPushClient.Status(Pick(260, OtlpAnswers.PartialSuccess)),
        _ => Forward(forward),
    };

    private static IEnumerable<string> NamesIn(string destination, ReadOnlyMemory<byte> body) => destination switch
    {
        Lines => ScriptedPushClient.Decode(body.Span, "").Select(entry => entry.Line),
        Samples => SampleEndpoint.Decode(body.Span).Select(one => one.Value.ToString(CultureInfo.InvariantCulture)),
        _ => TracesRequest.Parser.ParseFrom(OtlpEndpoint.Decode(body.Span)).ResourceSpans
            .SelectMany(one => one.ScopeSpans).SelectMany(scope => scope.Spans).Select(span => span.Name),
    };

    private string NextName() => (++_names).ToString(CultureInfo.InvariantCulture);

    private bool OneIn(int count) => _random.Next(count) == 0;

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    /// <summary>A source that cannot read again: what a kill takes before the spool has it was never accepted.
    /// </summary>
    private sealed record Origin(string Source) : ILossCounter
    {
        public void GiveUp(int lines) => Assert.Fail($"{lines} entries of {Source} were given up");
    }
}
