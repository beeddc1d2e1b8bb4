using System.Buffers.Binary;
using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Http;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Metrics.Exporters.Blackbox;

public sealed class ProbeTests
{
    private const string Modules = """
        modules:
          page: { prober: http, http: { preferred_ip_protocol: ip4, fail_if_body_not_matches_regexp: ["ready$"] } }
          tls: { prober: http, http: { preferred_ip_protocol: ip4, tls_config: { insecure_skip_verify: true } } }
          talk:
            prober: tcp
            tcp:
              preferred_ip_protocol: ip4
              query_response: [{ expect: "^hello (.+)$", send: "I am ${1}" }, { expect: "^bye" }]
          zone:
            prober: dns
            dns:
              query_name: example.com
              query_type: SOA
              validate_answer_rrs: { fail_if_not_matches_regexp: ["\tSOA\t.* 7 "] }
          ping: { prober: icmp, timeout: 5s, icmp: { preferred_ip_protocol: ip4 } }
        """;

    [Fact]
    public async Task A_page_is_asked_for_and_redirects_are_followed()
    {
        await using var server = await LoopbackServer.StartAsync(context =>
        {
            if (context.Request.Path == "/")
            {
                context.Response.StatusCode = 302;
                context.Response.Headers.Location = "/next";
                return Task.CompletedTask;
            }

            context.Response.StatusCode = 200;
            return context.Response.WriteAsync("all ready");
        });
        await using var rig = new BlackboxRig(Modules);

        var found = await rig.ProbeAsync($"localhost:{server.Port}", "page");

        Assert.Null(rig.Problem);
        Assert.Equal(
            [
                "probe_dns_lookup_time_seconds …", "probe_duration_seconds …", "probe_failed_due_to_regex 0",
                "probe_http_content_length -1",
                .. new[] { "connect", "processing", "resolve", "tls", "transfer" }.Select(
                    phase => $"probe_http_duration_seconds{{phase=\"{phase}\"}} …"),
                "probe_http_redirects 1", "probe_http_ssl 0", "probe_http_status_code 200",
                "probe_http_uncompressed_body_length 9", "probe_http_version 1.1", "probe_ip_addr_hash …",
                "probe_ip_protocol 4", "probe_success 1",
            ],
            found.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("shop.test", "", true)]
    [InlineData("www.shop.test:8080", "", true)]
    [InlineData("site.test", "Host: site.test,", true)]
    [InlineData("login.test", "", false)]
    [InlineData("myshop.test", "", false)]
    public async Task The_credentials_of_a_module_follow_a_redirect_only_within_the_domain_of_the_target(
        string next, string headers, bool areSent)
    {
        using var proxy = new TcpListener(IPAddress.Loopback, 0);
        proxy.Start();
        await using var rig = new BlackboxRig($$"""
            modules: { a: { prober: http, http: { bearer_token: t0ken,
              headers: { {{headers}} Cookie: id=7, X-Plain: a },
              http_headers: { X-Key: { secrets: [b], values: [a], files: [] }, X-List: [c] },
              proxy_url: "http://{{proxy.LocalEndpoint}}", skip_resolve_phase_with_proxy: true } } }
            """);

        var probing = rig.ProbeAsync("shop.test", "a");
        var first = await AnswerAsync($"302 Found\r\nLocation: http://{next}/next");
        var second = await AnswerAsync("200 OK");

        Assert.Contains("probe_success 1", await probing);
        string[] secrets = ["Authorization: Bearer t0ken", "Cookie: id=7", "X-Key: a, b", "X-List: c"];
        Assert.Equal(secrets, secrets.Intersect(first));
        Assert.Equal(areSent ? secrets : [], secrets.Intersect(second));
        Assert.Contains("X-Plain: a", second);

        async Task<List<string>> AnswerAsync(string status)
        {
            using var client = await proxy.AcceptTcpClientAsync().WaitAsync(TimeSpan.FromMinutes(1));
            using var reader = new StreamReader(client.GetStream());
            List<string> lines = [];
            while (await reader.ReadLineAsync() is { Length: > 0 } line) lines.Add(line);
            await client.GetStream().WriteAsync(
                Encoding.ASCII.GetBytes($"HTTP/1.1 {status}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"));
            return lines;
        }
    }

    [Fact]
    public async Task A_page_that_is_not_as_it_should_be_fails_with_the_reason()
    {
        await using var server = await LoopbackServer.StartAsync(context =>
        {
            context.Response.StatusCode = context.Request.Path == "/starting" ? 200 : 500;
            return context.Response.WriteAsync("not yet");
        });
        await using var rig = new BlackboxRig(Modules);
        await using var other = new BlackboxRig(Modules);

        var body = await rig.ProbeAsync($"http://127.0.0.1:{server.Port}/starting", "page");
        var status = await other.ProbeAsync($"http://127.0.0.1:{server.Port}/broken", "page");

        Assert.Subset(body.ToHashSet(), new HashSet<string> { "probe_failed_due_to_regex 1", "probe_success 0" });
        Assert.Equal("the body does not match ready$", rig.Problem);
        Assert.Subset(status.ToHashSet(), new HashSet<string> { "probe_http_status_code 500", "probe_success 0" });
        Assert.Equal("unexpected HTTP status 500", other.Problem);
    }

    [Fact]
    public async Task A_body_comes_from_a_file_and_an_answer_may_be_packed()
    {
        var file = Path.Combine(AppContext.BaseDirectory, "Weir.Node.Tests.runtimeconfig.json"); // any file would do
        await using var server = await LoopbackServer.StartAsync(async context =>
        {
            context.Response.StatusCode = 200;
            context.Response.Headers.ContentEncoding = context.Request.Headers.AcceptEncoding.ToString();
            await using var packed = new BrotliStream(context.Response.Body, CompressionLevel.Fastest);
            await packed.WriteAsync("all ready"u8.ToArray());
        });
        await using var rig = new BlackboxRig($$"""
            modules: { a: { prober: http, http: { preferred_ip_protocol: ip4, method: POST, body_file: "{{file}}",
              compression: br, fail_if_body_not_matches_regexp: ["^all ready$"] } } }
            """);

        var found = await rig.ProbeAsync($"localhost:{server.Port}", "a");

        Assert.Null(rig.Problem);
        Assert.Contains("probe_http_uncompressed_body_length 9", found);
        Assert.Equal(await File.ReadAllBytesAsync(file), Assert.Single(server.Seen).Body);
    }

    [Fact]
    public async Task A_truncated_compressed_body_fails_the_probe()
    {
        await using var server = await LoopbackServer.StartAsync(context => TruncatedGzip.AnswerAsync(context, "ok"));
        await using var rig = new BlackboxRig(
            "modules: { a: { prober: http, http: { preferred_ip_protocol: ip4, compression: gzip } } }");

        Assert.Contains("probe_success 0", await rig.ProbeAsync($"localhost:{server.Port}", "a"));
    }

    [Fact]
    public async Task A_name_that_only_the_proxy_knows_is_left_to_it()
    {
        await using var proxy = await LoopbackServer.StartAsync(context =>
        {
            context.Response.StatusCode = 200;
            return Task.CompletedTask;
        });
        await using var rig = new BlackboxRig($$"""
            modules: { a: { prober: http, http: { proxy_url: "http://127.0.0.1:{{proxy.Port}}",
              skip_resolve_phase_with_proxy: true } } }
            """);

        Assert.Contains("probe_success 1", await rig.ProbeAsync("http://inside.invalid/", "a"));
    }

    [Fact]
    public async Task It_says_when_a_certificate_ends()
    {
        using var certificate = TlsTests.SelfSigned();
        await using var server = await LoopbackServer.StartAsync(https: options =>
            options.ServerCertificate = certificate);
        await using var rig = new BlackboxRig(Modules);

        var found = await rig.ProbeAsync($"https://localhost:{server.Port}", "tls");

        var end = new DateTimeOffset(certificate.NotAfter.ToUniversalTime()).ToUnixTimeSeconds();
        Assert.Contains($"probe_ssl_earliest_cert_expiry {end}", found);
        Assert.Contains("probe_tls_version_info{version=\"TLS 1.3\"} 1", found);
        Assert.Contains("probe_http_version 2", found);
        Assert.Contains("probe_success 1", found);
    }

    [Fact]
    public async Task A_talk_over_TCP_goes_line_by_line()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var answering = Task.Run(async () =>
        {
            using var client = await listener.AcceptTcpClientAsync();
            await using var stream = client.GetStream();
            await stream.WriteAsync("wait\r\nhello prober\r\n"u8.ToArray());
            using var reader = new StreamReader(stream);
            var said = await reader.ReadLineAsync();
            await stream.WriteAsync("bye\n"u8.ToArray());
            return said;
        });
        await using var rig = new BlackboxRig(Modules);

        var found = await rig.ProbeAsync(listener.LocalEndpoint.ToString()!, "talk");

        Assert.Equal("I am prober", await answering);
        Assert.Contains("probe_success 1", found);
    }

    [Fact]
    public async Task A_name_server_is_asked_for_records()
    {
        using var server = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        var answering = Task.Run(async () =>
        {
            var asked = await server.ReceiveAsync();
            var answer = new List<byte>(asked.Buffer);
            answer[2] = 0x81;
            answer[7] = 1;
            // The name of the question, SOA, class, time to live, length; two empty names and five numbers.
            answer.AddRange([0xc0, 12, 0, 6, 0, 1, 0, 0, 0, 60, 0, 22, 0, 0]);
            var numbers = new byte[20];
            for (var i = 0; i < 5; i++) BinaryPrimitives.WriteInt32BigEndian(numbers.AsSpan(4 * i), 7 + i);
            answer.AddRange(numbers);
            await server.SendAsync(answer.ToArray(), asked.RemoteEndPoint);
        });
        await using var rig = new BlackboxRig(Modules);

        var found = await rig.ProbeAsync(server.Client.LocalEndPoint!.ToString()!, "zone");

        await answering;
        Assert.Null(rig.Problem);
        Assert.Contains("probe_dns_serial 7", found);
        Assert.Contains("probe_dns_answer_rrs 1", found);
    }

    [Fact]
    [Needs(Need.Root)]
    public async Task An_echo_comes_back()
    {
        await using var rig = new BlackboxRig(Modules);

        var found = await rig.ProbeAsync("127.0.0.1", "ping");

        Assert.Null(rig.Problem);
        Assert.Contains("probe_icmp_duration_seconds{phase=\"rtt\"} …", found);
    }
}
