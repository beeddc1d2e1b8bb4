namespace Weir.Routing.Configuration.Doctor;

/// <summary>Finds push listeners that anyone who can reach this host may use without authentication.</summary>
internal sealed class OpenListenerCheck : IConfigurationCheck
{
    private const string Code = "open-listener";

    private static readonly (string Name, string What)[] Listeners =
        [("loki.source.api", "lines of any tenant"), ("prometheus.receive_http", "samples")];

    public void Examine(ConfigurationView configuration, Findings findings)
    {
        foreach (var receiver in configuration.Named("otelcol.receiver.otlp"))
            foreach (var listener in receiver.Body.Blocks.Where(block => block.Name is "grpc" or "http"))
                ExamineTelemetry(listener, findings);
        foreach (var (name, what) in Listeners)
        foreach (var source in configuration.Named(name))
        {
            var http = source.Body.Blocks.FirstOrDefault(block => block.Name == "http");
            if (http?.Blocks.Any(AsksWho) == true || IsLoopback(http?.Text("listen_address") ?? "")) continue;
            findings.Add(Code, http?.PlaceOf("listen_address") ?? source.Body.Header,
                $"anyone who can reach this listener can push {what}",
                "add an auth block with bearer_token_file to its http block, or set listen_address = \"127.0.0.1\"");
        }
    }

    private static void ExamineTelemetry(BodyView listener, Findings findings)
    {
        var endpoint = listener.Text("endpoint");
        if (listener.Gives("auth") || IsLoopback(endpoint[..Math.Max(endpoint.LastIndexOf(':'), 0)])
            || listener.Blocks.Any(block => block.Name == "tls" && block.Text("client_ca_file").Length > 0)) return;
        findings.Add(Code, listener.PlaceOf("endpoint"), "anyone who can reach this listener can push telemetry",
            "set auth = otelcol.auth.bearer.NAME.handler, or use an endpoint on 127.0.0.1");
    }

    private static bool AsksWho(BodyView block) => block.Name == "auth"
        || (block.Name == "tls" && block.Text("client_auth_type") == "RequireAndVerifyClientCert");

    private static bool IsLoopback(string address)
    {
        var host = address.Contains(':', StringComparison.Ordinal) ? $"[{address.Trim('[', ']')}]" : address;
        return host.Length > 0 && Uri.TryCreate($"tcp://{host}", UriKind.Absolute, out var url) && url.IsLoopback;
    }
}
