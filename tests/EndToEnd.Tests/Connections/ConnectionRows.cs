namespace Weir.EndToEnd.Tests.Connections;

/// <summary>The table of the differential tests.</summary>
internal static class ConnectionRows
{
    public const string PinnedMd5 = "MD5 on a pinned leaf";

    private const string Verifying =
        "ssl_verify_client on; ssl_verify_depth 3; ssl_client_certificate FOLDER/root.crt;";

    private const string Password = "basic_auth: {username: shop, password: word}", Basic = "Basic c2hvcDp3b3Jk";
    private const string OAuth = "oauth2: {client_id: shop, client_secret: word, token_url: 'http://SERVICES/token/";
    private const string TeamHeader = ", proxy_connect_header: {X-Team: [shop]}";
    private const string Host = "headers: {Host: logs.test}";
    private const string Post = "method: POST, body: a=b";

    /// <summary>These also run for gRPC, Kubernetes and listeners.</summary>
    public static readonly ConnectionRow[] Trust =
    [
        Present("the root", true, "leaf+issuing", "root"),
        Present("the issuing CA", true, "leaf+issuing", "issuing"),
        Present("the issuing CA, which is not sent", true, "leaf", "issuing"),
        Present("the issuing CA, with the root sent", true, "leaf+issuing+root", "issuing"),
        Present("the issuing CA among others", true, "leaf+issuing", "sibling+issuing+stranger"),
        Present("an issuing CA whose root has expired", true, "orphan-leaf+orphan+old-root", "orphan"),
        Present("a pinned leaf", true, "leaf+issuing", "leaf"),
        Present("a pinned leaf, sent alone", true, "leaf", "leaf"),
        Present("a pinned self-signed leaf", true, "self", "self"),
        Present("a firewalled issuer URL", true, "walled-leaf+walled", "root"),
        Present("a firewalled issuer URL above the anchor", true, "walled-leaf", "walled"),
        Present("an omitted intermediate with an issuer URL", false, "published-leaf", "root") with
        {
            IsNewlyRefused = true,
        },
        Present("an intermediate with an issuer URL", true, "published-leaf+published", "root"),
        Present("a renewed CA beside its expired copy", true, "leaf+issuing", "root+former"),
        Present("an expired root that a valid one has signed", true, "orphan-leaf+orphan+crossed", "old-root+root"),
        Present("the second of two roots with one name", true, "leaf+issuing", "forged-root+root"),
        Present("neither of two CAs with its issuer's name", false, "forged-leaf", "issuing+adopted"),
        Present("only the expired copy of a renewed CA", false, "leaf+issuing+root", "former"),
        Present("an expired CA whose renewal is not sent", false, "leaf", "root+former"),
        Present("an expired CA that a stranger has renewed", false, "leaf+adopted+stranger", "root+former"),
        Present("a forged renewal", false, "forged-leaf+forged+forged-root", "root+former"),
        Present("MD5 on the root", true, "md5-root-leaf", "md5-root"),
        Present("MD5 on the anchor", true, "md5-ca-leaf", "md5-ca+md5-root"),
        Present("an omitted intermediate", false, "leaf", "root"),
        Present("another root", false, "leaf+issuing+root", "stranger"),
        Present("an unknown self-signed leaf", false, "self", "root"),
        Present("a sibling CA", false, "leaf+issuing+root", "sibling"),
        Present("a sibling CA that is sent along", false, "leaf+sibling+issuing", "sibling"),
        Present("a sibling of the pinned leaf", false, "leaf+issuing", "named"),
        Present("an expired leaf", false, "expired+issuing", "root"),
        Present("an expired leaf of the anchor", false, "expired+issuing", "issuing"),
        Present("an expired pinned leaf", false, "expired", "expired"),
        Present("a leaf that is not yet valid", false, "early+issuing", "issuing"),
        Present("an expired anchor", false, "old-leaf+old", "old"),
        Present("an expired root", false, "orphan-leaf+orphan", "old-root"),
        Present("a forged issuer", false, "forged-leaf+forged", "root"),
        Present("a forged anchor", false, "forged-leaf+forged", "issuing"),
        Present("a forged leaf beside the real anchor", false, "forged-leaf+issuing", "issuing"),
        Present("a forged pinned leaf", false, "forged-leaf", "leaf"),
        Present("a leaf used as a CA", false, "child+leaf+issuing", "root"),
        Present("a pinned leaf used as a CA", false, "child+leaf", "leaf"),
        Present("an anchor without the CA flag", false, "flagless-leaf+flagless", "flagless"),
        Present("a path that is too long for the anchor", false, "deep-leaf+deep+issuing", "issuing"),
        Present("the wrong purpose", false, "signing+issuing", "root") with { IsNewlyRefused = true },
        Present("the wrong purpose of a pinned leaf", false, "signing", "signing") with { IsNewlyRefused = true },
        Present("the wrong purpose of the anchor", false, "signer-leaf", "signer") with { IsNewlyRefused = true },
    ];

    /// <summary>These also run for gRPC and Kubernetes.</summary>
    public static readonly ConnectionRow[] Names =
    [
        Present("the system's roots", false, "leaf+issuing", ""),
        Present("an intermediate in the system's bundle", true, "sibling-leaf", ""),
        Present("the system's bundle beside a ca_file", false, "sibling-leaf", "issuing"),
        Present("a damaged certificate in the bundle", true, "leaf+issuing", "damaged+root"),
        Present("a wrong name", false, "named+issuing", "root"),
        Present("a wrong name of a pinned leaf", false, "named", "named"),
        new("server_name", true) { Chain = "named+issuing", ServerName = "logs.test" },
        new("a wrong server_name", false) { ServerName = "logs.test" },
        Present(PinnedMd5, true, "md5", "md5"),
        Present("MD5 on the leaf", false, "md5", "md5-root"),
        Present("MD5 on the intermediate", false, "md5-ca-leaf+md5-ca", "md5-root"),
        NameOnlyInSubject("a common name", "short+issuing", "loki") with { IsNewlyRefused = true },
        NameOnlyInSubject("a permitted common name", "inside+limited", "mimir") with { IsNewlyRefused = true },
        NameOnlyInSubject("a common name outside the CA's constraints", "outside+limited", "loki"),
        NameOnlyInSubject("a wildcard outside the CA's constraints", "wildcard+limited", "eu.logs.test"),
        NameOnlyInSubject("an address outside the CA's constraints", "address+subnet", ""),
        new("no verification", true) { Chain = "walled-leaf+walled", Trusted = "", SkipsVerification = true },
        new("a client certificate", true) { Server = Verifying, ClientChain = "walled-leaf+walled" },
    ];

    public static readonly ConnectionRow[] Http =
    [
        new("AES-CBC with SHA-1", true) { Chain = "rsa+issuing", Cipher = "ECDHE-RSA-AES128-SHA" },
        new("AES-CBC and server_name", true) { Cipher = "ECDHE-ECDSA-AES256-SHA", ServerName = "localhost" },
        new("ChaCha20", true) { Cipher = "ECDHE-ECDSA-CHACHA20-POLY1305" },
        new("a cipher that Go lacks too", false) { Cipher = "ECDHE-ECDSA-CAMELLIA128-SHA256" },
        new("the stronger of two ciphers", true)
        {
            Cipher = "ECDHE-ECDSA-AES128-SHA:ECDHE-ECDSA-AES128-GCM-SHA256",
            Server = Require("$ssl_cipher", "ECDHE-ECDSA-AES128-GCM-SHA256"),
        },
        new("no client certificate", false) { Server = Verifying },
        new("an expired client certificate", false) { Server = Verifying, ClientChain = "expired+issuing" },
        Proxy("a tunnel", true, "'http://OPEN_PROXY'"),
        Proxy("a tunnel to an untrusted server", false, "'http://OPEN_PROXY'") with { Trusted = "stranger" },
        Proxy("a tunnel and server_name", true, "'http://OPEN_PROXY'") with
        {
            Chain = "named+issuing", ServerName = "logs.test",
        },
        Proxy("a forwarded request", true, "'http://PLAIN_PROXY'") with { Chain = "" },
        Proxy("a forwarded request and server_name", true, "'http://PLAIN_PROXY'") with
        {
            Chain = "", ServerName = "logs.test",
        },
        Proxy("a forbidden tunnel", false, "'http://PLAIN_PROXY'"),
        Proxy("an @ in the proxy's password", true, "'http://shop:w@rd@LOGIN_PROXY'"),
        Proxy("an escaped @, forwarded", true, "'http://shop:w%40rd@LOGIN_PROXY'") with { Chain = "" },
        Proxy("a wrong proxy password", false, "'http://shop:word@LOGIN_PROXY'"),
        Proxy("a CONNECT header", true, "'http://TEAM_PROXY'" + TeamHeader),
        Proxy("a missing CONNECT header", false, "'http://TEAM_PROXY'"),
        Proxy("a CONNECT header without CONNECT", true, "'http://PLAIN_PROXY'" + TeamHeader) with { Chain = "" },
        Proxy("plain HTTP to a proxy that needs the CONNECT header", false, "'http://TEAM_PROXY'" + TeamHeader) with
        {
            Chain = "", IsNewlyRefused = true,
        },
        Proxy("an HTTPS proxy", true, "'https://TLS_PROXY'"),
        Proxy("an HTTPS proxy to an expired server", false, "'https://TLS_PROXY'") with { Chain = "expired+issuing" },
        Proxy("an HTTPS proxy that forwards", true, "'https://TLS_PROXY'") with { Chain = "" },
        Proxy("an untrusted HTTPS proxy", false, "'https://TLS_PROXY'") with { Chain = "self", Trusted = "self" },
        Authorize("a password", true, Password, Basic),
        Authorize("a wrong password", false, "basic_auth: {username: shop, password: other}", Basic),
        Authorize("a token file", true, "bearer_token_file: FOLDER/word", "Bearer shop"),
        Authorize("another scheme", true, "authorization: {type: Key, credentials: shop}", "Key shop"),
        Authorize("OAuth2 in the header", true, OAuth + "header'}", "Bearer issued"),
        Authorize("OAuth2 in the form after a 403", true, OAuth + "form'}", "Bearer issued"),
        Authorize("OAuth2 without a token", false, OAuth + "none'}", "Bearer issued"),
        new("a 307 keeps the password", true)
        {
            Client = Password, Server = Redirect("307 /next") + Require("$http_authorization", Basic),
        },
        new("a 308 to another name", true) { Server = Redirect("308 https://localhost:$server_port/next") },
        new("a redirect that is not followed", false)
        {
            Client = "follow_redirects: false", Server = Redirect("307 /next"),
        },
        new("a redirect loop", false) { Server = "return 307 /again;" },
        new("a password for another domain", false)
        {
            Client = Password,
            Server = Redirect("307 https://localhost:$server_port/next") + Require("$http_authorization", Basic),
            Difference = "Go's client library sends configured credentials to wherever a redirect leads",
        },
    ];

    /// <summary>Settings that Debian's Prometheus lacks.</summary>
    public static readonly ConnectionRow[] Promtail =
    [
        Authorize("username_file", true, "basic_auth: {username_file: FOLDER/word, password: word}", Basic),
        new("a header's file", true)
        {
            Client = "http_headers: {X-Team: {files: [FOLDER/word]}}", Server = Require("$http_x_team", "shop"),
        },
        new("no_proxy", true) { Client = "proxy_url: 'http://PLAIN_PROXY', no_proxy: 127.0.0.1" },
        new("a Host header that the server does not know", true)
        {
            Client = Host, Server = Require("$host", "127.0.0.1"),
        },
        new("a Host header that names the server", false)
        {
            Client = Host, Chain = "named+issuing", IsNewlyRefused = true,
        },
        new("a Host header and server_name", true)
        {
            Client = Host,
            Chain = "named+issuing",
            ServerName = "logs.test",
            Server = Require("$host", "logs.test") + Require("$ssl_server_name", "logs.test"),
            Difference = "Promtail ignores the header, but with server_name it is the only way to choose the host",
        },
        new("a Host header beside a wrong server_name", false)
        {
            Client = Host, Chain = "named+issuing", ServerName = "other.test",
        },
        new("neither name matches", false) { Client = "headers: {Host: other.test}", Chain = "named+issuing" },
    ];

    public static readonly ConnectionRow[] Probes =
    [
        new("a POST after a 302", true) { Client = Post, Server = Redirect("302 /next") + RequireMethod("GET", "") },
        new("a POST after a 303", true) { Client = Post, Server = Redirect("303 /next") + RequireMethod("GET", "") },
        new("a POST after a 307", true) { Client = Post, Server = Redirect("307 /next") + RequireMethod("POST", "3") },
        new("a HEAD after a 303", true)
        {
            Client = "method: HEAD", Server = Redirect("303 /next") + RequireMethod("HEAD", ""),
        },
        new("Host after a relative redirect", true)
        {
            Client = Host, Chain = "named+issuing", Server = Redirect("302 /next") + Require("$host", "logs.test"),
        },
        new("Host after a redirect to another name", true)
        {
            Client = Host,
            Chain = "",
            Server = Redirect("301 http://localhost:$server_port/next") + Require("$host", "localhost"),
        },
        new("a Host that the certificate lacks", false) { Client = Host },
        new("server_name after a redirect to another name", false)
        {
            ServerName = "logs.test",
            Chain = "named+issuing",
            Server = Redirect("302 https://localhost:$server_port/next"),
        },
        new("a redirect to a name with several addresses", true)
        {
            Server = Redirect("302 http://several.test:SECOND_PORT/next"),
        },
        new("a cookie across a redirect", true)
        {
            Server = "add_header Set-Cookie 'id=7; Path=/';" + Redirect("302 /next") + Require("$cookie_id", "7"),
        },
        new("a redirect to another protocol", false) { Server = Redirect("302 ftp://127.0.0.1:$server_port/") },
    ];

    private static ConnectionRow Present(string name, bool delivers, string chain, string trusted) =>
        new(name, delivers) { Chain = chain, Trusted = trusted };

    private static ConnectionRow NameOnlyInSubject(string name, string chain, string host) =>
        new(name, false) { Chain = chain, ServerName = host };

    /// <summary>The request must come from the proxy's address, without what was meant for the proxy.</summary>
    private static ConnectionRow Proxy(string name, bool delivers, string url) => new(name, delivers)
    {
        Client = $"proxy_url: {url}",
        Server = delivers
            ? Require("$remote_addr", "127.0.0.2") + Require("$http_x_team", "")
                + Require("$http_proxy_authorization", "")
            : "",
    };

    private static ConnectionRow Authorize(string name, bool delivers, string client, string header) =>
        new(name, delivers) { Client = client, Server = Require("$http_authorization", header) };

    private static string Redirect(string response) => $"if ($uri != /next) {{ return {response}; }}";

    private static string RequireMethod(string method, string length) =>
        Require("$request_method", method) + Require("$content_length", length);

    private static string Require(string variable, string value) => $"if ({variable} != '{value}') {{ return 403; }}";
}
