namespace Weir.Routing.Foundation.Faults;

/// <summary>Failed pushes, which are retried. The fact <c>answer</c> is the response or the network error.
/// </summary>
internal static class EndpointFaults
{
    private const string Late = "WeirDeliveryLate";
    private const string RefusesNode = "WeirEndpointRefusesNode";
    private const string Returns = "the endpoint returns {answer}";

    /// <summary>The cause template for network errors. It names the writer, because in a fleet the lane belongs to a
    /// host, but the writer makes the connection.</summary>
    private const string OnPath = "{answer}[[ (on the writer {writer})]]";

    public static readonly FaultKind Unresolved = new("endpoint.unresolved", FaultLevel.Error)
    {
        Meaning = "The endpoint's host name cannot be resolved. Like other outages, it is a warning during the first "
            + "minute.",
        Cause = OnPath,
        Remedy = "check the host name in {own_url}, and this node's DNS servers",
        Runbook = Late,
    };

    public static readonly FaultKind ConnectionRefused = new("endpoint.connection_refused", FaultLevel.Error)
    {
        Meaning = "Nothing listens at the endpoint's address.",
        Cause = OnPath,
        Remedy = "check that the server is running and listening at this address; Weir sends the backlog when it is "
            + "reachable",
        Runbook = Late,
    };

    public static readonly FaultKind NoRoute = new("endpoint.no_route", FaultLevel.Error)
    {
        Meaning = "The network has no route to the endpoint.",
        Cause = OnPath,
        Remedy = "check the firewall and the network routes",
        Runbook = Late,
    };

    public static readonly FaultKind ProxyFailed = new("endpoint.proxy_failed", FaultLevel.Error)
    {
        Meaning = "The proxy from `proxy_url`, `HTTPS_PROXY` or `HTTP_PROXY` cannot be reached, or refuses to connect "
            + "to the endpoint.",
        Cause = OnPath,
        Remedy = "check that the proxy[[ {proxy}]] is running, accepts the user and password in its URL, and allows "
            + "the endpoint's host and port; to connect directly, [[remove {own_proxy} if it is set, and otherwise ]]"
            + "add the host to NO_PROXY in Weir's environment and restart Weir",
        Runbook = Late,
    };

    public static readonly FaultKind Timeout = new("endpoint.timeout", FaultLevel.Error)
    {
        Meaning = "The endpoint did not respond in time.",
        Cause = OnPath,
        Remedy = "check for a slow or congested uplink, an overloaded server, or a firewall that drops the traffic; "
            + "Weir sends smaller requests after timeouts, and {own_timeout} allows more time",
        Runbook = Late,
    };

    public static readonly FaultKind Tls = new("endpoint.tls", FaultLevel.Error)
    {
        Meaning = "The TLS handshake with the endpoint failed.",
        Cause = OnPath,
        Remedy = "for an unknown issuer, set ca_file in {own_tls}, and for other names, server_name; for a wrong "
            + "date, renew the certificate or correct this host's clock; otherwise check that the server uses TLS on "
            + "this port",
        Runbook = Late,
    };

    public static readonly FaultKind ClientCertificate = new("endpoint.tls_client_certificate", FaultLevel.Error)
    {
        Meaning = "The endpoint rejects Weir's client certificate or requires one, or it closes the connection right "
            + "after the TLS handshake.",
        Cause = OnPath,
        Remedy = "set cert_file and key_file in {own_tls} to a valid certificate from a CA that the "
            + "server trusts, followed by its intermediates; the server's log has the exact reason",
        Runbook = Late,
    };

    public static readonly FaultKind NoCredentials = new("endpoint.no_credentials", FaultLevel.Error)
    {
        Meaning = "Weir cannot read the endpoint's credentials from a file, or get them from an identity provider.",
        Cause = OnPath,
        Remedy = "for a file, check that it exists and that Weir's user can read it, otherwise check the endpoint's "
            + "authentication block; Weir then retries automatically",
        Runbook = Late,
    };

    public static readonly FaultKind Failed = new("endpoint.failed", FaultLevel.Error)
    {
        Meaning = "A push failed for another reason, such as a connection reset.",
        Cause = "{answer}",
        Remedy = "check that the server is healthy; Weir retries automatically",
        Runbook = Late,
    };

    public static readonly FaultKind ServerError = new("endpoint.server_error", FaultLevel.Error)
    {
        Meaning = "The endpoint, or a proxy in front of it, responds with a 5xx status.",
        Cause = "{answer}[[ (from {address})]]",
        Remedy = "check the server's log; Weir sends the backlog when the server recovers",
        Runbook = Late,
    };

    public static readonly FaultKind StreamSetAside = new("endpoint.stream_set_aside", FaultLevel.Error)
    {
        Meaning = "One stream or series keeps getting a 500, while the endpoint accepts the others.",
        Cause = "{answer}",
        Remedy = "check the server's log for this stream, which Weir retries every minute without delaying the "
            + "others; to delete its backlog, run `weir lanes discard {subject} --set-aside`",
        Runbook = Late,
    };

    public static readonly FaultKind RateLimited = new("endpoint.rate_limited", FaultLevel.Warning)
    {
        Meaning = "A rate limit of the endpoint, `tenant_limits` or `weir cluster limit` has delayed the lane by more "
            + "than a minute.",
        Cause = "rate limited: {answer}",
        Remedy = "[[{capped_tenant:unless}raise this tenant's rate limit]][[remove the limit with `weir cluster limit "
            + "{capped_tenant} 0`]], or send less with {own_filter}",
        Runbook = Late,
    };

    public static readonly FaultKind Unauthorized = new("endpoint.unauthorized", FaultLevel.Error)
    {
        Meaning = "The endpoint responds with 401 or 403, or asks for a tenant with `no org id`.",
        Cause = Returns,
        Remedy = "[[{needs_tenant:if}set {own_default_tenant}, then `weir reload`; if it is set, check that no proxy "
            + "removes the header X-Scope-OrgID]][[{needs_tenant:unless}check user, password or token of the endpoint]]"
            + "[[{needs_tenant:unless}{has_tenant:if} or its {own_tenant_entry} (`weir tenants` shows "
            + "which)]][[{needs_tenant:unless}{has_tenant:if}, and whether they may write for this tenant]]"
            + "[[{needs_tenant:unless}, then `weir reload`, or restart Weir if they come from the environment]]",
        Runbook = RefusesNode,
    };

    public static readonly FaultKind ForbiddenViaProxy = new("endpoint.forbidden_via_proxy", FaultLevel.Error)
    {
        Meaning = "A request to an `http://` endpoint gets a 403 through a proxy. Either of them may have sent it.",
        Cause = "the proxy[[ {proxy}]], or the endpoint behind it, returns {answer}",
        Remedy = "check in the proxy's log that it allows the endpoint's host and port; if it does, check the "
            + "endpoint's user, password or token; a proxy gets CONNECT headers only for an https:// endpoint",
        Runbook = RefusesNode,
    };

    public static readonly FaultKind WrongUrl = new("endpoint.wrong_url", FaultLevel.Error)
    {
        Meaning = "The endpoint's url leads to a missing path, a redirect or a web page.",
        Cause = Returns,
        Remedy = "check {own_url}, then `weir reload`[[{is_loki:if}: Loki accepts pushes at "
            + "/loki/api/v1/push]]",
        Runbook = RefusesNode,
    };

    public static readonly FaultKind ReceiverDisabled = new("endpoint.receiver_disabled", FaultLevel.Error)
    {
        Meaning = "The endpoint is a Prometheus that runs without its receiver for remote write or OTLP.",
        Cause = Returns,
        Remedy = "restart Prometheus with [[{is_otlp:unless}--web.enable-remote-write-receiver]][[{is_otlp:if}"
            + "--web.enable-otlp-receiver (before version 3: --enable-feature=otlp-write-receiver)]]; Weir then sends "
            + "the backlog",
        Runbook = RefusesNode,
    };

    public static readonly FaultKind AnswerChanged = new("endpoint.answer_changed", FaultLevel.Error)
    {
        Meaning = "The endpoint reports success in another way than before, and does not reject an invalid request. "
            + "Another site may be answering, so the backlog is kept.",
        Cause = "another site seems to answer in place of the endpoint: {answer}",
        Remedy = "check the URL and the route of the ingress or proxy, and Weir sends the backlog when the usual "
            + "response returns; only if the receiver was replaced and does store the data, [[{withheld:unless}run "
            + "`weir lanes accept {subject}`]][[{withheld:if}accept its response on a writer]]",
        Runbook = RefusesNode,
    };

    public static readonly FaultKind MissingPath = new("endpoint.missing_path", FaultLevel.Error)
    {
        Meaning = "The endpoint's URL has no path, and the server does not reject an invalid request. Gateways answer "
            + "like this without storing anything, so the backlog is kept.",
        Cause = "the URL has no path, and the server seems to accept any request without storing it: {answer}",
        Remedy = "add the path[[, probably {path},]] to {own_url}, then `weir reload`, which sends the backlog; only "
            + "if this server does store the data, [[{withheld:unless}run `weir lanes accept "
            + "{subject}`]][[{withheld:if}accept its response on a writer]]",
        Runbook = RefusesNode,
    };

    public static readonly FaultKind AcceptsAnything = new("endpoint.accepts_anything", FaultLevel.Warning)
    {
        Meaning = "The endpoint reports success for an invalid request, as another site, a mock or a queueing gateway "
            + "does. Delivery goes on. For a URL with a path that an upgrade has exempted, this is a note.",
        Cause = "{subject} also reports success for an invalid request, so it may not store what it is sent",
        Remedy = "check that the data arrives; if not, correct the URL[[, which probably lacks the path {path}]] (Weir "
            + "then sends the lines of the last day again, as far as it has kept them); if it does, run "
            + "`weir lanes accept {lane}`[[{is_flagged:if}; after a repair of the gateway, `weir doctor` "
            + "tests the URL again]]",
        Summary = "delivery to {count:endpoint} is unverified",
        Runbook = RefusesNode,
    };

    public static readonly FaultKind StoreDisabled = new("endpoint.store_disabled", FaultLevel.Error)
    {
        Meaning = "The endpoint is a Weir node that runs without its store.",
        Cause = Returns,
        Remedy = "start the node at this address with --store.enabled, or give the endpoint the url of a Loki",
        Runbook = RefusesNode,
    };

    public static readonly FaultKind InvalidTenant = new("endpoint.invalid_tenant", FaultLevel.Error)
    {
        Meaning = "The tenant id in the endpoint's configuration is invalid.",
        Cause = "{answer}",
        Remedy = "correct the endpoint's tenant id[[{is_numeric:if}, which must be a number or two, such as 12 or "
            + "12:34]], then `weir reload`",
        Runbook = RefusesNode,
    };

    public static readonly FaultKind GatewayRejects = new("endpoint.gateway_rejects", FaultLevel.Error)
    {
        Meaning = "A gateway responds with the same 400 to every request, even to an empty one. The backlog is kept.",
        Cause = Returns + "[[; our client certificate is {certificate}]]",
        Remedy = "check whether the endpoint needs [[{certificate:unless}https, a client certificate]]"
            + "[[{certificate:if}a renewed client certificate or one from another CA]] in {own_tls}, or other "
            + "headers, then `weir reload`",
        Runbook = RefusesNode,
    };

    public static readonly FaultKind UnexpectedStatus = new("endpoint.unexpected_status", FaultLevel.Error)
    {
        Meaning = "The endpoint or a proxy responds with another 4xx status that is not about the data.",
        Cause = Returns,
        Remedy = "check {own_url}, [[{is_format:if}protobuf_message, ]]user and password, then `weir reload`",
        Runbook = RefusesNode,
    };

    public static readonly FaultKind LookupFailed = new("endpoint.lookup_failed", FaultLevel.Error)
    {
        Meaning = "The outcome of a push is unknown, and the query that checks it failed.",
        Cause = "{answer}",
        Remedy = "Weir will soon resend the push without checking for duplicates; the reconcile block of loki.write "
            + "configures that check",
        PromtailRemedy = "Weir will soon resend the push without checking for duplicates",
        Runbook = Late,
    };

    public static readonly FaultKind QueriesRejected = new("endpoint.queries_rejected", FaultLevel.Warning)
    {
        Meaning = "The endpoint accepts pushes, but denies queries or has no query API at that address.",
        Cause = "the endpoint rejects queries, so pushes with an unknown outcome are resent and may be duplicated",
        Remedy = "add credentials with read access to the endpoint's reconcile block, or set its url if queries use "
            + "another address; the node's log has the response",
        PromtailRemedy = "give the client's credentials read access; for other credentials or another address, "
            + FaultText.Convert + "add a reconcile block; the node's log has the response",
        Runbook = "An endpoint has lines twice",
    };
}
