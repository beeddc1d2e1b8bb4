using System.Net;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>Authenticates and rate-limits the requests to the admin listener. A reload updates the credentials, but TLS
/// is fixed when the listener starts.</summary>
/// <remarks>If the <c>http</c> block has a user name and password, they protect the configured paths, and the token is
/// accepted there too. Otherwise, once a token is set or the address is not loopback, everything except the health
/// probes and the web UI's files needs the token. <see cref="MetricsArePublic"/>, <see cref="TargetsArePublic"/> and
/// <see cref="AllowsSidecarReload"/> each exempt one more path. On loopback without a token or password,
/// <see cref="LocalCallers"/> decides, and strangers reach only the routes that show no lines. Requests from foreign
/// web pages are rejected: see <see cref="AllowedHosts"/> and <see cref="RequestOrigin"/>. Such pages do not know the
/// token, so a request that carries it skips those checks.</remarks>
/// <param name="isPublic">The address is not loopback.</param>
public sealed class AdminAccess(HttpBlockOptions options, AdminToken token, bool isPublic, TimeProvider time)
{
    /// <summary>The explanation that callers get while <see cref="IsShut"/> is true.</summary>
    public static readonly string ShutText =
        "this node listens on a public address and has no token, so it answers little but probes: " + (OwnPod.Exists
            ? $"run commands in its pod with kubectl exec, or set {AdminToken.Variable} from a Secret"
            : $"start it with --server.http.token-file or {AdminToken.Variable}, or let it listen on 127.0.0.1");

    /// <summary>The header that marks a 401 response of a node without a configured token, so that clients need not
    /// parse the text.</summary>
    internal const string TokenHeader = "X-Weir-Token-Source";

    /// <summary>Set beside <see cref="TokenHeader"/>: the percent-encoded command that prints the stored token.
    /// </summary>
    internal const string CommandHeader = "X-Weir-Token-Command";

    private const string MetricsHint =
        "; --server.http.metrics-public opens /metrics to everybody who reaches this address";

    /// <summary>The size limit for the body of an API request, in bytes. A push to the store may be larger.</summary>
    private const long ApiBodyMax = 1 << 20;

    private const string ApiPrefix = "/api/";

    private const string OverviewPath = "/api/v1/overview";
    private const string PushPath = "/loki/api/v1/push";

    private const int LoggedCharactersMax = 200;

    private readonly RequestRate _logged = new(perSecond: 1.0 / 60, burst: 5, time);
    private readonly RequestRate _anonymousReloads = new(perSecond: 1, burst: 10, time);
    private readonly RequestRate _api = new(perSecond: 50, burst: 200, time);
    private readonly RequestRate _strangersApi = new(perSecond: 10, burst: 100, time);
    private readonly RequestRate _refusals = new(perSecond: 5, burst: 50, time);
    private readonly HttpTlsOptions? _tls = options.Tls;
    private volatile HttpBlockOptions _options = options;
    private long _unlogged;

    /// <summary>Creates the access rules for a listener on loopback without a token.</summary>
    public AdminAccess(HttpBlockOptions options)
        : this(options, AdminToken.None(), isPublic: false, TimeProvider.System)
    {
    }

    private enum Caller : byte
    {
        Unknown, HasPassword, HasToken,

        /// <summary>Has full access to a listener on loopback without configured credentials. The checks against
        /// foreign web pages still apply, because a browser or its proxy proves this without the user's help.</summary>
        Local,
    }

    public AllowedHosts Hosts { get; init; } = new(IPAddress.Loopback);

    /// <summary>Everybody who reaches the listener may read <c>/metrics</c>.</summary>
    public bool MetricsArePublic { get; init; }

    /// <summary>Everybody who reaches the listener may read Promtail's <c>/targets</c>.</summary>
    public bool TargetsArePublic { get; init; }

    /// <summary>The registry in which rejected requests are counted.</summary>
    public MetricRegistry Metrics { get; init; } = new();

    /// <summary>The log for the listener's warnings, such as the rate-limited ones about rejected requests.</summary>
    internal IProcessLog? Log { get; init; }

    /// <summary>While no credentials are configured, <c>POST /-/reload</c> from loopback needs none. The sidecar in
    /// Alloy's Helm chart sends it.</summary>
    internal bool AllowsSidecarReload { get; init; }

    /// <summary>The generated token. It is accepted only while no token or password is configured.
    /// </summary>
    internal StoredToken? StoredToken { get; init; }

    internal LocalCallers LocalCallers { get; init; } = LocalCallers.OfProcess;

    /// <summary>The text that tells a rejected caller how to get access while <see cref="IsShut"/> is true.</summary>
    internal string ShutAdvice => StoredToken is null ? ShutText
        : $"{ShutText}; until then, `{StoredToken.Command}` prints a generated token";

    /// <summary>The <c>external_url</c> of the <c>alerting</c> block.</summary>
    internal Uri? ExternalUrl { get; set; }

    /// <summary>Whether the listener is on loopback without a token or password, so that the owner of a connection
    /// decides about its access.</summary>
    internal bool ChecksOwner => !NeedsToken && _options.Auth?.Basic is null;

    public bool UsesTls => _tls is not null;

    public bool NeedsToken => isPublic || token.IsSet;

    /// <summary>The token for the node's requests to itself; null if they need none.</summary>
    public string? OwnToken => NeedsToken ? token.Own : null;

    /// <summary>The token for the node's requests to its own store. It also sends one where the owner of the
    /// connection decides, because the kernel may name none.</summary>
    internal string? OwnStoreToken => ChecksOwner ? token.Own : OwnToken;

    /// <summary>The node's own token, which commands run by root use. It is also accepted in place of the <c>http</c>
    /// block's password.</summary>
    internal string LocalToken => token.Own;

    /// <summary>Whether the node listens on a public address without a token or password, and so rejects most requests
    /// until an operator sets a token.</summary>
    public bool IsShut => isPublic && !token.IsSet && _options.Auth?.Basic is null;

    public HttpsConnectionAdapterOptions Tls() => AdminTls.Load(_tls!, Log);

    /// <summary>Whether applying the changed block would need a restart of the listener.</summary>
    public bool NeedsRestartFor(HttpBlockOptions changed) =>
        HasListener && !OptionEquality.AreEqual(_tls, changed.Tls);

    /// <summary>Whether an <see cref="AdminServer"/> uses these rules. False for a node that is built without a
    /// listener, as in <c>weir test</c>.</summary>
    internal bool HasListener { get; set; }

    /// <summary>The addresses that the listener has bound.</summary>
    internal IReadOnlyList<IPEndPoint> Listeners { get; set; } = [];

    public void Apply(HttpBlockOptions options) => _options = options;

    /// <summary>Reads the token's file again.</summary>
    /// <param name="refused">Why the file cannot be used, in which case the former token stays valid.</param>
    public bool TryReload(out string refused)
    {
        refused = "";
        try
        {
            token.Reload();
            return true;
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            refused = unreadable.Message;
            return false;
        }
    }

    /// <summary>Passes a request on, or responds with 401, 403 or 429.</summary>
    public Task CheckAsync(HttpContext context, RequestDelegate next)
    {
        var request = context.Request;
        var caller = Identify(context);
        var isStranger = caller == Caller.Unknown && ChecksOwner;
        var isAnonymousReload = isStranger ? IsPath(request.Path, ProbePaths.Reload)
            : caller == Caller.Unknown && IsSidecarReload(context);
        var needsCredentials = isStranger ? !IsOpenToStrangers(request) : NeedsCredentials(request.Path);
        if (caller == Caller.Unknown && !isAnonymousReload && needsCredentials) return ChallengeAsync(context);
        if (isStranger) context.Features.Set(new Stranger());
        var isPage = PagePaths.Contains(request.Path);
        var acceptsAnyHost = isPage ? NeedsToken : isPublic && IsOpen(request.Path);
        if (caller is Caller.Unknown or Caller.Local && !acceptsAnyHost
            && !Hosts.Contains(request.Host, context.Connection.LocalIpAddress))
        {
            // A supervisor or proxy sends its health probes to whatever name it has for the node. So answer them under
            // any host name, but without details.
            if (IsProbe(request.Path))
                return AnswerWithStatusAloneAsync(context, next, "use the node's address to see details");
            return RefuseAsync(context, StatusCodes.Status403Forbidden, "host",
                $"forbidden: the host \"{request.Host.Value}\" is not allowed, to prevent DNS rebinding: use the "
                + "node's address, or add that name to --server.http.allowed-hosts");
        }

        if (caller != Caller.HasToken && !isPage && ExplainOrigin(request) is { } mismatch)
            return RefuseAsync(context, StatusCodes.Status403Forbidden, "origin", $"forbidden: {mismatch}");

        if (isAnonymousReload)
        {
            return _anonymousReloads.TryTake()
                ? AnswerWithStatusAloneAsync(context, next, "the reload failed; see the node's log")
                : TooManyAsync(context);
        }

        if (!request.Path.StartsWithSegments(ApiPrefix.TrimEnd('/'), StringComparison.OrdinalIgnoreCase))
            return next(context);
        var rate = isStranger ? _strangersApi : _api; // strangers must not use up the operators' requests
        if (!rate.TryTake()) return TooManyAsync(context);
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } body)
            body.MaxRequestBodySize = ApiBodyMax;
        return next(context);
    }

    /// <summary>Moves the token of <see cref="RequestCredentials.TokenHeader"/> to <c>Authorization</c>, where all
    /// checks read it.</summary>
    internal void AdoptTokenHeader(HttpRequest request)
    {
        var given = request.Headers[RequestCredentials.TokenHeader].ToString();
        // Keep an operator or reader token that is already in Authorization. A proxy may have set it to restrict its
        // user, who must not be able to replace it.
        if (given.Length == 0 || RequestCredentials.IsClusterToken(RequestCredentials.GetBearer(request))) return;
        if (CallerOf(request) == Caller.Unknown || RequestCredentials.IsClusterToken(given))
            request.Headers.Authorization = $"Bearer {given}";
    }

    /// <returns>Null if the request may pass.</returns>
    private string? ExplainOrigin(HttpRequest request) =>
        RequestOrigin.Judge(request, ChangesState(request), Hosts, ExternalUrl) switch
        {
            OriginVerdict.Own => null,
            OriginVerdict.UnknownHost => $"the origin {request.Headers.Origin} is not allowed: if it is your reverse "
                + "proxy, add its host name to --server.http.allowed-hosts",
            OriginVerdict.Unproven => $"cross-origin request from {request.Headers.Origin} to {request.Host.Value}: "
                + "if the first is your reverse proxy, set it as external_url in the alerting block, or give the node "
                + "a token with --server.http.token-file",
            OriginVerdict.Unmarked => "another site may have sent this request: use POST, or run `weir reload`",
            _ => "cross-origin request",
        };

    /// <summary>Runs a request that a foreign web page may have sent, and replaces its response text, which may name
    /// files and endpoints. A 200 response has a fixed text and keeps it, except that of <c>/-/healthy</c>.</summary>
    private static async Task AnswerWithStatusAloneAsync(HttpContext context, RequestDelegate next, string substitute)
    {
        var body = context.Response.Body;
        using var held = new MemoryStream();
        context.Response.Body = held;
        await next(context);
        context.Response.Body = body;
        var isFixedText = context.Response.StatusCode == StatusCodes.Status200OK
            && !context.Request.Path.Equals(ProbePaths.Healthy, StringComparison.OrdinalIgnoreCase);
        if (isFixedText) await body.WriteAsync(held.ToArray()); // keep the body, because some health checks compare it
        else await AdminServer.TextAsync(context, context.Response.StatusCode, substitute);
    }

    private bool IsSidecarReload(HttpContext context) =>
        AllowsSidecarReload && IsShut && HttpMethods.IsPost(context.Request.Method)
        && context.Request.Path == ProbePaths.Reload
        && context.Connection.RemoteIpAddress is { } client && IPAddress.IsLoopback(client);

    private Caller Identify(HttpContext context)
    {
        if (context.Features.Get<VerifiedScraper>() is not null) return Caller.HasToken;
        var caller = CallerOf(context.Request);
        if (caller != Caller.Unknown || !ChecksOwner) return caller;
        var isTrusted = context.Features.Get<VerifiedOperator>() is not null || LocalCallers.Admit(context);
        return isTrusted ? Caller.Local : Caller.Unknown;
    }

    /// <summary>Identifies the caller by the request's credentials alone.</summary>
    private Caller CallerOf(HttpRequest request)
    {
        if (token.IsCarriedBy(request)) return Caller.HasToken;
        if (_options.Auth?.Basic is { } basic)
            return RequestCredentials.IsPassword(request, basic) ? Caller.HasPassword : Caller.Unknown;
        if (token.IsSet || StoredToken?.IsCarriedBy(request) != true) return Caller.Unknown;
        return isPublic ? Caller.HasToken : Caller.Local;
    }

    /// <summary>Whether every local user may send the request, because its response quotes no lines, and it cannot
    /// stop their delivery. A reload is open too, but has its own limits.</summary>
    private bool IsOpenToStrangers(HttpRequest request)
    {
        var path = request.Path;
        if (HttpMethods.IsPost(request.Method) && IsPath(path, PushPath)) return true;
        return IsOpen(path) || IsMetrics(path) || IsPath(path, OverviewPath) || PagePaths.Contains(path);
    }

    private bool NeedsCredentials(PathString path)
    {
        if (IsShared(path)) return false;
        return _options.Auth is { Basic: not null } auth
            ? NeedsPassword(auth.Filter, path) : NeedsToken && !IsProbe(path) && !PagePaths.Contains(path);
    }

    /// <summary>Whether anyone who reaches a public address may request the path, under any host name, because it shows
    /// nothing secret.</summary>
    private bool IsOpen(PathString path) => IsProbe(path) || IsShared(path);

    private bool IsShared(PathString path) => (MetricsArePublic && IsMetrics(path))
        || (TargetsArePublic && path.Equals(ProbePaths.Targets, StringComparison.OrdinalIgnoreCase));

    private Task ChallengeAsync(HttpContext context)
    {
        var isBasic = _options.Auth?.Basic is not null;
        context.Response.Headers.WWWAuthenticate = isBasic ? "Basic realm=\"weir\"" : "Bearer realm=\"weir\"";
        var isGenerated = IsShut || ChecksOwner;
        if (isGenerated) context.Response.Headers[TokenHeader] = "generated";
        if (isGenerated && StoredToken is not null)
            context.Response.Headers[CommandHeader] = Uri.EscapeDataString(StoredToken.Command);
        var text = IsShut ? $"unauthorized: {ShutAdvice}"
            : ChecksOwner ? $"unauthorized: {LocalCallers.Explain(context.Request)}: {AdviseStranger(context.Request)}"
            : isBasic ? "unauthorized: this path needs the user name and password of the http block, or the token"
            : "unauthorized: send the node's token, Authorization: Bearer …";
        // Respond with 403 if the token came in its own header. After a 401, a browser would discard the password of a
        // proxy and prompt for it again.
        var keepsPassword = !isBasic && context.Request.Headers.ContainsKey(RequestCredentials.TokenHeader);
        var status = keepsPassword ? StatusCodes.Status403Forbidden : StatusCodes.Status401Unauthorized;
        return RefuseAsync(context, status, "credentials",
            IsMetrics(context.Request.Path) ? text + MetricsHint : text);
    }

    private string AdviseStranger(HttpRequest request)
    {
        var remedy = StoredToken is null ? $"start Weir with a token in {AdminToken.Variable}, and send it"
            : $"send the token that `{StoredToken.Command}` prints";
        return LocalCallers.IsForwarded(request) ? $"{remedy}, as Authorization: Bearer …"
            : $"run the command with sudo, or {remedy}, in {AdminToken.Variable} or as Authorization: Bearer …";
    }

    private Task RefuseAsync(HttpContext context, int status, string reason, string text)
    {
        Metrics.Counter("weir_admin_refused_requests_total",
            "Requests to the admin endpoint that were rejected, by reason.", "reason").With(reason).Increment();
        if (_logged.TryTake()) LogRejection(context, status, reason);
        else Interlocked.Increment(ref _unlogged);
        return _refusals.TryTake() ? AdminServer.TextAsync(context, status, text) : TooManyAsync(context);
    }

    /// <summary>Logs a rejected request without its query and headers, which can contain secrets.</summary>
    private void LogRejection(HttpContext context, int status, string reason)
    {
        var request = $"{context.Request.Method} {context.Request.Path.ToUriComponent()}";
        Log?.Write(LogSeverity.Warn, "admin", "rejected a request",
            new("request", request[..Math.Min(request.Length, LoggedCharactersMax)]),
            new("client", $"{context.Connection.RemoteIpAddress}"), new("status", status), new("reason", reason),
            new("suppressed", Interlocked.Exchange(ref _unlogged, 0)));
    }

    private static Task TooManyAsync(HttpContext context)
    {
        context.Response.Headers.RetryAfter = "1";
        return AdminServer.TextAsync(context, StatusCodes.Status429TooManyRequests,
            "too many requests: wait a second");
    }

    private static bool IsProbe(PathString path) =>
        ProbePaths.All.Any(probe => path.Equals(probe, StringComparison.OrdinalIgnoreCase));

    private static bool IsMetrics(PathString path) => IsPath(path, ProbePaths.Metrics);

    private static bool IsPath(PathString path, string route) => path.Equals(route, StringComparison.OrdinalIgnoreCase);

    private static bool ChangesState(HttpRequest request) =>
        !HttpMethods.IsGet(request.Method)
        || request.Path.StartsWithSegments(ProbePaths.Reload, StringComparison.OrdinalIgnoreCase);

    private static bool NeedsPassword(HttpFilterOptions filter, PathString path)
    {
        if (filter.Paths.Count == 0) return true;
        // Routing ignores case, so this check must too, or a different case would bypass the password.
        var named = filter.Paths.Any(prefix =>
            path.Value?.StartsWith(prefix, StringComparison.OrdinalIgnoreCase) == true);
        return named == filter.AuthenticateMatchingPaths;
    }
}
