using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Delivery.Pushing;

/// <summary>A Loki with its default limits at some distance. Queries miss old lines until they are flushed.</summary>
internal sealed class StockLoki
{
    private readonly TimeProvider _time;

    public StockLoki(TimeProvider time, LokiRules? rules = null)
    {
        _time = time;
        Rules = rules ?? new LokiRules(time);
        Client = new ScriptedPushClient(AnswerAsync) { ScriptsEmptyPushes = true };
    }

    public LokiRules Rules { get; }

    public ScriptedPushClient Client { get; }

    public List<ReceivedEntry> Held { get; } = [];

    /// <summary>Requests whose sender did not wait for the answer.</summary>
    public List<ReceivedPush> Unanswered { get; } = [];

    public TimeSpan Latency { get; set; } = TimeSpan.FromMilliseconds(20);

    /// <summary>A gateway's own answer; null passes the push on.</summary>
    public Func<ReceivedPush, PushAnswer?> Gateway { get; set; } = _ => null;

    public int Distinct => Held.Select(entry => entry.Line).Distinct().Count();

    public EndpointSettings CreateSettings(bool canRead)
    {
        var query = new ScriptedLogQuery(() => Held.Where(Rules.IsVisible));
        return DeliveryFixture.Endpoint(Client) with
        {
            Lookup = canRead ? new EndpointLookup(query, true, false, _time) : null,
            BackoffMax = TimeSpan.FromSeconds(30),
        };
    }

    /// <summary>Another sender's fresh line, which is not among <see cref="Held"/>.</summary>
    public void Advance(string app) => Rules.Take([new("", $"{{app=\"{app}\"}}", Ago(0), "other")], 0, _ => { });

    public long Ago(double minutes) => UnixNanoseconds.Of(_time.GetUtcNow().AddMinutes(-minutes));

    /// <summary>One line for each app at each age in minutes.</summary>
    public LogBatch CreateBatch(LabelSets labels, string[] apps, IEnumerable<double> ages, int bytes = 0)
    {
        var batch = new LogBatch(256, 4);
        foreach (var age in ages)
        {
            foreach (var app in apps)
            {
                var timestamp = Ago(age) + batch.Count;
                var line = Encoding.UTF8.GetBytes($"{app} {timestamp}".PadRight(bytes));
                batch.Add(timestamp, labels.Of([new Label("app", app)]), line, 0);
            }
        }

        return batch;
    }

    private async ValueTask<PushAnswer> AnswerAsync(ReceivedPush push, CancellationToken cancel)
    {
        await Task.Delay(Latency / 2, _time, cancel);
        var answer = Gateway(push) ?? Rules.Take(push.Entries, 0, Held.Add);
        Unanswered.Add(push);
        await Task.Delay(Latency / 2, _time, cancel);
        Unanswered.Remove(push);
        return answer;
    }
}
