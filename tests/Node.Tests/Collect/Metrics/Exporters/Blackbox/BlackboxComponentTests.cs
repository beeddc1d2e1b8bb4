using System.Collections.Concurrent;
using Weir.Node.Collect.Metrics.Exporters.Blackbox;
using Weir.Node.OperatingSystem;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Tests.Collect.Metrics.Exporters.Blackbox;

public sealed class BlackboxComponentTests
{
    [Theory]
    [InlineData("{ prober: websocket }")]
    [InlineData("{ prober: http, http: { enable_http3: true } }")]
    [InlineData("{ prober: tcp, tcp: { query_response: [{ send: !!binary AAE= }, { expect_bytes: S }] } }")]
    public async Task An_unsupported_module_is_rejected_only_when_it_is_used(string module)
    {
        await using var server = await LoopbackServer.StartAsync();
        var modules = $"modules: {{ odd: {module}, http_2xx: {{ prober: http }} }}";
        var target = new ProbeTarget { Name = "a", Address = $"127.0.0.1:{server.Port}" };
        await using var rig = new BlackboxRig(modules);
        await using var other = new BlackboxRig(modules);

        await rig.ApplyAsync(target);

        Assert.Contains("probe_success 1", await rig.ProbeAsync(target.Address, ""));
        Assert.StartsWith("modules.odd.", Assert.Single(await rig.ProbeAsync(target.Address, "odd")));
        await Assert.ThrowsAsync<ComponentException>(() => other.ApplyAsync(target with { Module = "odd" }));
    }

    [Theory]
    [InlineData("", "Basic dTpwQHNz")]
    [InlineData("bearer_token: own", "Bearer own")]
    [InlineData("headers: { Authorization: Own }", "Own")]
    public async Task The_password_of_a_target_goes_only_to_its_own_server(string http, string expected)
    {
        var seen = new ConcurrentQueue<string>();
        await using var other = await LoopbackServer.StartAsync(context =>
        {
            seen.Enqueue(context.Request.Headers.Authorization.ToString());
            return Task.CompletedTask;
        });
        await using var server = await LoopbackServer.StartAsync(context =>
        {
            seen.Enqueue(context.Request.Headers.Authorization.ToString());
            context.Response.Redirect(context.Request.Path == "/" ? "/next" : $"http://127.0.0.1:{other.Port}/");
            return Task.CompletedTask;
        });
        await using var rig = new BlackboxRig($"modules: {{ web: {{ prober: http, http: {{ {http} }} }} }}");

        await rig.ProbeAsync($"http://u:p%40ss@127.0.0.1:{server.Port}/", "web");

        Assert.Equal([expected, expected], seen.Take(2));
        Assert.DoesNotContain("Basic", seen.ElementAt(2));
        Assert.DoesNotContain("p%40ss", rig.Status.Target);
    }

    [Fact]
    public async Task Parts_of_an_expected_line_become_labels()
    {
        await using var server = await LoopbackServer.StartAsync();
        await using var rig = new BlackboxRig("""
            modules:
              banner:
                prober: tcp
                tcp:
                  query_response:
                  - send: "GET / HTTP/1.0\r\n\r"
                  - { expect: "^HTTP/([^ ]+)", labels: [{ name: version, value: "v${1}" }] }
            """);

        var page = await rig.ProbeAsync($"127.0.0.1:{server.Port}", "banner");

        Assert.Contains("probe_expect_info{version=\"v1.1\"} 1", page);
    }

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
                $"instance={HostName.Read(HostNameForm.Full).Instance}", "job=integrations/blackbox/web",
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
    [InlineData("modules: { a: { prober: http, http: { bearer_token:hunter2 } } }", "modules.a.http.bearer_token: ")]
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
