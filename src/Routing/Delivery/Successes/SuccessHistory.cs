using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Successes;

/// <summary>Remembers across restarts what each endpoint's success response looks like, and tracks the lanes whose last
/// success was suspicious. Lanes are identified by their <see cref="LanePauses"/> id. Thread-safe.</summary>
/// <seealso href="docs/formats/successes.md"/>
internal sealed class SuccessHistory(ISourcePositions positions, TimeProvider time)
{
    private const int LanesMax = 100_000;

    /// <summary>The minimum waits before a URL is tested again, after each inconclusive test with an invalid
    /// request.</summary>
    private static readonly TimeSpan[] RetestAfter =
        [TimeSpan.FromSeconds(5), TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(10)];

    /// <summary>The wait before retesting a URL that accepts invalid requests, because a real receiver may be deployed
    /// there later.</summary>
    private static readonly TimeSpan RetestSucceededAfter = TimeSpan.FromHours(1);

    private readonly Lock _gate = new();
    private readonly SuccessRows _rows = new(positions, time);
    // lanes that keep their data after a suspicious success
    private readonly Dictionary<string, Suspect> _suspects = [];
    // The URLs of lanes that keep sending after a doubtful success, by lane id, so that `weir lanes accept` finds them
    // too.
    private readonly Dictionary<string, KnownUrl> _acceptable = [];
    private readonly Dictionary<string, Retest> _retests = []; // by URL

    /// <summary>Raised, outside the lock, when a test has changed whether delivery to a URL is unverified.</summary>
    public event Action? Tested;

    /// <summary>The endpoints whose lanes no test holds, by destination and address. Set it before the first
    /// configuration is applied.</summary>
    public IReadOnlyCollection<(string Destination, string Address)> ExemptEndpoints { get; set; } = [];

    /// <inheritdoc cref="SuccessRows.ShareWith"/>
    /// <param name="share">Receives the current rows and every later change. It is called under the lock.</param>
    public void ShareWith(Action<SuccessRow> share)
    {
        lock (_gate) _rows.ShareWith(share);
    }

    /// <inheritdoc cref="SuccessRows.Merge"/>
    public void Merge(SuccessRow row)
    {
        lock (_gate) _rows.Merge(row);
    }

    /// <summary>Registers the URLs of a destination when its configuration is applied.</summary>
    /// <param name="urls">Each URL, with the address of its endpoint.</param>
    public void Configure(string destination, IEnumerable<(KnownUrl Url, string Address)> urls)
    {
        lock (_gate)
        {
            foreach (var (url, address) in urls)
            {
                if (ExemptEndpoints.Contains((destination, address))) _rows.SetExempt(url);
                var facts = _rows.Read(url);
                var usual = facts.Record?.Usual;
                if (usual is not null && SuccessRules.Classify(url, facts, url.Lane, usual) == SuccessKind.Trusted)
                    _rows.SetEndpoint(url, usual);
            }
        }
    }

    public UrlFacts Read(KnownUrl url)
    {
        lock (_gate) return _rows.Read(url);
    }

    /// <summary>Records the response to a lane's push, and classifies it.</summary>
    /// <param name="shape">The shape of a success response; null for any other response.</param>
    public SuccessKind Note(KnownUrl url, string lane, SuccessShape? shape)
    {
        lock (_gate)
        {
            _suspects.Remove(lane);
            if (shape is null) return SuccessKind.Trusted;

            var facts = _rows.Read(url);
            var kind = SuccessRules.Classify(url, facts, lane, shape);
            if (kind == SuccessKind.Trusted) Trust(url, facts, lane, shape);
            else if (kind == SuccessKind.Unusual) AddSuspect(url, lane, shape);
            else if (kind == SuccessKind.Doubtful) AllowAccept(url, lane);
            return kind;
        }
    }

    public bool IsTestDue(KnownUrl url)
    {
        lock (_gate)
            return !_retests.TryGetValue(url.Key, out var retest) || time.GetElapsedTime(retest.Since) >= retest.Wait;
    }

    /// <summary>Records the result of testing a URL with an invalid request after its first success.</summary>
    /// <param name="shape">The shape of the push's response; null if there was no push.</param>
    /// <param name="result">The test's result; <see cref="UrlTest.None"/> if it was inconclusive.</param>
    public void NoteTest(KnownUrl url, SuccessShape? shape, UrlTest result)
    {
        lock (_gate)
        {
            var facts = _rows.Read(url);
            if (facts.Test == UrlTest.Accepted) return;
            if (result == UrlTest.Rejected) _rows.TrySetFlagged(url, isFlagged: false);
            if (result == UrlTest.None) result = facts.Test == UrlTest.None ? CountInconclusive(url) : facts.Test;
            if (result == UrlTest.Succeeded)
                _retests[url.Key] = new Retest(time.GetTimestamp(), RetestSucceededAfter, Count: 0);
            if (result != facts.Test) _rows.SetTest(url, result);
            if (shape is not null && result != UrlTest.Held)
            {
                if (facts.Record is null) Adopt(url, shape);
                if (result == UrlTest.Rejected) _rows.SetEndpoint(url, shape);
            }
        }

        if (result == UrlTest.Succeeded) Tested?.Invoke();
    }

    /// <summary>Records whether the URL returned success for the deliberately invalid request of <c>weir doctor</c>,
    /// which a real receiver would reject. The flag only causes a warning, and never pauses delivery.</summary>
    /// <returns>False if the flag already had this value.</returns>
    public bool TrySetFlagged(KnownUrl url, bool isFlagged)
    {
        lock (_gate)
            if (!_rows.TrySetFlagged(url, isFlagged)) return false;
        Tested?.Invoke();
        return true;
    }

    /// <summary>Records that a lane keeps its data, because the URL returns this suspicious response.</summary>
    public void AddSuspect(KnownUrl url, string lane, SuccessShape shape)
    {
        lock (_gate)
        {
            // Discarded lanes leave stale entries, so clear all at the limit. Active lanes add theirs again with their
            // next attempt.
            if (_suspects.Count >= LanesMax) _suspects.Clear();
            _suspects[lane] = new Suspect(url, shape);
        }
    }

    /// <summary>Lets an operator confirm with <c>weir lanes accept</c> and this lane's id that the URL is a real
    /// receiver, although the lane is not blocked.</summary>
    public void AllowAccept(KnownUrl url, string lane)
    {
        lock (_gate)
        {
            if (_acceptable.Count >= LanesMax) _acceptable.Clear();
            _acceptable[lane] = url;
        }
    }

    /// <summary>Whether the lane's last response from this URL was suspicious.</summary>
    public bool IsSuspect(KnownUrl url, string lane)
    {
        lock (_gate) return _suspects.GetValueOrDefault(lane)?.Url.Key == url.Key;
    }

    /// <summary>Whether a lane is waiting because the URL returns this response.</summary>
    public bool IsBlocking(KnownUrl url, SuccessShape shape)
    {
        lock (_gate) return _suspects.ContainsValue(new Suspect(url, shape));
    }

    /// <summary>Accepts the suspicious response that a lane got as a success from now on.</summary>
    /// <param name="proof">The reason: an operator has vouched for the URL, or it has rejected the invalid test
    /// requests.</param>
    /// <returns>The affected lanes; empty if this lane's response was not suspicious.</returns>
    public List<string> Accept(string lane, UrlTest proof = UrlTest.Accepted)
    {
        lock (_gate)
        {
            _acceptable.Remove(lane, out var url);
            var suspect = _suspects.GetValueOrDefault(lane);
            url = suspect?.Url ?? url;
            if (url is null) return [];
            _rows.SetTest(url, proof);
            _rows.TrySetFlagged(url, isFlagged: false);
            if (suspect is null) return [lane];

            var record = _rows.Read(url).Record;
            if (record is not null) _rows.SetRecord(url, record.Learn(lane, suspect.Shape));
            var waiting = _suspects.Where(other => other.Value == suspect).Select(other => other.Key).ToList();
            foreach (var other in waiting) _suspects.Remove(other);
            return waiting;
        }
    }

    private void Trust(KnownUrl url, in UrlFacts facts, string lane, SuccessShape shape)
    {
        if (facts.Test is UrlTest.Succeeded or UrlTest.Held) _rows.SetTest(url, UrlTest.None);
        var record = facts.Record;
        if (record is not null && shape.Matches(record.Usual))
        {
            var rest = record.CancelLearned(lane);
            if (!ReferenceEquals(rest, record)) _rows.SetRecord(url, rest);
        }
        else if (record?.HasLearned(lane, shape) != true)
        {
            Adopt(url, shape);
            if (shape.Body != SuccessBody.Other || facts.Former is not null) _rows.SetEndpoint(url, shape);
        }
    }

    private void Adopt(KnownUrl url, SuccessShape shape)
    {
        // Do not record a free-form body such as "OK" as the usual response, because any website can return it.
        if (shape.Body != SuccessBody.Other) _rows.SetRecord(url, new SuccessRecord(shape.ToStored()));
    }

    private UrlTest CountInconclusive(KnownUrl url)
    {
        // The first pushes of many lanes are tested at the same time, and count as one attempt.
        if (!IsTestDue(url)) return UrlTest.None;
        var count = _retests.GetValueOrDefault(url.Key)?.Count ?? 0;
        if (count == RetestAfter.Length) return UrlTest.Abandoned;
        _retests[url.Key] = new Retest(time.GetTimestamp(), RetestAfter[count], count + 1);
        return UrlTest.None;
    }

    private sealed record Suspect(KnownUrl Url, SuccessShape Shape);

    /// <param name="Count">Inconclusive tests so far.</param>
    private sealed record Retest(long Since, TimeSpan Wait, int Count);
}
