namespace Weir.EndToEnd.Tests.Writers;

[Flags]
internal enum Roles
{
    None = 0,

    // By bearer token.
    Anonymous = 1, NodeToken = 2, Operator = 4, Reader = 8, TenantReader = 16, JoinToken = 32, InvalidToken = 64,

    // By certificate.
    Host = 128, RevokedHost = 256, Writer = 512, RotatedOut = 1024,

    // Another local user, without a token, at a node that listens on loopback and has no token configured.
    Stranger = 2048,
}

/// <summary>Who may call each route of the admin endpoint, and each gRPC method of a writer.</summary>
internal static class AccessTable
{
    private const Roles Control = Roles.NodeToken | Roles.Operator;
    private const Roles View = Control | Roles.Reader;
    private const Roles Logs = View | Roles.TenantReader;
    private const Roles Public = Logs | Roles.Anonymous | Roles.JoinToken | Roles.Stranger;

    /// <summary>A pattern without a method accepts any.</summary>
    public static readonly (string Method, string Pattern, Roles Allowed)[] Routes =
    [
        .. Rows(Public, "GET HEAD", "/", "-/ready -/healthy ready"),
        .. Rows(Public, "GET HEAD", "", "/ /page/{**file} /graph/{**module} /component/{**id}"),
        .. Rows(Logs, "GET", "/api/v1/", "logs logs/counts logs/context logs/advice tail tokens/self"),
        .. Rows(Logs, "GET", "/api/v1/", "logs/patterns logs/patterns/stage logs/errors"),
        .. Rows(Logs, "GET", "/api/v1/", "alerts series services/status openapi.json"),
        .. Rows(Logs, "GET", "/api/v1/", "ledger tenants/endpoints deadletters deadletters/{id:long}"),
        .. Rows(View, "GET", "/api/v1/", "alerts/rules logs/store"),
        .. Rows(Control, "POST", "/api/v1/alerts/", "test silence unsilence"),
        .. Rows(View | Roles.Stranger, "GET", "/api/v1/", "overview"),
        .. Rows(View, "GET", "/api/v1/", "cluster nodes nodes/{id} shards tenants hosts"),
        .. Rows(View, "GET", "/api/v1/", "destinations audit services"),
        .. Rows(Control, "GET", "/api/v1/", "tokens history"),
        .. Rows(View, "GET", "/api/v1/", "cluster/check"),
        .. Rows(Control, "POST", "/api/v1/", "cluster/check"),
        .. Rows(Roles.NodeToken, "POST", "/api/v1/", "paths receivers/test"),
        .. Rows(Control, "GET", "/api/v1/", "config config/history config/history/{number}"),
        .. Rows(Control, "POST", "/api/v1/config/", "plan apply rollback pause resume"),
        .. Rows(Roles.NodeToken, "GET POST", "/api/v1/", "plan"),
        .. Rows(Control, "", "/api/v1/", "config/{**rest}"),
        .. Rows(Control, "POST", "/api/v1/lanes/{id}/",
            "pause resume retry accept discard discard-streams move tenant"),
        .. Rows(Control, "POST", "/api/v1/", "nodes/{id}/drain nodes/{id}/files/restart shards/rebalance"),
        .. Rows(Control, "POST", "/api/v1/", "deadletters/resend deadletters/discard tenants/{name}/limit"),
        .. Rows(Control, "POST", "/api/v1/", "hosts/{id}/revoke hosts/{id}/forget hosts/forget tokens/{name}/revoke"),
        .. Rows(Control, "", "/api/v1/", "hosts/{**rest} tokens/{**rest} history tenants/{name}/limit"),
        .. Rows(View | Roles.Stranger, "GET HEAD", "/", "metrics"),
        .. Rows(Roles.NodeToken, "GET HEAD", "/", "targets"),
        .. Rows(Roles.NodeToken, "GET", "/", "config service-discovery"),
        .. Rows(Roles.NodeToken | Roles.Stranger, "GET POST", "/", "-/reload"),
        .. Rows(Roles.NodeToken, "GET", "/api/v1/", "actors cardinality components components/{**id} configuration"),
        .. Rows(Roles.NodeToken, "GET", "/api/v1/", "lanes log"),
        .. Rows(Roles.NodeToken, "POST", "/", "api/v1/xray"),
        .. Rows(Roles.NodeToken | Roles.Stranger, "POST", "/", "loki/api/v1/push"),
        .. Rows(Roles.NodeToken, "GET", "/api/v0/", "web/components web/components/{**id} web/modules/{**id}"),
        .. Rows(Roles.NodeToken, "GET", "/", "api/v0/component/{**rest}"),
        .. Rows(Roles.NodeToken, "GET", "/prometheus/api/v1/", "rules alerts"),
        .. Rows(Roles.NodeToken, "GET", "/loki/api/v1/", "label/{name}/values status/buildinfo tail drilldown-limits"),
        .. Rows(Roles.NodeToken, "GET POST", "/loki/api/v1/", "labels label series query query_range format_query"),
        .. Rows(Roles.NodeToken, "GET POST", "/loki/api/v1/", "patterns index/stats index/volume index/volume_range"),
        .. Rows(Roles.NodeToken, "GET POST", "/loki/api/v1/detected_", "labels fields field/{name}/values"),
        .. Rows(Roles.NodeToken, "", "/loki/", "{**rest} api/v1/{**rest}"),
        .. Rows(Roles.NodeToken, "", "/otlp/", "{**rest}"),
    ];

    /// <summary>Leave is last, because it revokes the host.</summary>
    public static readonly (string Method, Roles Allowed)[] Calls =
    [
        ("Enrolments/Enrol", Roles.JoinToken),
        ("Offers/Offer", Roles.Host | Roles.Writer),
        ("Links/Attend", Roles.Host | Roles.Writer),
        ("Links/Introduce", Roles.Writer),
        ("Links/ReportFailedStart", Roles.Host | Roles.Writer),
        ("Links/Probe", Roles.Host | Roles.Writer),
        ("Peers/Detour", Roles.Writer),
        ("Peers/ReadDecisions", Roles.Writer),
        ("Peers/MergeDecisions", Roles.Writer),
        ("Peers/AddToken", Roles.Writer),
        ("Peers/ReadKey", Roles.Writer),
        ("Peers/RotateKey", Roles.Writer),
        ("Revisions/Change", Roles.Writer),
        ("Revisions/Store", Roles.Writer),
        ("Revisions/Fetch", Roles.Writer),
        ("Links/Leave", Roles.Host | Roles.Writer),
    ];

    private static IEnumerable<(string, string, Roles)> Rows(Roles who, string methods, string prefix, string paths) =>
        methods.Split(' ').SelectMany(method => paths.Split(' ').Select(path => (method, prefix + path, who)));
}
