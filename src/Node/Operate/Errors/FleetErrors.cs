using System.Globalization;
using Weir.Node.Deliver.Store.Search;
using Weir.Node.Operate.FilterCorrection;
using Weir.Node.Operate.Patterns;
using Weir.Node.Operate.Search;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.Fingerprints;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.Errors;

/// <summary>Merges the kinds of errors of all nodes for one request. The counts of a live sample are not extrapolated,
/// because one error in five seconds says nothing about a day.</summary>
internal sealed class FleetErrors(
    Participation cluster, GroupingRequest request, TimeProvider time, NodeAttribution attribution, NodeNames names)
    : FleetGrouping(cluster, request, time)
{
    /// <summary>The limit on the merged kinds of all nodes, which then use about 30 MB.</summary>
    private const int KindsMax = 50_000;

    private readonly Dictionary<ErrorKey, Merged> _kinds = [];
    private readonly LabelSets _labelSets = new();
    private readonly LineIdentities _identities = new();
    private long _unlisted;
    private long _latestStart; // the oldest line's time in the store with the shortest history

    /// <summary>Reads the deploys since a time in Unix milliseconds. Null if the caller may not see
    /// containers.</summary>
    public Func<long, Task<IDeployHistory>>? ReadDeploysAsync { get; init; }

    protected override string Command => "errors";

    protected override bool Extrapolates => false;

    /// <param name="showsDetails">The request is for one kind, which is listed even if it is before the period.</param>
    public async Task<ErrorsAnswer> GroupAsync(
        int limit, bool showsDetails, ErrorSilences silences, CancellationToken cancel)
    {
        var basis = await CollectAsync(cancel);
        if (!showsDetails) basis = MarkBypassed(basis);
        AddNotes(basis);
        MergeRelated(showsDetails);
        MergeUnscoped();
        MergeData();
        SeparateWorkloads();
        foreach (var merged in _kinds.Values) merged.Kind.Silence = silences.Find(merged.Kind);
        var ranked = _kinds.Values.Where(one => showsDetails || one.Kind.Count > 0)
            .Select(one => (one.Kind, one.ReadFrom,
                Change: ErrorChanges.Of(one.Kind, one.ReadFrom, Order.From, Order.To)))
            .OrderBy(one => one.Kind.Silence is null ? one.Change : ErrorChange.Old + 1)
            .ThenByDescending(one => one.Kind.Count).ThenByDescending(one => one.Kind.Last)
            .ThenBy(one => one.Kind.Id, StringComparer.Ordinal).ToList();
        var deploys = ranked.Count == 0 || ReadDeploysAsync is null
            ? null : await ReadDeploysAsync(ToMilliseconds(Order.Errors.HistoryFrom));
        var listed = ranked.Take(limit).Select(row => Describe(row.Kind, row.Change, showsDetails) with
        {
            Deploy = deploys?.DescribeOnset(row.Kind, row.ReadFrom),
        });
        return new ErrorsAnswer(
            [.. listed],
            ranked.Aggregate(_unlisted, (sum, one) => sum + one.Kind.Count), ranked.Count, ToMilliseconds(Order.From),
            ToMilliseconds(ErrorGrouping.GetStep(Order.From, Order.To)),
            HasStored ? ToMilliseconds(Oldest) : null, basis) { UnstoredNodes = Uncovered.Count };
    }

    /// <summary>Validates a node's answer and returns the time that it covers. A store that has lines but no errors
    /// needs no live sample.</summary>
    protected override GroupCoverage? FindCoverage(SearchPart answer, bool isSample)
    {
        if (answer.Errors is not { Kinds.Count: <= ErrorGrouping.KindsMax, Unlisted: >= 0, Oldest: >= 0 } part
            || !part.Kinds.All(kind => kind?.IsValid() == true)) return null;
        return new GroupCoverage(isSample || part.Oldest < Order.To, part.Oldest, part.IsCopy);
    }

    protected override void Add(Member node, SearchPart answer, double scale)
    {
        var part = answer.Errors!;
        _unlisted += part.Unlisted;
        if (part.Oldest < Order.To) _latestStart = Math.Max(_latestStart, part.Oldest);
        // A node that ran out of time has not read its oldest lines.
        var readFrom = answer.Problem is { Length: > 0 } ? long.MaxValue : part.Oldest;
        var history = answer.History?.IsValid() == true ? answer.History : null;
        foreach (var kind in part.Kinds)
        {
            if (!_kinds.TryGetValue(kind.Key, out var merged))
            {
                if (_kinds.Count >= KindsMax)
                {
                    _unlisted += kind.Count;
                    continue;
                }

                merged = _kinds[kind.Key] = new Merged(node);
            }

            // Use the time from which this service's own stored lines are complete. The store may hold a small
            // service's lines for much longer, and measured from those, an old error of a large service would look new.
            var storedFrom = history?.GetCompleteFrom(kind.Tenant, kind.Service) ?? 0;
            merged.ReadFrom = Math.Min(merged.ReadFrom, Math.Max(readFrom, storedFrom));
            if (part.IsCopy && kind.FirstOrigin?.Host.Length == 0)
                kind.FirstOrigin = kind.FirstOrigin with { Host = node.State.Name };
            Merge(merged.Kind, kind, node);
        }
    }

    /// <summary>Merges the kinds whose messages differ only in variable data. A single node cannot do this, because it
    /// has seen only some of the variants.</summary>
    private void MergeData()
    {
        var data = new DataWords();
        var rows = _kinds.Values.OrderBy(row => row.Kind.First).ToList();
        foreach (var kind in rows.Select(row => row.Kind))
        {
            var isRecent = kind.Count + kind.PreviousCount > kind.OlderCount;
            if (isRecent && Wording.TryParse(kind.Words, kind.Marks, out var wording))
                data.Add(DataWords.GetScope(kind.Tenant, kind.Service), wording);
        }

        foreach (var row in rows)
        {
            var kind = row.Kind;
            if (!Wording.TryParse(kind.Words, kind.Marks, out var wording)) continue;
            var masked = data.Find(DataWords.GetScope(kind.Tenant, kind.Service), wording);
            if (masked.Fingerprint == wording.Fingerprint) continue;
            _kinds.Remove(kind.Key);
            kind.Id = ErrorKindId.Format(ErrorKindId.Of(kind.Service, masked.Fingerprint));
            kind.Words = masked.Format();
            kind.Marks = masked.FormatMarks();
            AddOrMerge(row);
        }
    }

    /// <summary>Handles the kinds that match the requested error id only indirectly: through their family, a broader
    /// group of similar errors, or through their former id. They are merged like other kinds. But if a request for
    /// details also finds a kind with exactly that id in the same tenant, they are left out, so that the details agree
    /// with that kind's row in the list.</summary>
    private void MergeRelated(bool showsDetails)
    {
        var tenantsWithKind = _kinds.Keys.Where(key => !key.IsRelated).Select(key => key.Tenant).ToHashSet();
        var hasOmitted = false;
        foreach (var row in _kinds.Values.Where(row => row.Kind.IsRelated).ToList())
        {
            _kinds.Remove(row.Kind.Key);
            row.Kind.IsRelated = false;
            if (showsDetails && tenantsWithKind.Contains(row.Kind.Tenant)) hasOmitted = true;
            else AddOrMerge(row);
        }

        if (hasOmitted) Notes.Add("A search for this id also finds similar kinds, which are not counted here.");
    }

    /// <summary>Fills in the scope (the Compose project or Kubernetes namespace) of kinds that have none, if all other
    /// kinds of the same service that have a scope agree on it.</summary>
    private void MergeUnscoped()
    {
        foreach (var rows in _kinds.Values.ToLookup(row => (row.Kind.Tenant, row.Kind.Service)))
        {
            var scopes = rows.Select(row => row.Kind.Scope?.Name).OfType<string>().Distinct().ToList();
            if (scopes.Count != 1) continue;
            foreach (var row in rows.Where(row => row.Kind.Scope is null))
            {
                _kinds.Remove(row.Kind.Key);
                row.Kind.Scope = new ServiceScope(scopes[0], Filter: "");
                AddOrMerge(row);
            }
        }
    }

    /// <summary>Makes each kind's <see cref="ErrorAnswer.ScopeFilter"/> select its own workload, where several
    /// workloads in a namespace share an application label. Their errors have the same ids, so a search by id and
    /// namespace alone would also find the entries of the other workloads.</summary>
    private void SeparateWorkloads()
    {
        var scoped = _kinds.Values.Select(row => row.Kind).Where(kind => kind.Scope is not null);
        var shared = scoped.GroupBy(kind => kind.Key with { DisplayName = null }).Where(same => same.Count() > 1);
        foreach (var kind in shared.SelectMany(same => same))
        {
            var scope = kind.Scope!.Name;
            kind.Scope = new ServiceScope(scope, FilterTerms.Create("service", $"{scope}/{kind.DisplayName}"));
        }
    }

    private void AddOrMerge(Merged row)
    {
        if (_kinds.TryAdd(row.Kind.Key, row)) return;
        var merged = _kinds[row.Kind.Key];
        merged.ReadFrom = Math.Min(merged.ReadFrom, row.ReadFrom);
        var latestEntry = row.Kind.Last >= merged.Kind.Last ? row.Kind.Entry : merged.Kind.Entry;
        Merge(merged.Kind, row.Kind, row.Node);
        merged.Kind.Entry = latestEntry; // undo Merge's attribution to row.Node: this entry already names its node
    }

    private void Merge(ErrorKind sum, ErrorKind kind, Member node)
    {
        sum.BaseId = sum.Id.Length == 0 || sum.BaseId == kind.BaseId ? kind.BaseId : null;
        sum.FormerId = sum.Id.Length == 0 || sum.FormerId == kind.FormerId ? kind.FormerId : null;
        sum.IsRelated = kind.IsRelated;
        sum.AddScope(kind.Scope);
        if (sum.Words is null)
        {
            sum.Words = kind.Words;
            sum.Marks = kind.Marks;
        }

        if (kind.Last >= sum.Last)
        {
            sum.Id = kind.Id;
            sum.Tenant = kind.Tenant;
            sum.Service = kind.Service;
            sum.DisplayName = kind.DisplayName;
            sum.FormerService = kind.FormerService;
            sum.FormerWorkload = kind.FormerWorkload;
            sum.Title = kind.Title;
            sum.Last = kind.Last;
            sum.File = kind.File;
            sum.Host = kind.Host is "" ? names.Of(node.Id) : kind.Host;
            if (kind.Entry?.TryRead(new LineOrigin("", 0), 0, _labelSets) is { } found)
            {
                var line = attribution.Attribute(found, node);
                sum.Entry = LineAnswer.Of(line, names.Of(line.Origin.Node)).Identify(_identities);
            }
        }

        if (kind.Level > sum.Level) sum.Level = kind.Level;
        sum.AddWritten(kind.WrittenAt);
        sum.Count += kind.Count;
        sum.PreviousCount += kind.PreviousCount;
        sum.OlderCount += kind.OlderCount;
        if (kind.First < sum.First) sum.FirstOrigin = kind.FirstOrigin;
        sum.First = Math.Min(sum.First, kind.First);
        for (var i = 0; i < sum.Trend.Length; i++) sum.Trend[i] += kind.Trend[i];
        foreach (var (host, count) in kind.Hosts) sum.AddHost(host.Length > 0 ? host : names.Of(node.Id), count);
    }

    /// <summary>Marks the result as partial if lines bypass a node's store. Otherwise a store with only old lines would
    /// suggest that there are no errors.</summary>
    private PatternBasis MarkBypassed(PatternBasis basis)
    {
        var nodes = Misleading.Select(node => names.Of(node.Id)).Order(StringComparer.Ordinal).ToList();
        if (nodes.Count == 0) return basis;
        var others = nodes.Count > 1 ? $" (and {nodes.Count - 1} more)" : "";
        var reason = $"the store of node {nodes[0]}{others} does not get all lines, because they are delivered "
            + $"elsewhere: start the nodes that read them with {OwnPod.StoreCopySetting}";
        return basis with { Searched = basis.Searched! with { Missing = [.. basis.Searched.Missing, reason] } };
    }

    private void AddNotes(PatternBasis basis)
    {
        if (HasStored)
        {
            Notes.Add(
                $"The oldest stored line is from {Format(Oldest)}, so an error can be older than its first time.");
            if (_latestStart - Math.Max(Oldest, Order.From) > ErrorGrouping.GetStep(Order.From, Order.To))
                Notes.Add($"The stored lines of some nodes begin as late as {Format(_latestStart)}.");
        }
        else if (basis.Source == "store" && HasAllStores && basis.Searched?.History is not [_, ..])
            Notes.Add($"No lines are stored. To keep a copy, start with {OwnPod.StoreCopySetting}.");

        if (_unlisted > 0)
        {
            Notes.Add($"There are too many kinds to list: {Amount.Of(_unlisted, "error")} in none of them, so counts "
                + "and marks can be wrong. Narrow the filter or the period.");
        }
    }

    private static ErrorAnswer Describe(ErrorKind kind, ErrorChange change, bool showsDetails)
    {
        var mark = change switch { ErrorChange.New => "new", ErrorChange.Growing => "growing", _ => "" };
        var answer = new ErrorAnswer(
            kind.Id, kind.DisplayName!, kind.Tenant, kind.Title, LineLevels.NameOf(kind.Level), kind.Count,
            kind.PreviousCount, kind.Trend, ToMilliseconds(kind.First), ToMilliseconds(kind.Last), mark,
            Silence: kind.Silence)
        {
            Host = kind.Host, File = kind.File, WrittenMs = kind.IsOld ? ToMilliseconds(kind.WrittenAt) : null,
            Scope = kind.Scope?.Name, ScopeFilter = kind.Scope?.Filter,
        };
        if (!showsDetails) return answer;
        var hosts = kind.Hosts.OrderByDescending(host => host.Value).ThenBy(host => host.Key, StringComparer.Ordinal);
        return answer with
        {
            Hosts = [.. hosts.Select(host => new ErrorHost(host.Key, host.Value))], Entry = kind.Entry,
        };
    }

    private static long ToMilliseconds(long nanoseconds) => nanoseconds / UnixNanoseconds.PerMillisecond;

    private static string Format(long nanoseconds) =>
        UnixNanoseconds.ToTime(nanoseconds).ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);

    private sealed class Merged(Member node)
    {
        /// <summary>The first node that reported the kind.</summary>
        public Member Node => node;

        public ErrorKind Kind { get; } = new();

        /// <summary>The earliest time from which a store with this kind of error was read in full, in Unix
        /// nanoseconds.</summary>
        public long ReadFrom { get; set; } = long.MaxValue;
    }
}
