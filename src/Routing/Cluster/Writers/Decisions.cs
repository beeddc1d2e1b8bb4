using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Writers;

/// <summary>What operators have decided, as one writer knows it: paused lanes, limits of tenants, enrolled and revoked
/// hosts. Writers that have heard the same decisions have the same table, in whatever order they came. Any
/// thread.</summary>
internal sealed class Decisions(TimeProvider time)
{
    /// <summary>The life of a certificate, and a month for wrong clocks.</summary>
    public static readonly TimeSpan HostRecordLife = TimeSpan.FromDays(395);

    /// <summary>A further rollout replaces the records of the oldest.</summary>
    public const int RolloutsMax = 50;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, ClusterDecision> _all = new(StringComparer.Ordinal);

    /// <summary>A decision has come in force. Not under a lock.</summary>
    public event Action<ClusterDecision>? Changed;

    /// <summary>A host's record is removed. Under the lock, so that a new record cannot overtake it.</summary>
    public event Action<ClusterDecision>? Expired;

    public IReadOnlyList<ClusterDecision> All
    {
        get
        {
            lock (_gate) return [.. _all.Values];
        }
    }

    /// <summary>What it is about.</summary>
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
        // One for each state, so that the progress of a rollout never overwrites its rollback.
        ClusterDecision.WhatOneofCase.Rollout =>
            $"rollout/{decision.Rollout.Number % RolloutsMax}/{(int)decision.Rollout.State}",
        ClusterDecision.WhatOneofCase.Moved =>
            $"moved/{decision.Moved.From}{(decision.Moved.HasTenant ? $"/{decision.Moved.Tenant}" : "")}",
        _ => $"newer/{decision.AtMs}", // of a later version: it is kept and passed on
    };

    /// <param name="other">About the same subject; null: there is none.</param>
    public static bool Wins(ClusterDecision one, ClusterDecision? other)
    {
        if (other is null) return true;
        var order = (IsRevocation(one), one.AtMs).CompareTo((IsRevocation(other), other.AtMs));
        // Of two in the same millisecond all writers have to choose the same.
        return order > 0
            || (order == 0 && !one.Equals(other) && string.CompareOrdinal(one.ToString(), other.ToString()) > 0);
    }

    /// <summary>Whether it is the record of a host that went without leaving a problem, and whose certificate has
    /// expired. A revocation stays, or the host could enrol again with its token file.</summary>
    public static bool IsExpired(ClusterDecision decision, DateTimeOffset now) =>
        decision.AtMs < (now - HostRecordLife).ToUnixTimeMilliseconds()
        && decision.Enrolled is { Status: HostStatus.Unknown or HostStatus.Retired }
            or { Lifetime: not HostLifetime.Permanent, Status: not HostStatus.Alive, BacklogBytes: 0 };

    public void RemoveExpired()
    {
        var now = time.GetUtcNow();
        lock (_gate)
            foreach (var (subject, decision) in _all)
                if (IsExpired(decision, now) && _all.Remove(subject)) Expired?.Invoke(decision);
    }

    public ClusterDecision? Find(string subject)
    {
        lock (_gate) return _all.GetValueOrDefault(subject);
    }

    public bool IsRevoked(string host) => Find($"host/{host}")?.Revoked is not null;

    /// <summary>An operator's word, now. Whatever the clocks say, it is later than what the operator knew.</summary>
    public ClusterDecision Decide(ClusterDecision decision)
    {
        decision.AtMs = Math.Max(
            time.GetUtcNow().ToUnixTimeMilliseconds(), (Find(SubjectOf(decision))?.AtMs ?? 0) + 1);
        Merge(decision);
        return decision;
    }

    /// <summary>Takes a decision from the journal or from another writer.</summary>
    /// <param name="decision">Not changed afterwards.</param>
    public void Merge(ClusterDecision decision)
    {
        var subject = SubjectOf(decision);
        lock (_gate)
        {
            // An expired record still replaces an earlier one, which may say that the host is alive.
            var before = _all.GetValueOrDefault(subject);
            if (before is null ? IsExpired(decision, time.GetUtcNow()) : !Wins(decision, before)) return;
            _all[subject] = decision;
        }

        Changed?.Invoke(decision);
    }

    private static bool IsRevocation(ClusterDecision decision) =>
        decision is { Revoked: not null } or { Token.IsRevoked: true };
}
