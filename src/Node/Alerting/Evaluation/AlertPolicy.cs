using Weir.Protocol.Cluster;

namespace Weir.Node.Alerting.Evaluation;

/// <summary>A condition that holds now or, by late counts, has held.</summary>
/// <param name="Label">Fills in an alert's labels.</param>
internal sealed record Condition(string Key, Action<AlertRecord> Label)
{
    /// <summary>Fills in the rest. It runs only within the limits.</summary>
    public Action<AlertRecord>? Annotate { get; init; }

    /// <summary>Since when it has held, if late counts tell; otherwise 0.</summary>
    public long Since { get; init; }

    /// <summary>It held for its pending time while counts were missing, and nobody has heard of that.</summary>
    public bool IsLate { get; init; }
}

/// <summary>How the conditions of one rule and tenant, or of one problem code, become alerts.</summary>
/// <param name="CommonLabels">Those that an overflow alert keeps, besides the ones that route it.</param>
internal sealed record AlertPolicy(
    string Rule, string Name, string Tenant, TimeSpan For, TimeSpan KeepFiringFor, IEnumerable<string> CommonLabels)
{
    /// <summary>False while the conditions may be due to missing history.</summary>
    public bool MayFire { get; init; } = true;

    /// <summary>True while the conditions may be due to counts that have just gone missing.</summary>
    public bool IsDelayed { get; init; }

    /// <summary>True while an alert's condition may have vanished because of missing data.</summary>
    public Func<AlertRecord, bool> IsHeld { get; init; } = _ => false;

    /// <summary>Whether a held alert's condition is back because the missing data is. If not, that is a new incident.
    /// </summary>
    public Func<AlertRecord, bool> IsResumed { get; init; } = _ => true;

    /// <summary>The pending alerts fire with the first one, so that one outage is one message.</summary>
    public bool FiresTogether { get; init; }
}
