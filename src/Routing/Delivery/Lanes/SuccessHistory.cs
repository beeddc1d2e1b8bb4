using System.Globalization;
using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>The place of a URL in a node's <see cref="SuccessHistory"/>.</summary>
/// <param name="Key">A hash, because the URL can contain a token.</param>
internal sealed record KnownUrl(SuccessHistory History, string Key);

/// <summary>Remembers across restarts how each URL reports success, and knows the lanes that now get another 2xx. It
/// writes only when a record changes. Lanes are ids, as in <see cref="LanePauses"/>. Thread-safe.</summary>
/// <seealso href="docs/formats/successes.md"/>
internal sealed class SuccessHistory
{
    /// <summary>A URL that is forgotten while in use is recorded again with its next success.</summary>
    private const int UrlsMax = 1000;

    private const int SuspectsMax = 100_000;
    private const string Component = "endpoint successes";

    private readonly ISourcePositions _positions;
    private readonly Lock _gate = new();
    private readonly Dictionary<string, StoredRecord> _records = [];
    private readonly Dictionary<string, Suspect> _suspects = []; // by lane
    private long _sequence;

    public SuccessHistory(ISourcePositions positions)
    {
        _positions = positions;
        foreach (var row in positions.List(Component))
        {
            var record = SuccessRecord.Read(row.Context);
            if (record is not null) _records[row.Source.Key] = new StoredRecord(record, row.Offset);
            _sequence = Math.Max(_sequence, row.Offset);
        }
    }

    public KnownUrl GetUrl(Uri url)
    {
        var hash = Fnv1a.Add(Fnv1a.Start, $"{url.Scheme}://{url.Authority}{url.PathAndQuery}");
        return new KnownUrl(this, hash.ToString("x16", CultureInfo.InvariantCulture));
    }

    /// <summary>Records a lane's answer to a push.</summary>
    /// <param name="shape">Null for any answer but a success.</param>
    /// <returns>Whether it is a success of an unusual shape.</returns>
    public bool Note(string url, string lane, SuccessShape? shape)
    {
        lock (_gate)
        {
            _suspects.Remove(lane);
            if (shape is null) return false;

            var record = _records.GetValueOrDefault(url)?.Record;
            if (record is null)
            {
                // Any site can say "OK", so such a history could not tell two servers apart.
                if (shape.Body != SuccessBody.Other) Store(url, new SuccessRecord(shape.ToStored()));
                return false;
            }

            if (shape.Matches(record.Usual))
            {
                var rest = record.CancelLearned(lane);
                if (!ReferenceEquals(rest, record)) Store(url, rest);
                return false;
            }

            if (record.HasLearned(lane, shape)) return false;

            // Discarded lanes leave their entries behind. The others add theirs again with their next attempt.
            if (_suspects.Count >= SuspectsMax) _suspects.Clear();
            _suspects[lane] = new Suspect(url, shape);
            return true;
        }
    }

    /// <summary>The lane's last answer from this URL was unusual.</summary>
    public bool IsSuspect(string url, string lane)
    {
        lock (_gate) return _suspects.GetValueOrDefault(lane)?.Url == url;
    }

    /// <summary>A lane waits because the URL gives this answer.</summary>
    public bool IsBlocking(string url, SuccessShape shape)
    {
        lock (_gate) return _suspects.ContainsValue(new Suspect(url, shape));
    }

    /// <summary>From now on, the lane's unusual answer is a success.</summary>
    /// <returns>The lanes that waited because of that answer; none if this lane did not.</returns>
    public List<string> Accept(string lane)
    {
        lock (_gate)
        {
            if (!_suspects.TryGetValue(lane, out var suspect)) return [];
            var record = _records.GetValueOrDefault(suspect.Url)?.Record;
            if (record is not null) Store(suspect.Url, record.Learn(lane, suspect.Shape));

            var waiting = _suspects.Where(other => other.Value == suspect).Select(other => other.Key).ToList();
            foreach (var other in waiting) _suspects.Remove(other);
            return waiting;
        }
    }

    private void Store(string url, SuccessRecord record)
    {
        _sequence++;
        _records[url] = new StoredRecord(record, _sequence);
        _positions.Begin(new SourcePosition(new SourceKey(Component, url), _sequence, record.Write())).Release();
        if (_records.Count <= UrlsMax) return;

        var oldest = _records.MinBy(stored => stored.Value.Sequence).Key;
        _records.Remove(oldest);
        _positions.Forget(new SourceKey(Component, oldest));
    }

    private sealed record StoredRecord(SuccessRecord Record, long Sequence);

    private sealed record Suspect(string Url, SuccessShape Shape);
}
