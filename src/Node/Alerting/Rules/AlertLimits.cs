namespace Weir.Node.Alerting.Rules;

/// <summary>The limits of rules, alerts and silences. Those of counting are in <c>CountLimits</c>.</summary>
internal static class AlertLimits
{
    public const int RulesMax = 500;

    /// <summary>Characters of all range expressions, which travel to each host in one message.</summary>
    public const int CounterTextMax = 500_000;

    /// <summary>Of one rule and tenant, or one problem code. One more alert stands for the rest.</summary>
    public const int AlertsEachMax = 100;

    /// <summary>Beyond this many pending and firing alerts, a rule and tenant gets only the one for the rest.</summary>
    public const int AlertsMax = 2000;

    /// <summary>Resolved alerts that wait for a receiver.</summary>
    public const int QueuedMax = 2500;

    /// <summary>Resolved alerts that are kept for display.</summary>
    public const int HistoryMax = 200;

    public const int SilencesMax = 1000;

    /// <summary>Of one node or counter.</summary>
    public const int TenantsMax = 1000;

    /// <summary>Characters of a label or annotation after its template has run.</summary>
    public const int TextLengthMax = 2000;
}
