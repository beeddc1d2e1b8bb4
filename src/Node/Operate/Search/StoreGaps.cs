using System.Globalization;
using System.Text;
using Weir.Node.Deliver.Store;
using Weir.Node.Deliver.Store.Search;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Time;

namespace Weir.Node.Operate.Search;

/// <summary>A period whose lines did not all reach a node's store, in ns since the epoch. Nodes exchange it as JSON.
/// </summary>
/// <param name="From">0 for the time before the local copy began.</param>
internal sealed record StoreGap(long From, long To)
{
    public string Describe(string node) => From <= 0
        ? $"The copy in the embedded store of {node} began at {SearchProgress.Format(To)}, and lacks earlier lines."
        : $"The store of {node} did not get all lines between {SearchProgress.Format(From)} and "
            + $"{SearchProgress.Format(To)}.";
}

/// <summary>Records the periods in which a node sent lines without storing them. Downtime is not a gap, because the
/// node reads those lines later. Thread-safe.</summary>
/// <seealso href="docs/formats/store-blocks.md"/>
internal sealed class StoreGaps
{
    /// <summary>The maximum number of gaps. Beyond it, the oldest are merged, except the first, which can mark the
    /// start of the copy.</summary>
    public const int GapsMax = 32;

    private const string Header = "weir-store-gaps 1";
    private const string WithoutStore = "none", WithStore = "store", WithCopy = "copy";

    /// <summary>Gaps that are closer together than this are merged.</summary>
    private const long DistanceMin = 60 * UnixNanoseconds.PerSecond;

    /// <summary>When a node changes from its own store to a copy, the time since the store's newest line counts as a
    /// gap if it is longer than this many nanoseconds, because the lines may have gone elsewhere meanwhile.</summary>
    private const long IdleMin = 600 * UnixNanoseconds.PerSecond;

    private readonly Lock _gate = new();
    private readonly string _path;
    private readonly List<StoreGap> _gaps = [];
    private string _mode = "";
    private long _startedAt;
    private string _saved = "";

    /// <summary>Records how this run stores its lines. A node that never had a store gets no file.</summary>
    /// <param name="store">Null if this run has none.</param>
    /// <param name="isFirstRun">Neither this node nor a collector that it replaces has sent lines before.</param>
    public StoreGaps(string folder, LogStore? store, bool isCopy, DateTimeOffset startedAt, bool isFirstRun = false)
    {
        var now = UnixNanoseconds.Of(startedAt);
        var storePath = store?.Catalog.Path ?? Path.Combine(folder, "store.db");
        _path = storePath + "-gaps";
        if (isFirstRun && isCopy) _mode = WithCopy; // no lines precede this copy, so it has no initial gap
        if (!File.Exists(storePath)) return;
        if (store?.Recovery.IsNew != true) Load();
        if (store is not null) AddPreviousRun(store, isCopy, now);
        if (store is not null || _mode != WithoutStore) _startedAt = now;
        _mode = store is null ? WithoutStore : isCopy ? WithCopy : WithStore;
        Save();
    }

    /// <param name="from">Inclusive.</param>
    public List<StoreGap> List(long from, long to)
    {
        lock (_gate) return _gaps.FindAll(gap => Math.Max(gap.From, from) < Math.Min(gap.To, to));
    }

    /// <summary>Records a gap in memory. <see cref="Save"/> writes it to disk.</summary>
    public void Add(long from, long to)
    {
        lock (_gate)
        {
            // Merge with a nearby gap, except the one before the copy began (From is 0), which has its own message.
            var near = _gaps.FindIndex(
                gap => gap.From > 0 && from - gap.To < DistanceMin && gap.From - to < DistanceMin);
            if (near >= 0) _gaps[near] = new StoreGap(Math.Min(from, _gaps[near].From), Math.Max(to, _gaps[near].To));
            else _gaps.Add(new StoreGap(from, to));
            if (_gaps.Count <= GapsMax) return;
            _gaps[1] = new StoreGap(Math.Min(_gaps[1].From, _gaps[2].From), Math.Max(_gaps[1].To, _gaps[2].To));
            _gaps.RemoveAt(2);
        }
    }

    /// <summary>Writes the file if anything has changed. One caller at a time.</summary>
    public void Save()
    {
        var gaps = List(long.MinValue, long.MaxValue).Select(gap => $"gap {gap.From} {gap.To}\n");
        var text = $"{Header}\nrun {_mode} {_startedAt}\n{string.Concat(gaps)}";
        try
        {
            if (text != _saved) WholeFile.ReplaceBytes(_path, Encoding.UTF8.GetBytes(text), WholeFile.Private);
            _saved = text;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // Searches use the gaps in memory, and the next call tries again. A full disk is reported separately.
        }
    }

    private static long ParseTime(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var time) ? time : 0;

    private void AddPreviousRun(LogStore store, bool isCopy, long now)
    {
        if (_mode == WithoutStore) Add(_startedAt, now);
        if (!isCopy || _mode == WithCopy) return;
        if (_mode == WithStore && store.Catalog.Bytes > 0)
        {
            var newest = store.Catalog.List().Max(part => part.Newest);
            if (newest < _startedAt || now - newest > IdleMin) Add(newest + 1, now);
        }

        if (_gaps.Exists(gap => gap.From == 0)) return;
        _gaps.Insert(0, new StoreGap(0, Math.Min(now, store.FindOldest(null, includesReserve: true))));
    }

    private void Load()
    {
        try
        {
            var lines = File.ReadAllLines(_path);
            if (lines.FirstOrDefault() != Header) return;
            foreach (var words in lines.Select(line => line.Split(' ')))
            {
                if (words is ["gap", var from, var to]) Add(ParseTime(from), ParseTime(to));
                if (words is not ["run", var mode, var startedAt]) continue;
                _mode = mode;
                _startedAt = ParseTime(startedAt);
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // Without the file, the copy counts as having begun with its oldest line.
        }
    }
}
