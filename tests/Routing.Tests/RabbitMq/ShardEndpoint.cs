using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.RabbitMq;

/// <summary>An endpoint that stores what it is sent, some moments later, unless a test has it answer something
/// else.</summary>
internal sealed class ShardEndpoint
{
    private readonly ManualTime _time;

    public ShardEndpoint(ManualTime time, string name = "a")
    {
        _time = time;
        Client = new ScriptedPushClient(AnswerAsync);
        Settings = new EndpointSettings { Name = name, Host = name, Client = Client };
    }

    public EndpointSettings Settings { get; set; }

    public ScriptedPushClient Client { get; }

    public TimeSpan Latency { get; set; } = TimeSpan.FromMilliseconds(20);

    /// <summary>Asked first; null: it is stored.</summary>
    public Func<ReceivedPush, PushAnswer?> Instead { get; set; } = _ => null;

    /// <summary>Entries that it answers 400 for, as Loki does: the others of their push are stored.</summary>
    public Func<ReceivedEntry, bool> IsRefused { get; set; } = _ => false;

    /// <summary>Arrivals in order.</summary>
    public List<ReceivedEntry> Stored { get; } = [];

    /// <summary>When each came.</summary>
    public List<(ReceivedEntry Entry, DateTimeOffset At)> Arrivals { get; } = [];

    /// <summary>It tells from now on what it has stored.</summary>
    public ShardEndpoint Readable()
    {
        Settings = Settings with
        {
            Lookup = new EndpointLookup(
                new ScriptedLogQuery(() => Stored), sharesServer: true, isInsisted: false, _time),
        };
        return this;
    }

    private async ValueTask<PushAnswer> AnswerAsync(ReceivedPush push, CancellationToken cancel)
    {
        await Task.Delay(Latency / 2, _time, cancel);
        if (Instead(push) is { } instead) return instead;
        foreach (var entry in push.Entries)
        {
            if (IsRefused(entry)) continue;
            Stored.Add(entry);
            Arrivals.Add((entry, _time.GetUtcNow()));
        }

        await Task.Delay(Latency / 2, _time, cancel);
        return push.Entries.Any(IsRefused) ? ScriptedPushClient.Status(400, "bad") : ScriptedPushClient.Accepted;
    }
}
