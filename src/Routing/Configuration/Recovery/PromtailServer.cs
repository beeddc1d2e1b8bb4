using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Recovery;

/// <summary>Handles a <c>server</c> block as Promtail and Grafana Agent have it. The block is dropped, and a warning
/// names the replacement for each of its fields.</summary>
internal static class PromtailServer
{
    private const string Address = "--server.http.listen-addr";
    private const string TlsHint = "write http { tls { cert_file = … then key_file = … } }";
    private const string NoGrpc = "remove it: Weir's API does not use gRPC";
    private const string NoTimeouts = "remove it: Weir's server has no such setting";
    private const string Others = "remove it: Weir has no equivalent";

    /// <summary>Hints by the prefix of a field's name. The first match applies, and VALUE stands for the field's
    /// value.</summary>
    private static readonly (string Prefix, string Hint)[] Hints =
    [
        ("log_level", "write logging { level = VALUE }"),
        ("log_format", "write logging { format = VALUE }"),
        ("log_source_ips", "remove it: Weir logs no requests"), ("log_request", "remove it: Weir logs no requests"),
        ("http_tls_config", TlsHint), ("tls", TlsHint),
        ("http_path_prefix", "remove it; start weir with --server.http.ui-path-prefix=VALUE"),
        ("http_server_", NoTimeouts), ("http_listen_conn_limit", NoTimeouts), ("http_listen_network", NoTimeouts),
        ("grpc", NoGrpc),
        ("graceful_shutdown_timeout", "remove it: undelivered data stays in the spool at shutdown"),
        ("register_instrumentation", "remove it: /metrics is always served"),
        ("profiling_enabled", "remove it: Weir has no profiling endpoint"),
        ("enable_runtime_reload", "remove it: POST /-/reload and SIGHUP always reload"),
        ("health_check_target", "remove it: /-/ready and /-/healthy report component status"),
        ("external_url", "remove it: Weir does not use an external URL"),
        ("disable", $"remove it: {Address}=127.0.0.1:12345 restricts the server to this host"),
    ];

    /// <summary>Reports one warning for the block, with its listen address, and one for each other field.</summary>
    public static void Report(BlockSyntax server, DiagnosticBag diagnostics, string code)
    {
        foreach (var (name, value, statement) in FieldsOf(server.Body))
        {
            if (IsAddress(name) || IsPort(name)) continue;
            diagnostics.Warning(statement.NamePlace, $"\"{name}\" has no effect in the block \"server\"",
                HintFor(name, value), code);
        }

        var (address, port) = ReadListener(server);
        var exception = OpensDefaultPort(server) ? ", except on the address of `weir alloy run`" : "";
        diagnostics.Warning(server.NamePlace, $"block \"server\" is a Promtail setting and has no effect{exception}",
            port.Length == 0 && address.Length == 0
                ? $"remove it; the flag {Address} sets the listen address"
                : $"remove it; start weir with {Address}={(address.Length == 0 ? "0.0.0.0" : address)}"
                    + $":{(port.Length == 0 ? "80" : port)}", code);
    }

    /// <summary>Whether a <c>server</c> block asks for Alloy's default port on all addresses, 0.0.0.0:12345. Weir
    /// ignores any other address in that block, because clients that use the default, 127.0.0.1:12345, must still reach
    /// the node.</summary>
    public static bool OpensDefaultPort(IEnumerable<SyntaxTree> trees) =>
        trees.SelectMany(tree => tree.Body.Statements).OfType<BlockSyntax>()
            .Any(block => block.Name == "server" && OpensDefaultPort(block));

    private static bool OpensDefaultPort(BlockSyntax server) => ReadListener(server) is ("0.0.0.0", "12345");

    private static (string Address, string Port) ReadListener(BlockSyntax server)
    {
        var fields = FieldsOf(server.Body).ToList();
        return (fields.FindLast(field => IsAddress(field.Name)).Value ?? "",
            fields.FindLast(field => IsPort(field.Name)).Value ?? "");
    }

    private static bool IsAddress(string name) => name is "http_listen_address" or "listen_address";

    private static bool IsPort(string name) => name is "http_listen_port" or "listen_port";

    private static string HintFor(string name, string value)
    {
        foreach (var (prefix, hint) in Hints)
        {
            if (!name.StartsWith(prefix, StringComparison.Ordinal)) continue;
            var shown = value.Length == 0 ? "…" : StringLiteral.Encode(value);
            return hint.Replace("VALUE", shown, StringComparison.Ordinal);
        }

        return Others;
    }

    // The fields of a nested http block count as the server's own. Those of grpc do not: they are for another listener.
    private static IEnumerable<(string Name, string Value, StatementSyntax Statement)> FieldsOf(BodySyntax body)
    {
        foreach (var statement in body.Statements)
        {
            if (statement is BlockSyntax { Name: "http" } http)
                foreach (var inner in FieldsOf(http.Body)) yield return inner;
            else yield return (statement.Name, ValueOf(statement), statement);
        }
    }

    private static string ValueOf(StatementSyntax statement) => (statement as AttributeSyntax)?.Value switch
    {
        LiteralSyntax { Value: StringValue text } => text.Text,
        LiteralSyntax { Value: NumberValue number } => number.ToText(),
        _ => "",
    };
}
