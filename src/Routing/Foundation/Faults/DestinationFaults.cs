namespace Weir.Routing.Foundation.Faults;

/// <summary>Faults of components that send to endpoints, such as <c>loki.write</c>.</summary>
internal static class DestinationFaults
{
    private const string SeriesGrowth = "[[, most of them in the metric {subject}]][[, whose label {label} has "
        + "grown]][[{is_spread:if}, spread over many metrics]]";

    private const string SeriesRemedy = "raise max_series, or [[fix the exporter, or add the rule that `weir series "
        + "--drop {pattern}` prints]][[{is_spread:if}drop the metrics of a job that `weir series --by job` shows]]; "
        + "a series frees its place 20 minutes after its last sample";

    public static readonly FaultKind NoWriter = new("destination.no_writer", FaultLevel.Error)
    {
        Meaning = "No running writer has this destination. `weir status` lists the lanes or shards that wait for it.",
        Cause = "no live writer of the cluster has endpoints for this destination, so its data is buffered",
        Remedy = "start a writer that has endpoints for it; nothing is lost",
        IsConsequence = true,
    };

    public static readonly FaultKind LaneFailing = new("destination.lane_failing", FaultLevel.Error)
    {
        Meaning = "A lane of the destination has a problem, which `weir status` lists instead.",
        Cause = "{subject}[[, tenant {tenant}]]: {cause}",
        Remedy = "{remedy}[[{is_kept:if}; nothing is lost]]",
        PromtailRemedy = "{promtail_remedy}[[{promtail_remedy:unless}{remedy}]][[{is_kept:if}; nothing is lost]]",
        IsConsequence = true,
        Runbook = "WeirDeliveryLate",
    };

    public static readonly FaultKind NoEndpoint = new("destination.no_endpoint", FaultLevel.Error)
    {
        Meaning = "The destination has no endpoint, and the node is not in a cluster.",
        Cause = "it has no endpoint, so its sources are blocked unless they have another destination",
        Remedy = "add an endpoint, or join a cluster (`weir cluster join TOKEN`, or --cluster.broker); nothing is lost",
    };

    public static readonly FaultKind LeftOut = new("destination.left_out", FaultLevel.Warning)
    {
        Meaning = "The destination has no endpoint, and all of its sources also feed a destination that has one.",
        Cause = "it has no endpoint, so its data is dropped and counted while other destinations continue",
        Remedy = "add an endpoint, or remove it from {own_receivers}",
    };

    public static readonly FaultKind RouteUnused = new("destination.route_unused", FaultLevel.Note)
    {
        Meaning = "The `match` of an endpoint has selected nothing for an hour.",
        Cause = "the route {match} of the endpoint {subject} has matched nothing for an hour",
        Remedy = "if you expect data there, compare the selector with the labels of the data",
    };

    public static readonly FaultKind TenantsFileUnusable = new("destination.tenants_file_unusable", FaultLevel.Error)
    {
        Meaning = "`tenants_file` is unreadable or invalid, and has never been loaded.",
        Cause = "tenants_file {error}",
        Remedy = "fix the file: its tenants' data stays in the spool",
    };

    public static readonly FaultKind TenantsFileStale = new("destination.tenants_file_stale", FaultLevel.Warning)
    {
        Meaning = "`tenants_file` has become unreadable or invalid.",
        Cause = "tenants_file {error}",
        Remedy = "fix the file: its last valid version is used",
    };

    public static readonly FaultKind TenantSuspect = new("destination.tenant_value_suspect", FaultLevel.Note)
    {
        Meaning = "A tenant in `tenants_file` has an empty credential or header, or a value with an invisible "
            + "character. Its data is sent, and stays in the spool if the endpoint rejects the credentials.",
        Cause = "the tenant \"{subject}\" is sent as it is written in tenants_file {error}",
        Remedy = "if the value is intended, put it in quotes; write an empty one as \"\"",
    };

    public static readonly FaultKind TooManyTenants = new("destination.too_many_tenants", FaultLevel.Warning)
    {
        Meaning = "The data has more active tenants than `max_tenants` allows.",
        Cause = "max_tenants is reached: entries of additional tenants become dead letters",
        Remedy = "check {own_tenant}, or raise max_tenants; `weir deadletters` shows the entries",
        PromtailRemedy = "check the tenant stages, or " + FaultText.Convert
            + "raise max_tenants; `weir deadletters` shows the entries",
    };

    public static readonly FaultKind TooManyHeaders = new("destination.too_many_headers", FaultLevel.Warning)
    {
        Meaning = "An OTLP exporter forwards a request header that has too many distinct values.",
        Cause = "the forwarded header has reached {limit} values, so requests with new values are rejected",
        Remedy = "check who sends them, or spread the tenants over several exporters",
    };

    public static readonly FaultKind HighCardinality = new("destination.high_cardinality", FaultLevel.Warning)
    {
        Meaning = "A label exceeds the budget of `cardinality_guard`, whose action is to warn.",
        Cause = "the label {subject} has more than {limit} values, and each creates new streams",
        Remedy = "move it to structured metadata: action = \"demote\" in cardinality_guard",
        PromtailRemedy = "move it to structured metadata with a structured_metadata stage",
    };

    public static readonly FaultKind SeriesDropped = new("destination.series_dropped", FaultLevel.Error)
    {
        Meaning = "A tenant has more series than `max_series` of `series_guard` allows. Known series continue, and the "
            + "samples of new ones are dropped.",
        Cause = "new series[[ of the tenant {tenant}]] exceed max_series = {limit} and are dropped" + SeriesGrowth,
        Remedy = SeriesRemedy,
        Summary = "new series are dropped at the series limit",
        Effect = HealthEffect.Degraded,
    };

    public static readonly FaultKind TooManySeries = new("destination.too_many_series", FaultLevel.Warning)
    {
        Meaning = "A tenant has more series than `max_series` of `series_guard`, whose action is to warn.",
        Cause = "new series[[ of the tenant {tenant}]] exceed max_series = {limit} and are still sent" + SeriesGrowth,
        Remedy = SeriesRemedy,
        Summary = "new series exceed the series limit",
    };

    public static readonly FaultKind SeriesUnsaved = new("destination.series_unsaved", FaultLevel.Warning)
    {
        Meaning = "`series_guard` cannot write its file in the storage folder. The limit still applies.",
        Cause = "series_guard cannot save its known series, so new ones could take their places after a restart: "
            + "{error}",
        Remedy = "free space in the storage folder, or correct its permissions; Weir retries within five minutes",
    };

    public static readonly FaultKind ClientIgnored = new("destination.client_ignored", FaultLevel.Warning)
    {
        Meaning = "An OTLP exporter on a host has a `client` block, but only writers push.",
        Cause = "a host ignores its client block, including a tenant in its headers",
        Remedy = "configure the client on the writers, and remove the block here once its backlog is delivered",
    };

    public static readonly FaultKind TenantIgnored = new("destination.tenant_ignored", FaultLevel.Warning)
    {
        Meaning = "A host sets a tenant in its endpoint block, where it has no effect, and the writers' endpoint has "
            + "another.",
        Cause = "a host ignores its endpoint's tenant \"{subject}\", so the writers' default tenant is used",
        Remedy = "to keep it, set tenant_id = \"{subject}\" on the component, outside the endpoint block",
        PromtailRemedy = "to keep it, add a tenant stage with the value {subject} at the start of each job's "
            + "pipeline_stages",
    };

    public static readonly FaultKind IgnoredOnHost = new("destination.ignored_on_host", FaultLevel.Warning)
    {
        Meaning = "A host has endpoint settings that only writers apply. It is a note if the writers have the same "
            + "endpoint.",
        Cause = "a host ignores its endpoint's {subject}",
        Remedy = "[[{is_shared:unless}configure the endpoint on the writers, and ]]remove [[{is_needed:if}these "
            + "settings]][[{is_unneeded:if}the endpoint block]] here once its backlog is delivered"
            + "[[{is_shared:unless}; if its server is gone, remove it now, and the status offers to move the backlog]]",
        PromtailRemedy = "configure the client on the writers; a Promtail file needs a client, so "
            + FaultText.Convert + "remove the endpoint block here once its backlog is delivered",
    };

    public static readonly FaultKind IgnoredOnWriter = new("destination.ignored_on_writer", FaultLevel.Warning)
    {
        Meaning = "A writer has settings that apply where data is collected.",
        Cause = "a writer does not apply {subject} to the data of hosts",
        Remedy = "move {subject} to the same component on the hosts[[{collects:if}, and use a relabel component for "
            + "this writer's own data]]",
    };
}
