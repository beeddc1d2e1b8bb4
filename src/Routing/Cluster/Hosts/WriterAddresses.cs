using Weir.Routing.Cluster.Calls;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Cluster.Hosts;

/// <summary>The known writer addresses of a host, with their recent failures. Chooses the address for each call.
/// Thread-safe.</summary>
internal sealed class WriterAddresses(TimeProvider time, Random random)
{
    private const int ErrorsShownMax = 5;

    // How long a failed address is avoided. Behind a load balancer, the writers' own addresses may never work, and each
    // attempt costs a lane several seconds.
    private static readonly Backoff Avoidance = new(TimeSpan.FromSeconds(2), TimeSpan.FromMinutes(5));

    private readonly Lock _gate = new();
    private readonly Dictionary<string, (int Failures, long At)> _failed = new(StringComparer.Ordinal);
    // The last error of each address, since the last successful call.
    private readonly SortedDictionary<string, string> _errors = new(StringComparer.Ordinal);
    private readonly HashSet<string> _refusing = new(StringComparer.Ordinal);
    private readonly TaskCompletionSource _allRefused = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private string[] _known = [];
    private string? _working;
    private string? _lastGood;
    private long _failureCount;

    /// <summary>Raised outside the lock when an address has failed.</summary>
    public event Action<string>? Failed;

    /// <summary>Raised when the writer at an address has completed an offer.</summary>
    public event Action<string>? Delivered;

    /// <summary>How often any address has failed since the start.</summary>
    public long FailureCount => Interlocked.Read(ref _failureCount);

    /// <summary>Completes when every known address has refused its last connection, for the first time.</summary>
    public Task AllRefused => _allRefused.Task;

    /// <summary>Completes <see cref="AllRefused"/>, for a host that is not enrolled yet.</summary>
    public void NoteAllRefused() => _allRefused.TrySetResult();

    public void Replace(IEnumerable<string> addresses)
    {
        lock (_gate)
        {
            var isKnown = _known.Contains(_working);
            _known = [.. addresses.Distinct(StringComparer.Ordinal)];
            random.Shuffle(_known); // spreads the hosts over the writers
            foreach (var gone in _failed.Keys.Except(_known).ToList()) _failed.Remove(gone);
            foreach (var gone in _errors.Keys.Except(_known).ToList()) _errors.Remove(gone);
            _refusing.IntersectWith(_known);
            if (isKnown && !_known.Contains(_working)) _working = null;
        }
    }

    /// <param name="preferred">Chosen unless it has failed recently.</param>
    /// <returns>Null if no address is known.</returns>
    public string? Choose(string? preferred = null)
    {
        lock (_gate)
        {
            if (preferred is not null && AvoidedFor(preferred) <= TimeSpan.Zero) return preferred;
            // If no address works, try the one that failed longest ago: any of them may be the first to recover.
            return _working ?? _known.MinBy(GetFailedAt);
        }
    }

    /// <returns>The addresses to search, with the last good one first. Empty while an address works.</returns>
    public IReadOnlyList<string> ListCandidates()
    {
        lock (_gate)
            return _working is not null ? [] : [.. _known.OrderBy(address => address != _lastGood).ThenBy(GetFailedAt)];
    }

    /// <summary>Uses an address whose probe has succeeded, unless another one already works. If calls still fail there,
    /// it comes last in the next search.</summary>
    public void NoteReachable(string address)
    {
        lock (_gate)
        {
            if (_working is not null) return;
            _working = address;
            _lastGood = null;
        }
    }

    public void NoteWorking(string address)
    {
        lock (_gate)
        {
            _failed.Remove(address);
            _errors.Clear();
            _refusing.Clear();
            _working = address;
            _lastGood = address;
        }
    }

    public void NoteDelivered(string address) => Delivered?.Invoke(address);

    public void NoteFailure(string address)
    {
        Interlocked.Increment(ref _failureCount);
        lock (_gate)
        {
            // Failures while the address is already avoided do not count, so lanes that fail together count once.
            var more = AvoidedFor(address) > TimeSpan.Zero ? 0 : 1;
            _failed[address] = (_failed.GetValueOrDefault(address).Failures + more, time.GetTimestamp());
            if (_working == address) _working = null;
        }

        Failed?.Invoke(address);
    }

    /// <summary>Records why a call has failed, and returns the fault to report for the host's connection to its
    /// writers.</summary>
    /// <remarks>A join token can name a writer that does not exist yet, as the token of the Helm chart does. So while
    /// no address works and several are known, the fault does not single out an address that has never worked. It lists
    /// the addresses once all of them have failed.</remarks>
    public Fault NoteError(string address, CallException failure)
    {
        lock (_gate)
        {
            if (failure.IsRefused) _refusing.Add(address);
            else _refusing.Remove(address);
            if (_refusing.IsSupersetOf(_known)) NoteAllRefused();

            var single = HostLink.CreateUnreachable(address, failure);
            var hasAlternative = _known.Length > 1 && _known.Contains(address);
            var isAnotherWorking = _working is not null && _working != address;
            if (!hasAlternative || isAnotherWorking || failure.ProxyStatus is not null) return single;

            _errors[address] = failure.Message;
            if (_errors.Count < _known.Length) return address == _lastGood ? single : LinkFaults.Unreachable.Create();
            var all = string.Join(", ", _errors.Take(ErrorsShownMax).Select(error => $"{error.Key} ({error.Value})"));
            return LinkFaults.Unreachable.Create().With("address", all);
        }
    }

    private long GetFailedAt(string address) => _failed.TryGetValue(address, out var last) ? last.At : long.MinValue;

    private TimeSpan AvoidedFor(string address) => _failed.TryGetValue(address, out var last)
        ? Avoidance.Delay(last.Failures) - time.GetElapsedTime(last.At) : TimeSpan.Zero;
}
