namespace Weir.Node.Fleet.RemoteConfig.Planning;

/// <summary>The result of <c>weir config plan</c>.</summary>
/// <param name="Errors">Why the folder is invalid. If there are any, no host was asked.</param>
/// <seealso href="docs/config-plan.md"/>
internal sealed record PlanReport(
    string Diff, IReadOnlyList<PlannedHost> Hosts, PlanSample Sample, IReadOnlyList<ServiceChange> Services,
    IReadOnlyList<PlanWarning> Warnings, IReadOnlyList<PlanOmission> NotEvaluated, IReadOnlyList<string> Errors);

internal enum PlanOutcome
{
    /// <summary>The host would reject its new file.</summary>
    Rejects,

    /// <summary>The host is affected, but could not evaluate its new file.</summary>
    Failed,

    Changes,

    /// <summary>The host would get its file when it returns.</summary>
    Offline,

    Unchanged,

    /// <summary>No file of the folder matches the host.</summary>
    NoFile,

    Unmanaged,
}

/// <param name="Reason">The errors of a host that rejects the file or failed.</param>
internal sealed record PlannedHost(string Name, PlanOutcome Outcome, string? File = null, string Reason = "");

/// <param name="Lines">Lines that were replayed.</param>
/// <param name="LinesSeen">Lines that the sampled hosts read meanwhile.</param>
internal sealed record PlanSample(double Seconds, int Hosts, long Lines, long LinesSeen);

internal sealed record ServiceVolumes(long Lines, long Bytes, int Streams);

/// <param name="Added">The first few values that appear.</param>
/// <param name="Removed">The first few values that disappear.</param>
internal sealed record ValueChange(
    string Name, int ValuesBefore, int ValuesAfter, IReadOnlyList<string> Added, IReadOnlyList<string> Removed);

/// <param name="Routes">Changes of <c>tenant</c> and <c>destination</c>.</param>
internal sealed record ServiceChange(
    string Name, ServiceVolumes Before, ServiceVolumes After, long NewlyDropped, long NewlyDroppedErrors,
    IReadOnlyList<string> DroppedBy, IReadOnlyList<ValueChange> Labels, IReadOnlyList<ValueChange> Routes,
    IReadOnlyList<PlanExample> Examples);

/// <param name="Before">The running pipeline's output; null if it drops the line.</param>
/// <param name="After">The candidate's output, masked; null if it drops the line.</param>
internal sealed record PlanExample(string Kind, string? Before, string? After)
{
    public const string Added = "added";
    public const string Dropped = "dropped";
    public const string DroppedError = "dropped-error";
    public const string Relabelled = "relabelled";
    public const string Rewritten = "rewritten";
}

/// <param name="Hosts">Empty if the warning is about a service or a file.</param>
internal sealed record PlanWarning(string Code, string Message, IReadOnlyList<string> Hosts)
{
    public const string Doctor = "doctor";
    public const string DropsErrors = "drops-errors";
    public const string DropsMost = "drops-most";
    public const string HighCardinality = "high-cardinality";
    public const string LabelChanged = "label-changed";
    public const string LiteralSecret = "literal-secret";
    public const string NoFiles = "no-files";
    public const string NoHost = "no-host";
    public const string NoLongerRead = "no-longer-read";
    public const string ReadsAgain = "reads-again";
    public const string RouteChanged = "route-changed";
    public const string StopsDelivery = "stops-delivery";
    public const string TenantHeld = "tenant-held";
    public const string UnreadableSource = "unreadable-source";
}

internal sealed record PlanOmission(string Message, IReadOnlyList<string> Hosts);
