using Google.Protobuf;
using Weir.Node.Deliver.Spool;
using Weir.Routing.Delivery.Ledger;

namespace Weir.Node.Fleet.Cluster.Hosts;

/// <summary>Supplies the <see cref="LedgerSummary"/> for a host's reports. It reads the ledger only after a commit, so
/// an idle host does no work.</summary>
internal sealed class LedgerReporter
{
    /// <summary>The pause after reading the ledger is at least this many times the duration of the read. That limits
    /// the slow summing of a large backlog to 1 % of a core.</summary>
    private const int PauseFactor = 100;

    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(9); // about two report intervals

    private readonly SqliteSpool _spool;
    private readonly DateTimeOffset _spoolCreatedAt;
    private readonly TimeProvider _time;
    private volatile ByteString _latest = ByteString.Empty;
    private volatile bool _isOutdated;
    private Task _reading;
    private long _readAt;
    private TimeSpan _pause;

    public LedgerReporter(SqliteSpool spool, DateTimeOffset spoolCreatedAt, TimeProvider time)
    {
        (_spool, _spoolCreatedAt, _time) = (spool, spoolCreatedAt, time);
        spool.Committed += () => _isOutdated = true;
        _reading = ReadAsync();
    }

    /// <summary>Returns the last summary, and starts reading the next one if it is due. One caller at a time.</summary>
    public ByteString Poll()
    {
        if (_isOutdated && _reading.IsCompleted && _time.GetElapsedTime(_readAt) >= _pause) _reading = ReadAsync();
        return _latest;
    }

    /// <summary>Reads the final summary. Call it after the last commit, while the spool is open.</summary>
    public async Task<ByteString> ReadFinalAsync()
    {
        await _reading;
        await ReadAsync();
        return _latest;
    }

    /// <summary>Like <see cref="ReadFinalAsync"/>, but reads the totals by tenant, which are too large to send with
    /// each report.</summary>
    public async Task<ByteString> ReadByTenantAsync()
    {
        try
        {
            var now = _time.GetUtcNow();
            var ledger = await _spool.ReadLedgerAsync(now.AddDays(-LedgerSummary.DaysMax), CancellationToken.None);
            return LedgerSummary.EncodeByTenant(ledger, _spoolCreatedAt, now);
        }
        catch (IOException)
        {
            return ByteString.Empty; // the fleet's ledger then lists this host as not counted
        }
    }

    private async Task ReadAsync()
    {
        (_isOutdated, _readAt) = (false, _time.GetTimestamp());
        try
        {
            var since = _time.GetUtcNow().AddHours(-LedgerSummary.HoursMax);
            var ledger = await _spool.ReadLedgerAsync(since, CancellationToken.None);
            _latest = LedgerSummary.Encode(ledger, _spoolCreatedAt);
        }
        catch (IOException)
        {
            _isOutdated = true; // retry later; the spool itself reports the failing disk
        }

        // The first lines of a new host are reported without a pause.
        _pause = _latest.IsEmpty ? TimeSpan.Zero
            : TimeSpan.FromTicks(Math.Max(PauseMin.Ticks, _time.GetElapsedTime(_readAt).Ticks * PauseFactor));
    }
}
