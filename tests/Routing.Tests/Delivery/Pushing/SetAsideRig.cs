using System.Globalization;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Delivery.Pushing;

/// <summary>A node that can be stopped or killed, with an endpoint that answers 500 to every push with a failing
/// stream. Each entry is a number that grows.</summary>
internal sealed class SetAsideRig : ILossCounter
{
    private readonly LabelSets _labels = new();
    private readonly Random _random;
    private readonly LokiRules _rules;
    private readonly RuledLoki? _loki;
    private readonly SampleEndpoint? _samples;
    private readonly string _destination;
    private int _next;

    /// <param name="server">"Loki", "Loki without queries", "Loki that stores the rest", "Prometheus" or "Mimir".
    /// </param>
    public SetAsideRig(string server, int seed = 1)
    {
        _random = new Random(seed);
        _rules = new LokiRules(Time) { IsFatal = entry => IsFailing(entry.Stream.Split('"')[1]) };
        _destination = server.StartsWith('L') ? AnswerTrial.Lines : AnswerTrial.Samples;
        if (server.StartsWith('L'))
        {
            _loki = new RuledLoki(_rules, server == "Loki without queries" ? 403 : 200)
            {
                Gateway = async (forward, cancel) =>
                {
                    var answer = forward();
                    if (answer.Status == 500 && server == "Loki that stores the rest")
                        _rules.Take([.. _loki!.Client.Pushes[^1].Entries.Where(IsHealthy)], 0, _loki.Held.Add);
                    await DelayAnswerAsync(cancel);
                    return answer;
                },
            };
            return;
        }

        var hasFailed = false;
        _samples = new SampleEndpoint
        {
            IsMimir = server == "Mimir",
            IsInvalid = series =>
            {
                hasFailed |= IsFailing(series);
                return IsFailing(series);
            },
            Gateway = forward =>
            {
                hasFailed = false;
                var answer = forward();
                return hasFailed ? ScriptedPushClient.Status(500, "internal error") : answer;
            },
            Answering = DelayAnswerAsync,
        };
    }

    public ManualTime Time { get; private set; } = new();

    public MemorySpool Spool { get; } = new();

    public NodeDelivery Delivery { get; private set; } = null!;

    public Func<string, bool> IsFailing { get; set; } = _ => false;

    public BacklogLimit Limit { get; init; }

    public string Source => "source";

    public string LaneId => LanePauses.IdOf(_destination, "a", "");

    public int Requests => _loki?.Client.Pushes.Count ?? _samples!.Pushes.Count;

    public string SetAside => string.Join(' ', Delivery.Lanes.Where(lane => lane.Lane.IsSetAside)
        .Select(lane => _loki is null ? lane.SetAsideStream : lane.SetAsideStream.Split('"')[1]).Order());

    public bool HasEverSetAside => Spool.Journal.Exists(fragment => fragment.Key.Partition < 0);

    public LedgerBalance Ledger => LedgerView.Sum(
        LedgerView.Of(Spool.ReadLedgerAsync(default, default).AsTask().Result.Rows, LedgerGrouping.Source, ""));

    /// <summary>In the order of arrival.</summary>
    public int[] GetStored(string stream) =>
    [
        .. (_loki?.Held.Where(entry => entry.Stream.Split('"')[1] == stream).Select(entry => entry.Line.Split(' ')[0])
            ?? _samples!.Stored.Select(sample => sample.Split(' ')).Where(one => one[0] == stream)
                .Select(one => one[1])).Select(number => int.Parse(number, CultureInfo.InvariantCulture)),
    ];

    /// <summary>The entries that the spool has accepted from the source.</summary>
    public int[] GetAccepted(string stream) =>
    [
        .. Spool.Journal.Where(fragment => fragment.Key.Partition >= 0).SelectMany(fragment => _loki is null
            ? SampleEndpoint.Decode(fragment.Body.Span).Where(one => one.Series == stream).Select(one => (int)one.Value)
            : ScriptedPushClient.Decode(fragment.Body.Span, "").Where(one => one.Stream.Split('"')[1] == stream)
                .Select(one => int.Parse(one.Line.Split(' ')[0], CultureInfo.InvariantCulture))),
    ];

    /// <summary>Runs one process.</summary>
    /// <param name="killedAfter">Null: it stops normally after the body.</param>
    public void Run(Func<Task> body, TimeSpan? killedAfter = null)
    {
        Spool.Time = _rules.Time = Time = new ManualTime(Time.GetUtcNow() + TimeSpan.FromSeconds(1));
        var hasEnded = new Schedule(_random.Next()).Run(Time, killedAfter ?? TimeSpan.FromDays(1), async () =>
        {
            var log = new RecordingLog();
            Delivery = new NodeDelivery(
                Spool, _labels, new NodeEvents(log, new MetricRegistry()), Time, new Random(_random.Next()));
            await Delivery.StartAsync(default);
            var endpoint = _loki?.SettingsAt(Time) ?? DeliveryFixture.Endpoint(_samples!);
            await Delivery.ApplyAsync(_destination, DeliveryFixture.Settings(
                endpoint with { BackoffMax = TimeSpan.FromSeconds(5), Backlog = Limit }));
            await body();
            await Delivery.DisposeAsync();
            Assert.DoesNotContain(log.Lines, line => line.Contains("faulted", StringComparison.Ordinal));
        });
        Assert.True(hasEnded || killedAfter is not null, "a lane is stuck");
    }

    /// <summary>Sends one entry for each word, in the stream of that name.</summary>
    /// <param name="padding">Appended to each line.</param>
    public async Task SendAsync(string streams, string padding = "")
    {
        if (_loki is not null)
        {
            using var lines = Delivery.ReceiverOf(_destination).Open();
            var read = _loki.BatchOf(
                _labels, [.. streams.Split(' ').Select(name => new RuledLine(name, $"{++_next} {padding}"))]);
            read.Losses = this;
            await lines.SendAsync(read, default);
            return;
        }

        using var samples = Delivery.SamplesReceiverOf(_destination).Open();
        var batch = new SampleBatch { Losses = this };
        foreach (var name in streams.Split(' '))
            batch.Add(_labels.Of([new Label(SeriesLabels.Name, name)]), ++_next * 1000L, _next);
        await samples.SendAsync(batch, default);
    }

    /// <summary>Sends the same streams every 10 s.</summary>
    public async Task SendForAsync(double minutes, string streams)
    {
        for (var i = 0; i < minutes * 6; i++)
        {
            await SendAsync(streams);
            await WaitAsync(10);
        }
    }

    public Task WaitAsync(double seconds) => Task.Delay(TimeSpan.FromSeconds(seconds), Time);

    public async Task DeliveredAsync()
    {
        do await WaitAsync(5);
        while (Delivery.Lanes.Any(lane => lane.BacklogFragments > 0));
    }

    public void GiveUp(int lines) => Assert.Fail($"{lines} entries were given up");

    private bool IsHealthy(ReceivedEntry entry) => !_rules.IsFatal(entry);

    private Task DelayAnswerAsync(CancellationToken cancel) =>
        Task.Delay(TimeSpan.FromMilliseconds(_random.Next(1, 300)), Time, cancel);
}
