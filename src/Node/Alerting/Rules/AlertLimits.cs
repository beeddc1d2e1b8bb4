namespace Weir.Node.Alerting.Rules;

/// <summary>The limits of rules, alerts and silences. Those of counting are in <c>CountLimits</c>.</summary>
internal static class AlertLimits
{
    public const int RulesMax = 500;

    /// <summary>Characters of all range expressions, which travel to each host in one message.</summary>
    public const int CounterTextMax = 500_000;

    /// <summary>Of one rule and tenant, or one problem code. Overflow alerts stand for the rest.</summary>
    public const int AlertsEachMax = 100;

    /// <summary>Pending and firing. Beyond it, only tenants that have less than an equal share get more.</summary>
    public const int AlertsMax = 2000;

    /// <summary>The alerts for the rest of one rule and tenant. Further ones are merged by their receivers.</summary>
    public const int OverflowRoutesMax = 20;

    /// <summary>The longest that missing counts delay a firing, and how long a stopped node is missing.</summary>
    public const long DoubtMsMax = 2 * TimeSpan.MillisecondsPerMinute;

    /// <summary>How long the rules of a missing file still run, because a deployment may be replacing it.</summary>
    public const long MissingFileMsMax = 5 * TimeSpan.MillisecondsPerMinute;

    /// <summary>Of the alerts in one message, as protobuf. Common web servers accept 1 MiB of JSON.</summary>
    public const int MessageBytesMax = 256 << 10;

    /// <summary>Resolved alerts that wait for a receiver.</summary>
    public const int QueuedMax = 2500;

    /// <summary>Resolved alerts that are kept for display.</summary>
    public const int HistoryMax = 200;

    /// <summary>The ids of alerts that have left the history, about 150 KB in each snapshot.</summary>
    public const int ClosedMax = 5000;

    /// <summary>How long after its end the id of such an alert is kept.</summary>
    public const long ClosedMemoryMs = 7 * TimeSpan.MillisecondsPerDay;

    /// <summary>A <c>new</c> rule sends nothing for this long after it was added, or a service first wrote.</summary>
    public const long LearningMs = TimeSpan.MillisecondsPerHour;

    /// <summary>A kind of error that has not been seen for this long is new again.</summary>
    public const long KindMemoryMs = 30 * TimeSpan.MillisecondsPerDay;

    /// <summary>The kinds that a <c>new</c> rule remembers of one tenant and service, and those of all rules.</summary>
    public const int KindsEachMax = 5000, KindsMax = 200_000;

    /// <summary>Of all <c>new</c> rules and tenants.</summary>
    public const int ServicesMax = 20_000;

    /// <summary>The records of a service in one scope, and their kinds. They have their own limits, so that preview
    /// namespaces displace nothing else. A scope that was forgotten inherits all known kinds again.</summary>
    public const int ScopesMax = 10_000, ScopeKindsMax = 50_000;

    /// <summary>The removed <c>new</c> rules whose memory is kept for their return.</summary>
    public const int RemovedRulesMax = 10;

    /// <summary>Of one rule, tenant and service, with a trace and without. A summary stands for the rest.</summary>
    public const int EventsPerHourMax = 5;

    /// <summary>New errors that are kept for display, that keep their lines, and that wait for a receiver.</summary>
    public const int EventHistoryMax = 30, EventExamplesMax = 100, EventsQueuedMax = 1000;

    public const int SilencesMax = 1000;

    /// <summary>Of one node or counter.</summary>
    public const int TenantsMax = 1000;

    /// <summary>Characters of a label or annotation after its template has run.</summary>
    public const int TextLengthMax = 2000;
}
