using System.Globalization;
using System.Text.Json.Serialization;
using Weir.Node.Deliver.Store.Search;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Foundation.Compatibility;

namespace Weir.Node.Operate.Search;

/// <summary>A line as the API shows it.</summary>
/// <param name="Timestamp">Nanoseconds since the Unix epoch, as text: JSON readers round such numbers.</param>
/// <param name="Node">The id of the node that the line belongs to.</param>
/// <param name="State"><c>delivered</c>, <c>waiting</c> or <c>refused</c>. A line from a live tail has
/// <c>read</c>.</param>
/// <param name="Fields">Structured metadata, and what stages have extracted.</param>
/// <param name="Source">Its container, file or systemd unit; "" when no label names one.</param>
/// <param name="IsContext">Whether the line is returned only as context for a matching line.</param>
/// <param name="Entry">The id that all lines of an entry share. Null unless entries were requested.</param>
/// <param name="Exception">The line that names the entry's exception. A search sets it on the entry's first line. A
/// live tail can receive an entry in several parts, and sets it on the last line of each.</param>
internal sealed record LineAnswer(
    string Timestamp, string Line, IReadOnlyDictionary<string, string> Labels, string Node, string NodeName = "",
    string Tenant = "", string State = "read", string Level = "", string Service = "",
    IReadOnlyDictionary<string, string>? Fields = null, int CutBytes = 0, string Source = "",
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool IsContext = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Entry = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Exception = null)
{
    private static readonly string[] States = ["delivered", "waiting", "refused"];

    /// <summary>The service's name for display. <see cref="Identify"/> sets it, along with the scope, pod, file and
    /// host.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? DisplayName { get; init; }

    /// <summary>The service's Compose project or namespace.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Scope { get; init; }

    /// <summary>The pod's name, from the line's labels or structured metadata.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Pod { get; init; }

    /// <summary>The line's file. Set only if the service is named after its <c>job</c> label, such as <c>varlogs</c>,
    /// or has no name.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? File { get; init; }

    /// <summary>The host that has <see cref="File"/>, from the stream's labels.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Host { get; init; }

    public static LineAnswer Of(FoundLine line, string nodeName = "") => new(
        line.Timestamp.ToString(CultureInfo.InvariantCulture), line.Text, MapOf(line.Stream.Labels), line.Origin.Node,
        nodeName, line.Origin.Tenant, States[(int)line.Origin.State], LineLevels.NameOf(line.Level),
        ServiceName.Of(line.Stream), MapOf([.. line.Fields]), line.CutBytes, StreamOrigin.GetSource(line.Stream));

    public LineAnswer Identify(LineIdentities identities)
    {
        var identity = identities.Get(Labels, Fields?.GetValueOrDefault(PodLabels.Pod) ?? "");
        return this with
        {
            DisplayName = identity.DisplayName, Scope = identity.Scope, Pod = identity.Pod, File = identity.File,
            Host = identity.Host,
        };
    }

    public bool SharesEntryWith(LineAnswer? other) =>
        Entry is not null && Entry == other?.Entry && Node == other.Node && Tenant == other.Tenant;

    /// <returns>The timestamp in Unix nanoseconds, or -1 if it is invalid.</returns>
    public long ReadTime() =>
        long.TryParse(Timestamp, NumberStyles.None, CultureInfo.InvariantCulture, out var time) ? time : -1;

    /// <summary>Converts a line that another node has sent.</summary>
    /// <returns>Null if the line is malformed.</returns>
    public FoundLine? TryRead(LineOrigin origin, int index, LabelSets labelSets)
    {
        var state = Array.IndexOf(States, State);
        if (this is not { Line: not null, Labels: not null, Tenant: not null, Level: not null, Fields: not null }
            || state < 0 || ReadTime() < 0 || Labels.Concat(Fields!).Any(label => label.Value is null)) return null;
        return new FoundLine(
            ReadTime(), labelSets.Of(Labels), Line, LineLevels.Parse(Level),
            origin with { Tenant = Tenant, State = (LineState)state }, index)
        {
            Fields = [.. Fields!.Select(field => new Label(field.Key, field.Value))], CutBytes = CutBytes,
        };
    }

    // A name may come twice in metadata: the last one counts, as in Loki.
    private static Dictionary<string, string> MapOf(ReadOnlySpan<Label> labels)
    {
        var map = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in labels) map[name] = value;
        return map;
    }
}

/// <param name="Errors">Lines at the level error or above.</param>
internal sealed record LabelCount(string Name, string Value, long Lines, long Errors)
{
    /// <summary>Lists the most frequent labels, each with its most frequent values.</summary>
    public static List<LabelCount> ListOf(LineCounts counts) =>
    [
        .. counts.Labels.GroupBy(label => label.Key.Name, StringComparer.Ordinal)
            .OrderByDescending(name => name.Sum(label => label.Value.Lines))
            .ThenBy(name => name.Key, StringComparer.Ordinal).Take(SearchLimits.LabelsMax)
            .SelectMany(name => name.OrderByDescending(label => label.Value.Lines)
                .ThenBy(label => label.Key.Value, StringComparer.Ordinal).Take(SearchLimits.LabelsMax))
            .Select(label => new LabelCount(label.Key.Name, label.Key.Value, label.Value.Lines, label.Value.Errors)),
    ];
}

/// <param name="Scope">The service's Compose project or namespace. Empty if it has none.</param>
internal sealed record ServiceCount(string Service, string Scope, long Lines)
{
    /// <returns>The services with most lines, each once.</returns>
    public static List<ServiceCount> Merge(IEnumerable<ServiceCount> counts) =>
    [
        .. counts.AggregateBy(count => (count.Service, count.Scope), 0L, (sum, count) => unchecked(sum + count.Lines))
            .Select(sum => new ServiceCount(sum.Key.Service, sum.Key.Scope, sum.Value))
            .OrderByDescending(count => count.Lines).ThenBy(count => count.Service, StringComparer.Ordinal)
            .Take(SearchLimits.LabelsMax),
    ];

    public static List<ServiceCount> ListOf(LineCounts counts) =>
        Merge(counts.Services.Select(count => new ServiceCount(count.Service.Name, count.Service.Scope, count.Lines)));
}

/// <summary>One node's answer to a search.</summary>
/// <param name="IsDone">False while the search is still running. The caller must then poll again.</param>
/// <param name="Problem">Why the node could not search all its lines. Empty if it searched them all.</param>
/// <param name="Levels">The numbers of lines by <see cref="LineLevel"/> and time bucket.</param>
/// <param name="Hosts">The numbers of lines by the host that their labels name.</param>
/// <param name="Feed">Which lines reach the node's embedded store. Null if it has no store.</param>
/// <param name="TraceLines">See <see cref="LineCounts.TraceLines"/>.</param>
/// <param name="ExpiresAfterSeconds">The age limit of the node's local copy if lines of the period have expired,
/// otherwise 0.</param>
/// <param name="BeginsLater">Whether all of the node's stored lines are newer than the period.</param>
/// <param name="Gaps">The parts of the period that were not stored.</param>
internal sealed record SearchPart(
    bool IsDone, bool HasStore = false, string Problem = "", IReadOnlyList<LineAnswer>? Lines = null,
    bool HasMore = false, IReadOnlyList<long[]>? Levels = null, IReadOnlyList<LabelCount>? Labels = null,
    IReadOnlyList<NodeCount>? Hosts = null, PatternPart? Patterns = null, ErrorPart? Errors = null,
    StoreFeed? Feed = null, long[]? TraceLines = null, StoreHistory? History = null, bool HasNoSources = false,
    uint ExpiresAfterSeconds = 0, bool BeginsLater = false, IReadOnlyList<StoreGap>? Gaps = null,
    IReadOnlyList<ServiceCount>? Services = null) : SearchFlags;

/// <summary>How much of the fleet a search covered.</summary>
/// <param name="Nodes">The number of nodes that answered.</param>
/// <param name="Stores">How many of the answering nodes keep delivered lines.</param>
/// <param name="IsHostAlone">Whether only one host of a fleet was searched, because the request had no operator
/// token.</param>
/// <param name="Missing">Which nodes were not searched, or not wholly, and why.</param>
internal sealed record SearchReach(int Nodes, int Stores, bool IsHostAlone, IReadOnlyList<string> Missing)
{
    public bool IsPartial => Missing.Count > 0;

    /// <summary>Notes on the stores that do not cover the whole period.</summary>
    public IReadOnlyList<string>? History { get; init; }

    /// <summary>The nodes without a store that need none, because they read no logs.</summary>
    public int NodesWithoutSources { get; init; }
}

/// <param name="HasMore">There may be lines beyond the last one.</param>
/// <param name="LastMatch">If entries were requested: the timestamp at which the next page begins.</param>
internal sealed record LinesAnswer(
    IReadOnlyList<LineAnswer> Lines, bool HasMore, SearchReach Searched,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? LastMatch = null)
{
    /// <summary>Groups consecutive lines by their entry. Without entries, each line is a group.</summary>
    public List<List<LineAnswer>> GroupEntries()
    {
        var entries = new List<List<LineAnswer>>();
        foreach (var line in Lines)
        {
            if (entries.Count == 0 || !line.SharesEntryWith(entries[^1][0])) entries.Add([]);
            entries[^1].Add(line);
        }

        return entries;
    }
}

internal sealed record NodeCount(string Id, string Name, long Lines);

/// <param name="FromMs">Where the first bucket begins, since the Unix epoch.</param>
/// <param name="Levels">The lines in each bucket, for the levels that have some.</param>
/// <param name="TraceLines">See <see cref="LineCounts.TraceLines"/>.</param>
internal sealed record CountsAnswer(
    long FromMs, long StepMs, int Buckets, long Lines, IReadOnlyDictionary<string, long[]> Levels,
    IReadOnlyList<LabelCount> Labels, IReadOnlyList<NodeCount> Nodes, SearchReach Searched,
    long[]? TraceLines = null, IReadOnlyList<ServiceCount>? Services = null);
