using System.Text;
using Weir.Protocol.Checksums;
using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Writers;

/// <summary>One writer's table of cluster decisions, such as paused lanes, tenant limits, and enrolled and revoked
/// hosts. Writers that have received the same decisions have the same table, regardless of their order.
/// Thread-safe.</summary>
/// <remarks>This table is authoritative: a writer acts on nothing else. Akka's Distributed Data, the direct exchange
/// over gRPC and the journal only carry decisions into it, and the same merge rule applies to all three.</remarks>
internal sealed class Decisions(TimeProvider time)
{
    /// <summary>The number of groups into which decisions are split. Gossip sends whole groups; with 100,000 hosts,
    /// each has 100 KiB.</summary>
    public const int GroupCount = 64;

    /// <summary>The number of rollouts that are kept. A new rollout replaces the records of the oldest.</summary>
    public const int RolloutsMax = 50;

    /// <summary>The maximum size of the decisions in one message. A writer accepts messages of up to 128 KiB.</summary>
    private const int PageBytesMax = 96 << 10;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, ClusterDecision> _all = new(StringComparer.Ordinal);

    /// <summary>Raised outside the lock when a decision has taken effect.</summary>
    public event Action<ClusterDecision>? Changed;

    /// <summary>Raised when a host's record is removed. It runs under the lock, so that a new record cannot overtake
    /// it.</summary>
    public event Action<ClusterDecision>? Expired;

    public IReadOnlyList<ClusterDecision> All
    {
        get
        {
            lock (_gate) return [.. _all.Values];
        }
    }

    /// <summary>Returns the key of a decision, such as <c>host/ID</c>. Only one decision per subject is kept.</summary>
    public static string SubjectOf(ClusterDecision decision) => decision.WhatCase switch
    {
        ClusterDecision.WhatOneofCase.Lane => $"lane/{decision.Lane.Id}",
        ClusterDecision.WhatOneofCase.Tenant => $"tenant/{decision.Tenant.Name}",
        ClusterDecision.WhatOneofCase.Enrolled => $"host/{decision.Enrolled.Id}",
        ClusterDecision.WhatOneofCase.Revoked => $"host/{decision.Revoked.Id}",
        ClusterDecision.WhatOneofCase.Writer => $"writer/{decision.Writer.Id}",
        ClusterDecision.WhatOneofCase.Token => $"token/{decision.Token.Id}",
        ClusterDecision.WhatOneofCase.Action => $"action/{decision.Action.WriterId}/{decision.Action.Place}",
        ClusterDecision.WhatOneofCase.Success => $"success/{decision.Success.Key}",
        ClusterDecision.WhatOneofCase.Expired => HostExpiry.GetSubject(decision.Expired.Group),
        // One subject per state, so that the progress of a rollout never overwrites its rollback.
        ClusterDecision.WhatOneofCase.Rollout =>
            $"rollout/{decision.Rollout.Number % RolloutsMax}/{(int)decision.Rollout.State}",
        ClusterDecision.WhatOneofCase.DisplacedRollout => GetDisplacedSubject(decision.DisplacedRollout.Number),
        ClusterDecision.WhatOneofCase.Moved =>
            $"moved/{decision.Moved.From}{(decision.Moved.HasTenant ? $"/{decision.Moved.Tenant}" : "")}",
        _ => $"newer/{decision.AtMs}", // from a later version: kept and passed on
    };

    public static string GetDisplacedSubject(long rolloutNumber) => $"displaced/{rolloutNumber % RolloutsMax}";

    /// <param name="other">A decision about the same subject, or null if there is none.</param>
    public static bool Wins(ClusterDecision one, ClusterDecision? other)
    {
        if (other is null) return true;
        var order = (IsRevocation(one), one.AtMs).CompareTo((IsRevocation(other), other.AtMs));
        // Break ties within one millisecond deterministically, so that all writers choose the same decision.
        return order > 0
            || (order == 0 && !one.Equals(other) && string.CompareOrdinal(one.ToString(), other.ToString()) > 0);
    }

    public static int GetGroup(string subject) => (int)(Crc32C.Of(Encoding.UTF8.GetBytes(subject)) % GroupCount);

    /// <summary>Returns the gossip group of a decision. An expiry is in the same group as the records that it
    /// covers.</summary>
    public static int GetGroup(ClusterDecision decision) => decision.Expired?.Group ?? GetGroup(SubjectOf(decision));

    /// <summary>Splits decisions into lists that each fit into one message. There is at least one list.</summary>
    public static IEnumerable<List<ClusterDecision>> Paginate(IEnumerable<ClusterDecision> decisions)
    {
        List<ClusterDecision> page = [];
        var bytes = 0;
        foreach (var decision in decisions)
        {
            var size = decision.CalculateSize();
            if (page.Count > 0 && bytes + size > PageBytesMax)
            {
                yield return page;
                page = [];
                bytes = 0;
            }

            page.Add(decision);
            bytes += size;
        }

        yield return page;
    }

    public ClusterDecision? Find(string subject)
    {
        lock (_gate) return _all.GetValueOrDefault(subject);
    }

    public bool IsRevoked(string host) => Find($"host/{host}")?.Revoked is not null;

    /// <summary>Makes a decision now. It is dated after the previous decision about its subject, even if that came from
    /// a clock that was ahead.</summary>
    public ClusterDecision Decide(ClusterDecision decision)
    {
        decision.AtMs = Math.Max(
            time.GetUtcNow().ToUnixTimeMilliseconds(), (Find(SubjectOf(decision))?.AtMs ?? 0) + 1);
        MergeNew(decision);
        return decision;
    }

    /// <summary>Merges a decision that this writer has just made. A host's record is dated later than the cutoff of its
    /// group's expiry (see <see cref="HostExpiry"/>). Otherwise a cutoff from a clock that was ahead would void the new
    /// record at once.</summary>
    public void MergeNew(ClusterDecision decision)
    {
        var expiry = decision.Enrolled is null ? null : Find(HostExpiry.GetSubject(GetGroup(decision)));
        if (expiry is not null) decision.AtMs = Math.Max(decision.AtMs, expiry.Expired.UntilMs + 1);
        Merge(decision);
    }

    /// <summary>Merges a decision from the journal or from another writer.</summary>
    /// <param name="decision">Must not be changed afterwards.</param>
    public void Merge(ClusterDecision decision)
    {
        var subject = SubjectOf(decision);
        lock (_gate)
        {
            var before = _all.GetValueOrDefault(subject);
            if (decision.Expired is not null && before is not null) decision = HostExpiry.Combine(decision, before);
            if (!Wins(decision, before) || HostExpiry.IsVoid(decision, _all.GetValueOrDefault)) return;
            _all[subject] = decision;
            if (decision.Expired is not null) RemoveVoid(decision.Expired.UntilMs);
        }

        Changed?.Invoke(decision);
    }

    private void RemoveVoid(long untilMs)
    {
        foreach (var (subject, record) in _all)
        {
            if (record.AtMs > untilMs || !HostExpiry.IsVoid(record, _all.GetValueOrDefault)) continue;
            _all.Remove(subject);
            Expired?.Invoke(record);
        }
    }

    internal static bool IsRevocation(ClusterDecision decision) =>
        decision is { Revoked: not null } or { Token.IsRevoked: true };
}
