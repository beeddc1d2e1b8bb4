using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Detects another process with this writer's id, such as one that runs on a copy of its storage folder. A
/// copy finds the original's address among its own present or former addresses, so each writer calls these addresses
/// regularly. If a writer was only moved or restored, no second process answers there. Thread-safe.</summary>
internal sealed class CopyWatch(TimeProvider time)
{
    private const int UptimePerPause = 10;

    /// <summary>A copy that has not responded for this long counts as gone.</summary>
    public static readonly TimeSpan ShownFor = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMinutes(10);

    private readonly Signal _met = new();
    private volatile Sighting? _last;

    /// <summary>Raised when the copy at an address has sent its <see cref="OpenAlerts"/>.</summary>
    public event Action<string, ByteString>? AlertsHeard;

    /// <summary>Returns the encoded <see cref="OpenAlerts"/> of this writer; null unless it is the evaluator.</summary>
    public Func<ByteString?> ReadAlerts { get; set; } = () => null;

    /// <summary>The address that the other process advertises; null if none has been heard lately.</summary>
    public string? Address => Fault?.Subject;

    public Fault? Fault => _last is { } last && last.Until.Left > TimeSpan.Zero ? last.Fault : null;

    /// <summary>Checks whether an introduction comes from a copy of this writer, regardless of which side
    /// called.</summary>
    public void Compare(Introduction self, Introduction other)
    {
        if (other.Id != self.Id || other.Incarnation == self.Incarnation) return;
        var before = Fault;
        var fault = FleetFaults.WriterCopied.Create(other.Address) with { Since = before?.Since ?? time.GetUtcNow() };
        _last = new Sighting(fault, new Deadline(time, ShownFor));
        if (before is null) _met.Set();
        if (other.HasOpenAlerts) AlertsHeard?.Invoke(other.Address, other.OpenAlerts);
    }

    /// <summary>Adds this writer's open alerts to its introduction while there is a copy.</summary>
    public Introduction AddAlerts(Introduction self)
    {
        var alerts = Fault is null ? null : ReadAlerts();
        if (alerts is not null) self.OpenAlerts = alerts;
        return self;
    }

    /// <summary>Sends the changed alerts to a copy of this writer at once, because an operator who gets an alert may
    /// stop this writer right away.</summary>
    public void NoteAlertsChanged()
    {
        if (Fault is not null) _met.Set();
    }

    /// <param name="introduce">Calls an address, and passes the answer to <see cref="Compare"/>.</param>
    public async Task RunAsync(
        KnownWriters known, Func<string, CancellationToken, Task> introduce, CancellationToken cancel)
    {
        var startedAt = time.GetTimestamp();
        while (true)
        {
            // Keep checking: the original is often shut down while it is copied, and starts again some time later.
            var pause = Fault is null ? time.GetElapsedTime(startedAt) / UptimePerPause : PauseMin;
            await _met.WaitAsync(new(Math.Clamp(pause.Ticks, PauseMin.Ticks, PauseMax.Ticks)), time, cancel);

            var writers = known.All.ToLookup(writer => writer.Id == known.Self.Id);
            var addresses = writers[true].SelectMany(own => own.FormerAddresses.Append(own.Address)).Append(Address)
                .OfType<string>().Except(writers[false].Select(other => other.Address).Append(""));
            foreach (var call in addresses.Select(address => introduce(address, cancel)).ToList()) await call;
        }
    }

    private sealed record Sighting(Fault Fault, Deadline Until);
}
