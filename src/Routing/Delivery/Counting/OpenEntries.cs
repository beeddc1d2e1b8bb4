using System.Collections.Concurrent;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.Fingerprints;

namespace Weir.Routing.Delivery.Counting;

/// <summary>Tracks the unfinished entry of each source, for the rules that report new errors (<c>new = true</c>). It
/// outlives a change of the rules, so that a reload does not split a stack trace. Thread-safe.</summary>
internal sealed class OpenEntries
{
    private readonly ConcurrentDictionary<JoinedSource, OpenEntry> _sources = [];
    private readonly ConcurrentDictionary<(string Destination, string Tenant, ServiceIdentity Service), ReportedKinds>
        _services = [];

    private long _bytes, _minute;
    private int _count, _isAwaited;

    /// <summary>Whether a limit is exceeded. All entries must then be ended, and their sources removed.</summary>
    public bool IsFull => _count > CountLimits.OpenEntriesMax || _bytes > CountLimits.OpenBytesMax;

    /// <summary>Whether there may be an unfinished entry that a rule can match. Such an entry must be ended if its
    /// source writes no further line.</summary>
    public bool IsAwaited => Volatile.Read(ref _isAwaited) == 1;

    public IEnumerable<OpenEntry> All => _sources.Select(one => one.Value);

    /// <returns>The source's state, with its lock held. The caller must exit <see cref="OpenEntry.Gate"/>.</returns>
    public OpenEntry Enter(OpenEntry? last, JoinedSource origin, ServiceIdentity service)
    {
        for (var open = last?.Origin == origin ? last : null; ; open = null)
        {
            open ??= _sources.TryGetValue(origin, out var known) ? known : Add(origin, service);
            open.Gate.Enter();
            if (!open.IsForgotten) return open;
            open.Gate.Exit();
        }
    }

    /// <param name="open">The source to remove. The caller must hold its lock.</param>
    public void Forget(OpenEntry open)
    {
        open.IsForgotten = true;
        open.Release();
        if (_sources.TryRemove(KeyValuePair.Create(open.Origin, open))) Interlocked.Decrement(ref _count);
    }

    /// <summary>Removes the services that have no source left.</summary>
    public void ForgetServices()
    {
        var used = All.Select(open => open.Service).ToHashSet();
        foreach (var (key, service) in _services)
            if (!used.Contains(service)) _services.TryRemove(key, out _);
    }

    /// <returns>True for the first caller in a minute.</returns>
    public bool TryBeginMinute(long minute) => _minute != minute && Interlocked.Exchange(ref _minute, minute) != minute;

    /// <returns>True if <see cref="IsAwaited"/> was false before the call.</returns>
    public bool SetAwaited(bool isAwaited) => Interlocked.Exchange(ref _isAwaited, isAwaited ? 1 : 0) == 0;

    public void Charge(int bytes) => Interlocked.Add(ref _bytes, bytes);

    private OpenEntry Add(JoinedSource origin, ServiceIdentity service)
    {
        var reported = _services.GetOrAdd((origin.Destination, origin.Tenant, service), key => new(key.Service));
        var created = new OpenEntry(this, origin, reported);
        var open = _sources.GetOrAdd(origin, created);
        if (open == created) Interlocked.Increment(ref _count);
        return open;
    }
}

/// <summary>The kinds of error of one service that this node has reported in the current period. Repeats of an error
/// then cost neither allocations nor reports. Thread-safe.</summary>
internal sealed class ReportedKinds(ServiceIdentity service)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<LineCounter, HashSet<ulong?>> _byCounter = [];
    private DataWords? _data;
    private long _period;

    public string Name => service.Name;

    public string Scope => service.Scope;

    /// <summary>Masks the words of an error message that vary like data, so that errors that differ only in a user name
    /// are not all reported as separate kinds.</summary>
    public Wording MaskData(in Wording wording)
    {
        if (wording.Count == 0) return wording;
        lock (_gate) return (_data ??= new DataWords()).Add(0, wording);
    }

    /// <param name="fingerprint">The kind of error; null to report only that the service writes lines.</param>
    /// <returns>False if the kind was already reported in this period, or the service has reported too many
    /// kinds.</returns>
    public bool TryAdd(LineCounter counter, ulong? fingerprint, long period, out bool isFlood)
    {
        lock (_gate)
        {
            // Start a new period, unless the caller is just one period behind, as a slow thread can be.
            if (period > _period || period < _period - 1)
            {
                _byCounter.Clear();
                _data = null;
                _period = period;
            }

            if (!_byCounter.TryGetValue(counter, out var reported)) _byCounter[counter] = reported = [];
            isFlood = reported.Count > CountLimits.KindsBeforeFlood;
            return reported.Count <= CountLimits.KindsPerPeriodMax && reported.Add(fingerprint);
        }
    }
}
