using Weir.Node.Alerting.Evaluation;
using Weir.Protocol.Cluster;

namespace Weir.Node.Alerting.State;

/// <summary>A copy of the alerts and silences.</summary>
/// <param name="Active">Pending and firing.</param>
/// <param name="Resolved">The oldest first.</param>
/// <param name="Silences">By id, with those that have ended.</param>
internal sealed record AlertListing(
    IReadOnlyList<AlertRecord> Active, IReadOnlyList<AlertRecord> Resolved,
    IReadOnlyDictionary<string, SilenceRecord> Silences, IReadOnlyList<CountingNode> MissingNodes)
{
    public static readonly AlertListing Empty = new([], [], new Dictionary<string, SilenceRecord>(), []);

    /// <inheritdoc cref="AlertMemory.HasSeveralTenants"/>
    public bool HasSeveralTenants { get; init; }

    public bool IsSilenced(AlertRecord alert, long now) =>
        Silences.Values.Any(silence => AlertMemory.Mutes(silence, alert, now));
}
