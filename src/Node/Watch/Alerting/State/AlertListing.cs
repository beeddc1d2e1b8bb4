using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Alerting.State;

/// <summary>A copy of the alerts and silences.</summary>
/// <param name="Active">The pending and firing alerts.</param>
/// <param name="Resolved">The resolved alerts, oldest first.</param>
/// <param name="Silences">The silences by id, including those that have ended.</param>
internal sealed record AlertListing(
    IReadOnlyList<AlertRecord> Active, IReadOnlyList<AlertRecord> Resolved,
    IReadOnlyDictionary<string, SilenceRecord> Silences, IReadOnlyList<CountingNode> MissingNodes)
{
    public static readonly AlertListing Empty = new([], [], new Dictionary<string, SilenceRecord>(), []);

    /// <inheritdoc cref="AlertMemory.HasSeveralTenants"/>
    public bool HasSeveralTenants { get; init; }

    /// <summary>New errors, the oldest first.</summary>
    public IReadOnlyList<AlertRecord> Events { get; init; } = [];

    /// <summary>The <c>new</c> rules that are in their first hour, and when that ends.</summary>
    public IReadOnlyList<(string Name, long Until)> Learning { get; init; } = [];

    /// <summary>The number of new kinds of errors that were not announced, because their service has reached its hourly
    /// limit. The service's next summary message counts them.</summary>
    public long WithheldKinds { get; init; }

    /// <summary>Returns a listing with only the findings of host checks, for a node without alerting settings. Any
    /// other alerts there are left over from settings that were removed.</summary>
    public AlertListing SelectFindings() => Empty with
    {
        Active = [.. Active.Where(HostCheckKind.IsFinding)], Resolved = [.. Resolved.Where(HostCheckKind.IsFinding)],
    };

    public bool IsSilenced(AlertRecord alert, long now) =>
        Silences.Values.Any(silence => AlertMemory.Mutes(silence, alert, now));
}
