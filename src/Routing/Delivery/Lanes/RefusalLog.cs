using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>Logs permanent rejections: the first one at once, and further ones once a minute with their
/// count.</summary>
/// <remarks>It writes one line for each endpoint and reason, whatever the number of tenants, pushes and entries.
/// Thread-safe.</remarks>
internal sealed class RefusalLog(LaneEvents events, TimeProvider time) : IDisposable
{
    public static readonly TimeSpan Every = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Destination, string Endpoint, string Reason), Tally> _tallies = [];

    public void Add(LaneKey lane, string reason, int status, string detail, int entries)
    {
        var kind = (lane.Destination, lane.Endpoint, reason);
        lock (_gate)
        {
            if (_tallies.TryGetValue(kind, out var tally))
            {
                tally.Entries += entries;
                (tally.Lane, tally.Status, tally.Detail) = (lane, status, detail);
                return;
            }

            tally = new Tally { Lane = lane, Status = status, Detail = detail };
            _tallies[kind] = tally;
            tally.Timer = time.CreateTimer(_ => Look(kind), null, Every, Every);
        }

        events.EntriesRefused(lane, reason, status, detail, entries);
    }

    /// <summary>Logs the remaining counts, and stops the timers.</summary>
    public void Dispose()
    {
        (string Destination, string Endpoint, string Reason)[] kinds;
        lock (_gate) kinds = [.. _tallies.Keys];
        foreach (var kind in kinds)
        {
            Look(kind); // logs the remaining count
            Look(kind); // finds no new rejections, and stops the timer
        }
    }

    private void Look((string Destination, string Endpoint, string Reason) kind)
    {
        int entries;
        Tally? tally;
        lock (_gate)
        {
            if (!_tallies.TryGetValue(kind, out tally)) return;
            entries = tally.Entries;
            tally.Entries = 0;
            if (entries == 0)
            {
                tally.Timer?.Dispose();
                _tallies.Remove(kind);
                return;
            }
        }

        events.EntriesRefused(tally.Lane, kind.Reason, tally.Status, tally.Detail, entries);
    }

    /// <summary>The number of entries rejected since the last log line, and the details of the latest
    /// rejection.</summary>
    private sealed class Tally
    {
        public ITimer? Timer { get; set; }

        public int Entries { get; set; }

        public LaneKey Lane { get; set; }

        public int Status { get; set; }

        public string Detail { get; set; } = "";
    }
}
