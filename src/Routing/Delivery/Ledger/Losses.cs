using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Delivery.Ledger;

/// <summary>Distinguishes losses from data that a rule drops on purpose, and creates the fault for each
/// reason.</summary>
internal static class Losses
{
    /// <summary>The reason for a file that was removed before it was read to its end. It counts files, because the
    /// number of unread lines is unknown.</summary>
    public const string FileRemoved = "file_removed";

    // These reasons count whole logs, because the number of their unread lines is unknown.
    public const string ContainerLogRemoved = "container_log_removed";
    public const string ContainerLogDamaged = "container_log_damaged";
    public const string PodLogRemoved = "pod_log_removed";

    // Losses of the spool itself, which are not outcomes in the ledger.
    public const string FragmentsDamaged = "fragments_damaged";
    public const string HeldDamaged = "held_damaged";
    public const string IndexDamaged = "index_damaged";
    public const string LettersEvicted = "letters_evicted";

    // Possible losses, which the node that pushed the lines reports.
    public const string NoProof = "no_proof";
    public const string NoProofAmidRejections = "no_proof_amid_rejections";
    public const string NoProofOfTraces = "no_proof_of_traces";

    private const string RetriedPrefix = "retried_";

    /// <summary>Whether the reason is that of a note about entries that count as delivered.</summary>
    public static bool IsNote(string reason) =>
        reason == NoProofOfTraces || IsAuditable(reason) || reason.StartsWith(RetriedPrefix, StringComparison.Ordinal);

    /// <summary>The reason of the note about entries that were sent again after a rejection.</summary>
    public static string GetRetryReason(RetryCause cause) => RetriedPrefix + cause.Code;

    public static bool IsAuditable(string reason) => reason is NoProof or NoProofAmidRejections;

    /// <param name="reason">Why a destination dropped data.</param>
    public static bool IsLoss(string reason) => reason is DropReason.BacklogFull or DropReason.QueueIsFull
        or DropReason.TooOld or DropReason.StreamLimited or DropReason.NoLabels or DropReason.NoEndpoint;

    /// <returns>Null if this outcome of the ledger is not a loss.</returns>
    public static string? FindReason(string component, string outcome)
    {
        if (outcome.StartsWith(LedgerOutcome.MissedPrefix, StringComparison.Ordinal))
            return outcome[LedgerOutcome.MissedPrefix.Length..];
        // Drops of loki.process are never losses: users choose a stage's reason, and may reuse one of a destination's.
        return outcome.StartsWith(LedgerOutcome.DroppedPrefix, StringComparison.Ordinal)
            && !component.Contains("loki.process.", StringComparison.Ordinal)
            && outcome[LedgerOutcome.DroppedPrefix.Length..] is var reason && IsLoss(reason) ? reason : null;
    }

    public static Fault CreateFault(string component, string reason, long count)
    {
        var cause = Array.Find(RetryCause.All, known => GetRetryReason(known) == reason);
        if (cause is not null) return cause.AddTo(RejectionFaults.Retried.Create(component)).With("count", count);

        var kind = reason switch
        {
            "malformed" => LossFaults.Malformed,
            "incomplete" => LossFaults.Incomplete,
            "journal_removed" => LossFaults.JournalRemoved,
            "journal_damaged" => LossFaults.JournalDamaged,
            "udp_queue_full" or "udp_socket_full" => LossFaults.UdpOverflow,
            FileRemoved => LossFaults.FileRemoved,
            ContainerLogRemoved => DockerFaults.LogRemoved,
            ContainerLogDamaged => DockerFaults.LogDamaged,
            PodLogRemoved => KubernetesFaults.LogRemoved,
            FragmentsDamaged => LossFaults.Damaged,
            HeldDamaged => LossFaults.HeldDamaged,
            IndexDamaged => LossFaults.IndexDamaged,
            LettersEvicted => LossFaults.DeadLettersEvicted,
            NoProofOfTraces => LossFaults.TracesUnverified,
            NoProof => LossFaults.Unverified,
            NoProofAmidRejections => LossFaults.UnverifiedAmidRejections,
            DropReason.BacklogFull => LossFaults.BacklogDropped,
            _ => IsLoss(reason) ? LossFaults.Dropped : LossFaults.NotCollected,
        };
        return kind.Create(component).With("count", count).With("reason", reason)
            .With(reason, kind == LossFaults.Dropped)
            .With("is_syslog", component.Contains("loki.source.syslog.", StringComparison.Ordinal));
    }
}
