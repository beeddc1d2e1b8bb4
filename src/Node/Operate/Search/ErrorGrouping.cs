using System.Runtime.InteropServices;
using Weir.Node.Deliver.Store.Search;
using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;
using Weir.Protocol.Cluster;
using Weir.Protocol.Collections;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.Fingerprints;
using Weir.Routing.Foundation.Compatibility;

namespace Weir.Node.Operate.Search;

/// <summary>The entries of one kind of error on one node. Nodes exchange it as JSON.</summary>
internal sealed class ErrorKind
{
    /// <summary>Entries with old times in their text count as old errors only if their timestamps span less than this,
    /// as when Weir reads an existing file for the first time. If such entries keep arriving for longer, the program's
    /// clock is wrong.</summary>
    private const long FirstReadMax = 300 * UnixNanoseconds.PerSecond;

    public string Id { get; set; } = "";

    /// <summary>The id that these entries have by their former fingerprint. Null if they have several such
    /// ids.</summary>
    public string? BaseId { get; set; }

    /// <summary>The id that one of the entries has by its former kind. Null if merged kinds have different
    /// ones.</summary>
    public string? FormerId { get; set; }

    /// <summary>The former service name of these entries, or null if it is unchanged. See
    /// <see cref="ServiceName.FindFormer"/>.</summary>
    public string? FormerService { get; set; }

    /// <summary>The former name of the Kubernetes workload of the latest entry. Null outside Kubernetes, or if the name
    /// is unchanged. See <see cref="ServiceIdentity.FindFormerWorkload"/>.</summary>
    public string? FormerWorkload { get; set; }

    /// <summary>The message's words, from <see cref="Wording.Format"/>. Null if the kind must not be merged with
    /// others.</summary>
    public string? Words { get; set; }

    /// <summary>The hashes <see cref="Wording.Cause"/> (for a system error text such as "permission denied") and
    /// <see cref="Wording.PathKind"/> (for a file path that may contain spaces), as <see cref="Wording.FormatMarks"/>
    /// serialises them. Null if the message has neither.</summary>
    public string? Marks { get; set; }

    public string Tenant { get; set; } = "";

    /// <summary>The service name from which <see cref="Id"/> is computed.</summary>
    public string Service { get; set; } = "";

    /// <summary>The workload's name, or else <see cref="Service"/>.</summary>
    public string? DisplayName { get; set; }

    /// <summary>The service's Compose project or namespace. Null if unknown.</summary>
    public ServiceScope? Scope { get; set; }

    /// <summary>Whether the id in the filter's <c>error_kind=ID</c> is not this kind's own, and matches only as its
    /// former id, or as the id of its family, a broader group of similar errors.</summary>
    public bool IsRelated { get; set; }

    public string Title { get; set; } = "";

    /// <summary>The highest level of its entries.</summary>
    public LineLevel Level { get; set; }

    /// <summary>Entries in the period.</summary>
    public long Count { get; set; }

    /// <summary>Entries before the period.</summary>
    public long PreviousCount { get; set; }

    /// <summary>The part of <see cref="PreviousCount"/> from before <see cref="ErrorGrouping.GetComparisonStart"/>.
    /// These entries are too old to be used for deciding whether the error is growing.</summary>
    public long OlderCount { get; set; }

    /// <summary>A histogram of the stored entries over time. Its buckets divide the period equally.</summary>
    public long[] Trend { get; set; } = new long[PatternScan.TrendBuckets];

    /// <summary>The time of the first entry, in Unix nanoseconds. <see cref="Last"/> has the same unit.</summary>
    public long First { get; set; } = long.MaxValue;

    /// <summary>Where the first entry was written.</summary>
    public ErrorOrigin? FirstOrigin { get; set; }

    public long Last { get; set; }

    /// <summary>The latest time written in the entries' text, if all of them were old when their file was read.
    /// Otherwise 0.</summary>
    public long WrittenAt { get; set; }

    /// <summary>Whether the error occurred long before Weir read it.</summary>
    internal bool IsOld => WrittenAt > 0 && Last - First < FirstReadMax;

    /// <summary>The file of the latest entry. Set only if the service is named after its <c>job</c> label, such as
    /// <c>varlogs</c>, or has no name.</summary>
    public string? File { get; set; }

    /// <summary>The host that has <see cref="File"/>, from the stream's labels. It may be empty.</summary>
    public string? Host { get; set; }

    /// <summary>Entry counts by host label, which may be empty. Filled only if the filter names this kind.</summary>
    public Dictionary<string, long> Hosts { get; set; } = [];

    /// <summary>The latest entry, with its lines joined. Set only if the filter names this kind.</summary>
    public LineAnswer? Entry { get; set; }

    /// <summary>The fingerprint behind <see cref="BaseId"/>. Set only on the node that counts the entries.</summary>
    internal ulong Base { get; init; }

    /// <summary>The stream of the first entry. Set only on the node that counts the entries.</summary>
    internal LabelSet? FirstStream { get; set; }

    /// <inheritdoc cref="FirstStream"/>
    internal string? FirstPod { get; set; }

    /// <summary>The id of a silence that covers this kind. Set only on the node that merges the answers.</summary>
    internal string? Silence { get; set; }

    internal ErrorKey Key => new(Tenant, Scope?.Name, DisplayName, Id, IsRelated);

    /// <summary>Checks a kind from another node.</summary>
    public bool IsValid() => this is
    {
        Id: not null, Tenant: not null, Service: not null, Title.Length: <= ErrorFingerprint.TitleLengthMax,
        Level: <= LineLevel.Fatal, Count: >= 0, PreviousCount: >= 0, Trend.Length: PatternScan.TrendBuckets,
        First: >= 0, Last: >= 0, Hosts: not null, Scope: null or { Name: not null, Filter: not null },
        FirstOrigin: null or { Host: not null, Project: not null, Container: not null },
    };

    /// <summary>Updates <see cref="WrittenAt"/> for further entries. Call it before counting them.</summary>
    /// <param name="writtenAt">The time in the entries' text, or 0 if they are not old.</param>
    public void AddWritten(long writtenAt)
    {
        var hasCurrent = WrittenAt == 0 && Count + PreviousCount > 0;
        WrittenAt = hasCurrent || writtenAt <= 0 ? 0 : Math.Max(WrittenAt, writtenAt);
    }

    /// <summary>Records an entry's Compose project or namespace. If the entries of this kind need different search
    /// terms for it, <see cref="ServiceScope.Filter"/> is cleared, because no single term selects them all.</summary>
    public void AddScope(ServiceScope? scope)
    {
        Scope ??= scope;
        if (Scope?.Filter.Length > 0 && Scope != scope) Scope = Scope with { Filter = "" };
    }

    public void AddHost(string host, long count)
    {
        if (Hosts.Count < ErrorGrouping.HostsMax || Hosts.ContainsKey(host))
            CollectionsMarshal.GetValueRefOrAddDefault(Hosts, host, out _) += count;
    }
}

/// <summary>Identifies a row in the list of errors. The error's id is not enough, because an error has the same id in
/// all services of the same name, even in different tenants, Compose projects or namespaces.</summary>
internal readonly record struct ErrorKey(string Tenant, string? Scope, string? DisplayName, string Id, bool IsRelated);

/// <summary>The labels of an entry that determine which deploys concern it. A missing label is an empty
/// string.</summary>
/// <param name="Pod">Null outside Kubernetes.</param>
internal sealed record ErrorOrigin(string Host, string Project, string Container, string? Pod = null);

/// <summary>The errors of one node.</summary>
/// <param name="Unlisted">The number of entries in the period whose kinds were omitted because of a limit.</param>
/// <param name="Oldest">The time of the tenant's oldest stored line, in Unix nanoseconds.</param>
/// <param name="IsCopy">Whether the store has a copy of every line that the node sends.</param>
internal sealed record ErrorPart(IReadOnlyList<ErrorKind> Kinds, long Unlisted, long Oldest, bool IsCopy) : ErrorFlags;

/// <summary>Counts the errors of one node by kind, for a <see cref="GroupErrors"/> request. Not thread-safe.</summary>
internal sealed class ErrorGrouping(LineQuery query, GroupErrors request)
{
    /// <summary>The maximum number of kinds that a node reports. They need about 5 MB at most, which is below the
    /// message size limit.</summary>
    public const int KindsMax = 2000;

    public const int HostsMax = 100;

    /// <summary>The maximum number of rows that include their latest entry, which has up to 64 KiB. A request for one
    /// kind of error can have several rows, such as one for each tenant and each Compose project or
    /// namespace.</summary>
    private const int DetailsMax = 10;

    /// <summary>The maximum number of kinds that are counted, about 15 MB. A lower limit per service keeps one service
    /// from using them all.</summary>
    private const int CountedMax = 20_000;

    private const int CountedPerServiceMax = 2000;

    private readonly Dictionary<RowKey, ErrorKind> _kinds = [];
    private readonly Dictionary<LabelSet, ServiceScope?> _scopes = [];
    private readonly Dictionary<(LabelSet Stream, ulong Pod), string> _displayNames = [];
    private readonly Dictionary<(string Tenant, string Service), int> _kindsOfService = [];
    private readonly Dictionary<ErrorKind, ErrorEntry> _latest = [];
    private readonly DataWords _data = new();
    private long _unlisted;

    private bool HasDetails => query.Filter.ErrorKind is not null;

    public static bool IsValid(GroupErrors request) =>
        request is { SampleSeconds: >= 0 and <= PatternScan.SampleSecondsMax, HistoryFrom: >= 0 };

    /// <returns>The length of one trend bucket, in nanoseconds.</returns>
    public static long GetStep(long from, long to) => (Math.Max(from, to) - from) / PatternScan.TrendBuckets + 1;

    /// <returns>The start of the earlier time span that the period is compared with, in Unix nanoseconds.</returns>
    /// <remarks>The span is at least a day. Otherwise an error that occurs every night would count as growing each
    /// time.</remarks>
    public static long GetComparisonStart(long from, long to) =>
        Math.Max(0, from - Math.Max(TimeSpan.SecondsPerDay * UnixNanoseconds.PerSecond, to - from));

    /// <summary>Counts the errors of the period, and all earlier ones in the store.</summary>
    /// <inheritdoc cref="ILineStore.VisitErrors"/>
    public void Read(ILineStore store, CancellationToken cancel)
    {
        StoreDamageException? damage = null;
        var comparedFrom = GetComparisonStart(query.From, query.To);
        var earlier = query with { ErrorDetail = ErrorDetail.Totals };
        Visit(query with { ErrorDetail = ErrorDetail.Times }, Add);
        Visit(earlier with { From = comparedFrom, To = query.From }, Add);
        // Count the errors before the comparison span without testing the filter's words, unless the filter names one
        // kind. The words do not affect whether a kind is new, and testing them would decode every block.
        Visit(earlier with { From = 0, To = comparedFrom, IgnoresText = !HasDetails }, Add);
        foreach (var kind in HasDetails ? ListDetailed(_kinds.Values) : [])
        {
            if (_latest.GetValueOrDefault(kind)?.Timestamp == kind.Last) continue;
            Visit(query with { From = kind.Last, To = kind.Last + 1, Progress = null }, error =>
            {
                if (FindOrCreate(error) == kind) Keep(kind, error);
            });
        }

        if (damage is not null) throw damage;

        void Visit(LineQuery part, Action<ErrorEntry> visit)
        {
            try
            {
                if (part.From < part.To) store.VisitErrors(part, visit, cancel);
            }
            catch (StoreDamageException found)
            {
                damage ??= found;
            }
        }
    }

    public void Add(ErrorEntry error)
    {
        var time = Math.Max(0, error.Timestamp);
        var isSampled = request.SampleSeconds > 0;
        var isInPeriod = isSampled || time >= query.From;
        var kind = FindOrCreate(error);
        if (kind is null)
        {
            if (isInPeriod) _unlisted++;
            return;
        }

        kind.AddScope(FindScope(error));
        if (kind.WrittenAt > 0 || kind.Count + kind.PreviousCount == 0)
            kind.AddWritten(isSampled ? 0 : error.FindWrittenAt());
        if (isInPeriod) kind.Count++;
        else kind.PreviousCount += error.Count;
        if (IsOlder(error)) kind.OlderCount += error.Count;
        if (error.Identity.Base != kind.Base) kind.BaseId = null;
        if (isInPeriod && !isSampled) kind.Trend[(time - query.From) / GetStep(query.From, query.To)]++;
        if (error.Level > kind.Level) kind.Level = error.Level;
        if (error.First < kind.First)
        {
            kind.First = Math.Max(0, error.First);
            kind.FirstStream = error.Stream;
            kind.FirstPod = PodLabels.GetPod(error.Stream, error.Metadata);
        }

        kind.Last = Math.Max(kind.Last, time);
        if (time == kind.Last) kind.FormerWorkload = ServiceIdentity.FindFormerWorkload(error.Stream, error.Metadata);
        if (time == kind.Last && StreamOrigin.FindFileOfJob(error.Stream) is { } file)
        {
            kind.File = file;
            kind.Host = StreamOrigin.GetHost(error.Stream);
        }

        if (!HasDetails) return;
        kind.AddHost(StreamOrigin.GetHost(error.Stream), error.Count);
        if (time == kind.Last && error.Summary is null) Keep(kind, error);
    }

    /// <summary>Builds the node's answer. If there are too many kinds, they are picked round-robin across services, the
    /// most frequent first.</summary>
    public ErrorPart Complete(long oldest, bool isCopy)
    {
        var listed = _kinds.Values.GroupBy(kind => (kind.Tenant, kind.Service))
            .SelectMany(service => service.OrderByDescending(kind => kind.Count).Index())
            .OrderBy(one => (one.Item.Count == 0, one.Index)).Select(one => one.Item)
            .Take(KindsMax).ToList();
        foreach (var kind in ListDetailed(listed))
            if (_latest.TryGetValue(kind, out var entry)) kind.Entry = LineAnswer.Of(entry.ToWholeLine());
        foreach (var kind in listed)
        {
            if (kind.FirstStream is null) continue;
            var origin = ServiceOrigin.Read(kind.Service, kind.FirstStream);
            kind.FirstOrigin = new ErrorOrigin(
                StreamOrigin.GetHost(kind.FirstStream), origin.Project, origin.Container.TrimStart('/'),
                origin.IsOfKubernetes ? kind.FirstPod : null);
        }

        var unlisted = _unlisted + _kinds.Values.Sum(kind => kind.Count) - listed.Sum(kind => kind.Count);
        return new ErrorPart(listed, unlisted, oldest, isCopy);
    }

    private static List<ErrorKind> ListDetailed(IEnumerable<ErrorKind> kinds) =>
        [.. kinds.OrderBy(row => row.IsRelated).ThenByDescending(row => row.Last).Take(DetailsMax)];

    /// <summary>Whether the entry is older than the earlier time span that the period is compared with. See
    /// <see cref="GetComparisonStart"/>.</summary>
    private bool IsOlder(ErrorEntry error) =>
        request.SampleSeconds == 0 && Math.Max(0, error.Timestamp) < GetComparisonStart(query.From, query.To);

    private void Keep(ErrorKind kind, ErrorEntry error)
    {
        if (!_latest.TryGetValue(kind, out var latest)) latest = _latest[kind] = new ErrorEntry();
        latest.Begin(error.Stream, error.Origin, 0, error.Timestamp, error.Metadata, error.Text);
        latest.Level = error.Level;
    }

    /// <summary>Returns the row for an error, or null if a limit on the number of kinds is reached. An id in the filter
    /// can name a kind, a family (a broader group of similar errors) or both. Each gets its own row, and the node that
    /// merges the answers chooses between them.</summary>
    private ErrorKind? FindOrCreate(ErrorEntry error)
    {
        var tenant = error.Origin.Tenant;
        var id = query.Filter.ErrorKind ?? ErrorKindId.Of(error.Service, error.Identity.Kind);
        var isRelated = HasDetails && !error.Identity.Wording.HasId(error.Service, id);
        var key = new RowKey(tenant, FindScope(error)?.Name, GetDisplayName(error), id, isRelated);
        if (_kinds.TryGetValue(key, out var known)) return known;
        if (HasDetails) return TryCreate(error, key, wording: null);

        // Mask variable words such as user names, so that their variants do not use up the service's limit of kinds.
        // Rows that were created before a word was recognised as variable are combined by the node that merges the
        // answers. Old entries are not used to recognise such words, because variants that gather over weeks may be
        // different errors.
        var scope = DataWords.GetScope(tenant, error.Service);
        var wording = IsOlder(error)
            ? _data.Find(scope, error.Identity.Wording) : _data.Add(scope, error.Identity.Wording);
        key = key with { Id = ErrorKindId.Of(error.Service, wording.Fingerprint) };
        return _kinds.GetValueOrDefault(key) ?? TryCreate(error, key, wording);
    }

    private ServiceScope? FindScope(ErrorEntry error)
    {
        if (_scopes.TryGetValue(error.Stream, out var known)) return known;
        _scopes.MakeRoom(CountedMax);
        return _scopes[error.Stream] = ServiceScope.Find(error.Service, error.Stream);
    }

    private string GetDisplayName(ErrorEntry error)
    {
        var key = (error.Stream, TableHash.Of(PodLabels.GetPod(error.Metadata), 0));
        if (_displayNames.TryGetValue(key, out var known)) return known;
        _displayNames.MakeRoom(CountedMax);
        var workload = ServiceIdentity.FindWorkload(error.Stream, PodLabels.GetPod(error.Stream, error.Metadata));
        return _displayNames[key] = workload ?? error.Service;
    }

    private ErrorKind? TryCreate(ErrorEntry error, RowKey key, Wording? wording)
    {
        if (_kinds.Count >= CountedMax) return null;
        var tenant = error.Origin.Tenant;
        var service = error.Service;
        ref var ofService = ref CollectionsMarshal.GetValueRefOrAddDefault(_kindsOfService, (tenant, service), out _);
        if (ofService >= CountedPerServiceMax) return null;
        ofService++;
        var formerKind = error.GetFormerKind();
        return _kinds[key] = new ErrorKind
        {
            Id = ErrorKindId.Format(key.Id), Tenant = tenant, Service = service, IsRelated = key.IsRelated,
            Words = wording?.Format(), Marks = wording?.FormatMarks(),
            Base = error.Identity.Base, BaseId = ErrorKindId.Format(ErrorKindId.Of(service, error.Identity.Base)),
            FormerId = ErrorKindId.Format(ErrorKindId.Of(service, formerKind)),
            FormerService = ServiceName.FindFormer(error.Stream, error.Metadata),
            DisplayName = key.DisplayName, Title = error.GetTitle(),
        };
    }

    private readonly record struct RowKey(string Tenant, string? Scope, string DisplayName, ulong Id, bool IsRelated);
}
