using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>An alert condition that holds now, or that late counts show to have held earlier.</summary>
/// <param name="Label">Fills in an alert's labels.</param>
internal sealed record Condition(string Key, Action<AlertRecord> Label)
{
    /// <summary>Fills in the alert's fields other than its labels. Of the conditions that exceed the limits on alerts
    /// and share an overflow alert, only the first has this called.</summary>
    public Action<AlertRecord>? Annotate { get; init; }

    /// <summary>When the condition began to hold, if late counts show that; otherwise 0.</summary>
    public long Since { get; init; }

    /// <summary>The condition held for its whole pending time while counts were missing, and no alert has reported
    /// it.</summary>
    public bool IsLate { get; init; }
}

/// <summary>How the conditions of one rule and tenant, or of one problem code, become alerts.</summary>
/// <param name="CommonLabels">The labels that an overflow alert keeps, in addition to those that route it to
/// receivers.</param>
internal sealed record AlertPolicy(
    string Rule, string Name, string Tenant, TimeSpan For, TimeSpan KeepFiringFor, IEnumerable<string> CommonLabels)
{
    /// <summary>Whether new alerts may fire. False while a condition may hold merely because the rule has not yet
    /// observed a whole window.</summary>
    public bool MayFire { get; init; } = true;

    /// <summary>Whether firing is postponed, because a node's counts have just gone missing and may be the cause of a
    /// condition.</summary>
    public bool IsDelayed { get; init; }

    /// <summary>Tests whether an alert must not resolve yet, because its condition may have ended only for lack of
    /// data.</summary>
    public Func<AlertRecord, bool> IsHeld { get; init; } = _ => false;

    /// <summary>Decides what it means when the condition holds again for an alert that <see cref="IsHeld"/> has kept
    /// firing. True if the missing data has merely returned, so that the alert continues; false if this is a new
    /// incident.</summary>
    public Func<AlertRecord, bool> IsResumed { get; init; } = _ => true;

    /// <summary>All pending alerts fire together with the first one, so that one outage causes one message.</summary>
    public bool FiresTogether { get; init; }
}
