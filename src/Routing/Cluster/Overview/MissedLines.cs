using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Lines that found no place, and that their source cannot read again.</summary>
internal sealed class MissedLines : IProblemKind
{
    private const string Syslog = "loki.source.syslog";

    public IEnumerable<Problem> Find(ClusterFacts facts) => (facts.Lines?.Sources ?? [])
        .Where(source => source.Missed.Count > 0)
        .Select(source => new Problem(
            ProblemLevel.Warning, facts.Names.Of(source.Node ?? ""), $"lines of {source.Key}",
            $"components/{source.Key}",
            $"{Amount.Of(source.Missed.Sum(one => one.Lines), "line")} came and found no place: "
                + string.Join(", ", source.Missed.Select(one => one.Reason)),
            string.Join("; ", source.Missed.Select(one => RemedyFor(source.Key, one)).Distinct()),
            facts.Lines!.Since));

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found)
    {
        var lines = facts.Lines!.Sources.Sum(source => source.Missed.Sum(one => one.Lines));
        return $"{Amount.Of(lines, "line")} found no place, and cannot be read again";
    }

    private static string RemedyFor(string? source, DroppedLines missed) => missed.Reason switch
    {
        "malformed" => "correct what sends them: it is not in the format of this source",
        "incomplete" => "let the sender write shorter messages: parts of long ones are lost on the way",
        "journal_removed" => "give journald more room (SystemMaxUse=)",
        "udp_queue_full" or "udp_socket_full" => source?.StartsWith(Syslog, StringComparison.Ordinal) == true
            ? "send syslog over TCP, which waits" : "let its senders send less at once: UDP does not wait",
        _ => "look into the log: it says what failed behind the source",
    };
}
