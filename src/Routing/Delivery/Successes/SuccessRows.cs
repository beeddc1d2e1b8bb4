using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Successes;

/// <param name="ChangedAtMs">Unix milliseconds. Of two rows with the same key, the later one wins.</param>
internal sealed record SuccessRow(string Key, string Text, long ChangedAtMs)
{
    /// <summary>The parsed text; null for rows that hold something else.</summary>
    public SuccessRecord? Record { get; } = SuccessRecord.Read(Text);
}

/// <summary>The durable table behind a <see cref="SuccessHistory"/>, which guards it with its lock. It writes only
/// when a row changes.</summary>
/// <seealso href="docs/formats/successes.md"/>
internal sealed class SuccessRows
{
    /// <summary>The most rows. A URL has up to five. A URL that is evicted while in use is recorded again with its next
    /// success.</summary>
    private const int RowsMax = 4000;

    private const string Component = "endpoint successes";
    private const string Version = "2 ";
    private const string ExemptSuffix = "/upgraded";

    private readonly ISourcePositions _positions;
    private readonly TimeProvider _time;
    private readonly Dictionary<string, SuccessRow> _rows = [];
    private Action<SuccessRow>? _share;
    private long _changedAtMs;
    // Caches the last lookup until a row changes, because each request to an endpoint repeats it.
    private (KnownUrl? Url, UrlFacts Facts) _last;

    public SuccessRows(ISourcePositions positions, TimeProvider time)
    {
        _positions = positions;
        _time = time;
        foreach (var position in positions.List(Component))
        {
            _rows[position.Source.Key] = new SuccessRow(position.Source.Key, position.Context, position.Offset);
            _changedAtMs = Math.Max(_changedAtMs, position.Offset);
        }
    }

    public UrlFacts Read(KnownUrl url)
    {
        if (url != _last.Url) _last = (url, LookUp(url));
        return _last.Facts;
    }

    /// <returns>False if the flag already had this value.</returns>
    public bool TrySetFlagged(KnownUrl url, bool isFlagged)
    {
        if (Read(url).IsFlagged == isFlagged) return false;
        Set($"{url.Key}/flagged", Version + (isFlagged ? "true" : "false"));
        return true;
    }

    public void SetRecord(KnownUrl url, SuccessRecord record) => Set(url.Key, record.Write());

    public void SetEndpoint(KnownUrl url, SuccessShape shape) =>
        Set($"{url.EndpointKey}/endpoint", new SuccessRecord(shape.ToStored()).Write());

    public void SetTest(KnownUrl url, UrlTest test) => Set($"{url.Key}/test", Version + test);

    public void SetExempt(KnownUrl url) => Set(url.Key + ExemptSuffix, Version + "true");

    /// <summary>Passes the present rows and every later change to a callback, for sharing with the other
    /// writers.</summary>
    public void ShareWith(Action<SuccessRow> share)
    {
        _share = share;
        foreach (var row in _rows.Values.ToList()) share(row);
    }

    /// <summary>Applies a row that the writers have agreed on, unless this node's row is newer.</summary>
    public void Merge(SuccessRow row)
    {
        var own = _rows.GetValueOrDefault(row.Key);
        if (own is null || (row.ChangedAtMs >= own.ChangedAtMs && row.Text != own.Text)) Store(row);
        _changedAtMs = Math.Max(_changedAtMs, row.ChangedAtMs);
    }

    private UrlFacts LookUp(KnownUrl url)
    {
        var former = _rows.GetValueOrDefault($"{url.EndpointKey}/endpoint")?.Record?.Usual;
        var text = _rows.GetValueOrDefault($"{url.Key}/test")?.Text ?? "";
        var test = UrlTest.None;
        if (text.StartsWith(Version, StringComparison.Ordinal)) _ = Enum.TryParse(text[Version.Length..], out test);

        // Ignore a recorded free-form body such as "OK", because any website can return it.
        if (former?.Body == SuccessBody.Other) former = null;
        return new UrlFacts(
            _rows.GetValueOrDefault(url.Key)?.Record, former, test, _rows.ContainsKey(url.Key + ExemptSuffix))
        {
            IsFlagged = _rows.GetValueOrDefault($"{url.Key}/flagged")?.Text == Version + "true",
        };
    }

    private void Set(string key, string text)
    {
        if (_rows.GetValueOrDefault(key)?.Text == text) return;
        _changedAtMs = Math.Max(_changedAtMs + 1, _time.GetUtcNow().ToUnixTimeMilliseconds());
        var row = new SuccessRow(key, text, _changedAtMs);
        Store(row);
        _share?.Invoke(row);
    }

    private void Store(SuccessRow row)
    {
        _last = default;
        _rows[row.Key] = row;
        _positions.Begin(new SourcePosition(new SourceKey(Component, row.Key), row.ChangedAtMs, row.Text)).Release();
        if (_rows.Count <= RowsMax) return;

        var oldest = _rows.Values.MinBy(stored => stored.ChangedAtMs)!.Key;
        _rows.Remove(oldest);
        _positions.Forget(new SourceKey(Component, oldest));
    }
}
