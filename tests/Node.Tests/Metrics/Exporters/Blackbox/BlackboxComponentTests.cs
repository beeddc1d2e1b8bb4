using Weir.Node.Metrics.Exporters.Blackbox;

namespace Weir.Node.Tests.Metrics.Exporters.Blackbox;

public sealed class BlackboxComponentTests
{
    [Fact]
    public async Task Each_target_is_exported_as_Alloy_exports_it()
    {
        await using var rig = new BlackboxRig("{ modules: { http_2xx: { prober: http, timeout: 5s } } }");
        var labels = new Dictionary<string, string> { ["env"] = "dev", ["job"] = "lost" };

        var exported = Assert.Single(await rig.ApplyAsync(
            new ProbeTarget { Name = "web", Address = "https://example.com", Module = "http_2xx", Labels = labels }));

        Assert.Equal(
            [
                "__address__=alloy.internal:12345",
                "__metrics_path__=/api/v0/component/prometheus.exporter.blackbox.rig/metrics",
                "__param_module=http_2xx", "__param_target=https://example.com", "env=dev",
                $"instance={Environment.MachineName}", "job=integrations/blackbox/web",
            ],
            exported.Select(label => $"{label.Key}={label.Value}").Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Over_the_network_only_targets_of_the_configuration_are_asked()
    {
        await using var rig = new BlackboxRig("modules: { tcp: { prober: tcp } }");
        await rig.ApplyAsync(new ProbeTarget { Name = "a", Address = "127.0.0.1:1" });

        var known = await rig.ProbeAsync("127.0.0.1:1", "tcp", isForeign: true);
        var other = await rig.ProbeAsync("127.0.0.1:2", "tcp", isForeign: true);

        Assert.Contains("probe_success 0", known);
        Assert.Equal(["this component has no such target"], other);
    }

    [Theory]
    [InlineData("modules: [", "the text is not valid YAML: unexpected end of input")]
    [InlineData("modules: [}\n", "the text is not valid YAML (line 1, column 11)")]
    [InlineData("module: {}", "no modules are defined")]
    [InlineData("modules: { a: { timeout: 5s } }", "modules.a: prober is missing")]
    [InlineData("modules: { a: { prober: http, http: { methd: GET } } }",
        "modules.a.http.methd: unknown key; did you mean \"method\"?")]
    [InlineData("modules: { a: { prober: http, http: { valid_status_codes: 200 } } }",
        "modules.a.http.valid_status_codes: expected list(number), got number")]
    [InlineData("modules: { a: { prober: http, http: { fail_if_body_matches_regexp: ['('] } } }",
        "modules.a.http.fail_if_body_matches_regexp: ")]
    [InlineData("modules: { a: { prober: dns } }", "modules.a.dns: query_name is required")]
    [InlineData("modules: { a: { prober: dns, dns: { query_name: x, query_type: LOC } } }",
        "modules.a.dns.query_type: \"LOC\" is not a supported type")]
    public void A_mistake_in_a_module_is_named_with_its_place(string yaml, string expected)
    {
        ProbeModule.ReadAll(yaml, out var problem);

        Assert.StartsWith(expected, problem);
    }

    [Fact]
    public void A_file_as_people_have_it_is_read()
    {
        const string File = """
            modules:
              http_post_2xx:
                prober: http
                timeout: 5s
                http:
                  valid_http_versions: ["HTTP/1.1", "HTTP/2.0"]
                  valid_status_codes: []  # Defaults to 2xx
                  method: POST
                  headers: { Content-Type: application/json }
                  body: '{}'
                  follow_redirects: false
                  fail_if_header_not_matches: [{ header: Access-Control-Allow-Origin, regexp: '(\*|example\.com)' }]
                  tls_config: { insecure_skip_verify: true }
                  basic_auth: { username: user, password: secret }
                  preferred_ip_protocol: "ip4"
                  ip_protocol_fallback: false
              smtp_starttls:
                prober: tcp
                tcp:
                  query_response:
                    - expect: "^220 ([^ ]+) ESMTP (.+)$"
                    - send: "EHLO prober"
                    - send: "STARTTLS"
                    - starttls: true
              icmp: { prober: icmp, icmp: { payload_size: 56, dont_fragment: true } }
              grpc: { prober: grpc, grpc: { tls: true, preferred_ip_protocol: ip4 } }
            """;

        var modules = ProbeModule.ReadAll(File, out var problem);

        Assert.Equal(("", 4), (problem, modules.Count));
        var (http, tcp) = (modules["http_post_2xx"].Http, modules["smtp_starttls"].Tcp);
        Assert.Equal((ProbeProtocol.Ip4, false), (http.Route.Preferred, http.Route.FallsBack));
        Assert.Equal(("user", false), (http.Client.BasicAuth?.Username, http.Client.FollowRedirects));
        Assert.Equal((4, true), (tcp.Talk.Count, tcp.Talk[3].StartsTls));
    }
}
