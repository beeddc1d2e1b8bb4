using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Lines that found no place, and that their source cannot read again.</summary>
internal sealed class MissedLines : IProblemKind
{
    private const string Syslog = "loki.source.syslog";

    /// <summary>Counts files: the number of their unread lines is unknown.</summary>
    public const string FileRemoved = "file_removed";

    public IEnumerable<Problem> Find(ClusterFacts facts) => (facts.Lines?.Sources ?? [])
        .Where(source => source.Missed.Count > 0)
        .Select(source => new Problem(
            ProblemLevel.Warning, facts.Names.Of(source.Node ?? ""), $"lines of {source.Key}",
            $"components/{source.Key}",
            CauseOf(source.Missed),
            string.Join("; ", source.Missed.Select(one => RemedyFor(source.Key, one)).Distinct()),
            facts.Lines!.Since));

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found)
    {
        var missed = facts.Lines!.Sources.SelectMany(source => source.Missed).ToList();
        return missed.TrueForAll(one => one.Reason == FileRemoved) ? CauseOf(missed)
            : $"{Amount.Of(missed.Sum(one => one.Lines), "line")} could not be collected, and cannot be read again";
    }

    private static string CauseOf(IReadOnlyList<DroppedLines> missed) => missed.All(one => one.Reason == FileRemoved)
        ? $"{Amount.Of(missed.Sum(one => one.Lines), "file")} could not be read to the end after a rotation or removal"
        : $"{Amount.Of(missed.Sum(one => one.Lines), "line")} could not be collected: "
            + string.Join(", ", missed.Select(one => one.Reason));

    private static string RemedyFor(string? source, DroppedLines missed) => missed.Reason switch
    {
        "malformed" => "fix the sender: its messages are not in the format that this source expects",
        "incomplete" => "send shorter messages: parts of long ones are lost in transit",
        FileRemoved => "the node's log names the paths; keep more rotated files, readable and in the log's own folder, "
            + "plain or gzipped (logrotate: rotate, noolddir; kubelet: containerLogMaxFiles)",
        "journal_removed" => "raise journald's disk limit (SystemMaxUse=)",
        "udp_queue_full" or "udp_socket_full" => source?.StartsWith(Syslog, StringComparison.Ordinal) == true
            ? "send syslog over TCP, which supports backpressure"
                : "reduce the senders' bursts: UDP has no backpressure",
        _ => "check the node's log for a failure downstream of the source",
    };
}
