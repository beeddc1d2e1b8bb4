namespace Weir.Node.Watch.Alerting.Rules;

/// <summary>The limits of rules, alerts and silences. Those of counting are in <c>CountLimits</c>.</summary>
internal static class AlertLimits
{
    public const int RulesMax = 500;

    /// <summary>The limit on the total length of the rules' range expressions, in characters. They are sent to each
    /// host in one message.</summary>
    public const int CounterTextMax = 500_000;

    /// <summary>The limit on alerts of one rule and tenant, or of one problem code. Overflow alerts summarize the
    /// rest.</summary>
    public const int AlertsEachMax = 100;

    /// <summary>The limit on pending and firing alerts. Beyond it, only tenants with less than an equal share get
    /// more.</summary>
    public const int AlertsMax = 2000;

    /// <summary>The limit on overflow alerts of one rule and tenant. Further ones are merged if they have the same
    /// receivers.</summary>
    public const int OverflowRoutesMax = 20;

    /// <summary>The longest time for which missing counts delay a firing. A stopped node also counts as missing for
    /// this long.</summary>
    public const long DoubtMsMax = 2 * TimeSpan.MillisecondsPerMinute;

    /// <summary>How long the rules of a missing file still run, because a deployment may be replacing it.</summary>
    public const long MissingFileMsMax = 5 * TimeSpan.MillisecondsPerMinute;

    /// <summary>The size limit for the alerts in one message, measured as protobuf. It leaves room for the JSON that is
    /// sent to be larger, and still within the 1 MiB that common web servers accept.</summary>
    public const int MessageBytesMax = 256 << 10;

    /// <summary>The limit on stored resolved alerts: those that wait to be sent, for all receivers together, and those
    /// in the history.</summary>
    public const int QueuedMax = 2500;

    /// <summary>The limit on resolved alerts that are kept for display.</summary>
    public const int HistoryMax = 200;

    /// <summary>The limit on remembered ids of alerts that have left the history. They take about 150 KB in each
    /// snapshot.</summary>
    public const int ClosedMax = 5000;

    /// <summary>How long an alert's id is remembered after the alert has ended.</summary>
    public const long ClosedMemoryMs = 7 * TimeSpan.MillisecondsPerDay;

    /// <summary>A <c>new</c> rule sends nothing for this long after it was added, or after a service's first
    /// line.</summary>
    public const long LearningMs = TimeSpan.MillisecondsPerHour;

    /// <summary>A kind of error that has not been seen for this long is new again.</summary>
    public const long KindMemoryMs = 30 * TimeSpan.MillisecondsPerDay;

    /// <summary>The limits on remembered kinds of errors: for one <c>new</c> rule, tenant and service, and in
    /// total.</summary>
    public const int KindsEachMax = 5000, KindsMax = 200_000;

    /// <summary>The limit on remembered services, over all <c>new</c> rules and tenants.</summary>
    public const int ServicesMax = 20_000;

    /// <summary>The limits on remembered pairs of a service and a scope (Compose project or namespace), and on their
    /// kinds of errors. They are separate from the limits on services, so that short-lived preview namespaces cannot
    /// evict other records. If an evicted scope returns, all errors that are known for its service count as known
    /// there.</summary>
    public const int ScopesMax = 10_000, ScopeKindsMax = 50_000;

    /// <summary>How many removed <c>new</c> rules keep their memory, in case they are added again.</summary>
    public const int RemovedRulesMax = 10;

    /// <summary>The hourly limit on announced new errors for one rule, tenant, service, and Compose project or
    /// namespace. Errors with and without a stack trace are counted separately. The first error of a new family is
    /// announced beyond the limit, unless this many other new families were announced. A summary covers the
    /// rest.</summary>
    public const int EventsPerHourMax = 5;

    /// <summary>The limits on new errors that are kept for display, that keep their example lines, and that wait for a
    /// receiver.</summary>
    public const int EventHistoryMax = 30, EventExamplesMax = 100, EventsQueuedMax = 1000;

    public const int SilencesMax = 1000;

    /// <summary>A silence that would end at most this much later than an equal one is a repeated request.</summary>
    public const long SameSilenceMs = 10 * TimeSpan.MillisecondsPerSecond;

    /// <summary>The limit on tenants of one node or counter.</summary>
    public const int TenantsMax = 1000;

    /// <summary>The length limit for a label or annotation after its template has run, in characters.</summary>
    public const int TextLengthMax = 2000;
}
