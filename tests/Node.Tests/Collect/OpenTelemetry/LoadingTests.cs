using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Node.Tests.Collect.OpenTelemetry;

/// <summary>What is said of components of OpenTelemetry when they load.</summary>
public sealed class LoadingTests
{
    private const string Tls = "otelcol.receiver.otlp 't' { output { }; grpc { tls { cert_file = 'c'; key_file = 'k'; ";
    private const string Grpc = "otelcol.exporter.otlp 't' { client { endpoint = 'a:1'; ";
    private const string Http = "otelcol.exporter.otlphttp 't' { ";
    private const string Attributes = "otelcol.processor.attributes 't' { output { }; ";
    private const string Resolver = "otelcol.exporter.loadbalancing 't' { resolver { ";
    private const string Header = "otelcol.auth.headers 't' { header { ";

    [Theory]
    [InlineData(Tls + "ca_file = 'a' } } }", "ca_file: it has no effect on a listener")]
    [InlineData(Tls + "min_version = '3' } } }", "min_version: \"3\" is not a TLS version")]
    [InlineData(Tls + "min_version = '1.3'; max_version = '1.2' } } }", "max_version: \"1.2\" is not a TLS version")]
    [InlineData(Tls + "curve_preferences = ['P256'] } } }", "curve_preferences: it has no effect")]
    [InlineData(Grpc + "tls { cipher_suites = ['TLS_AES_128_GCM_SHA256'] } } }", "cipher_suites: it has no effect")]
    [InlineData(Grpc + "tls { insecure = true; ca_file = 'a' } } }", "disables encryption")]
    [InlineData(
        Http + "client { endpoint = 'unused' }; logs_endpoint = 'http://a/l' }", "only signals with an endpoint")]
    [InlineData(
        "otelcol.receiver.otlp 't' { output { }; grpc { keepalive { enforcement_policy { min_time = '1m' } } } }",
        "min_time: it has no effect")]
    [InlineData("otelcol.auth.bearer 't' { token = '' }", "token: it is empty")]
    [InlineData("otelcol.auth.basic 't' { username = 'u' }", "password: it is empty")]
    [InlineData(Resolver + "static { hostnames = [] } } }", "everything waits in the spool")]
    [InlineData("otelcol.processor.batch 't' { output { }; metadata_keys = ['Cookie'] }", "Cookie may hold a secret")]
    public void What_does_not_do_what_it_says_is_warned_of_at_load(string text, string message) =>
        AssertFound(text, DiagnosticSeverity.Warning, message);

    [Theory]
    [InlineData(Http + "client { endpoint = 'unused' } }", "client: endpoint: ")]
    [InlineData(Http + "client { endpoint = '' } }", "endpoint: must not be empty")]
    [InlineData(Http + "client { endpoint = 'http://a'; proxy_url = 'a b' } }", "proxy_url: it must be")]
    [InlineData(Grpc + "authority = 'a b' } }", "is not a host")]
    [InlineData("otelcol.auth.bearer 't' { token = 't'; header = 'a b' }", "is not a valid header name")]
    [InlineData("otelcol.receiver.otlp 't' { output { }; http { logs_url_path = '/a//b' } }", "is not a path")]
    [InlineData(Attributes + "action { action = 'extract'; pattern = '(?P<a>.)' } }", "key: it is missing")]
    [InlineData(Attributes + "include { match_type = 'strict'; span_kinds = ['sever'] } }", "is not a span kind")]
    [InlineData(Attributes + "include { match_type = 'strict'; log_severity { min = 'WARNING' } } }",
        "is not a severity")]
    [InlineData(Attributes + "include { match_type = 'regexp'; attribute { key = 'a'; value = '(' } } }", "include: ")]
    [InlineData(Resolver + "aws_cloud_map { namespace = 'n'; service_name = 's' } } }", "the AWS Cloud Map API")]
    [InlineData(Resolver + "} }", "exactly one of the blocks")]
    [InlineData(Resolver + "dns { hostname = 'a' }; static { hostnames = ['a'] } } }", "exactly one of the blocks")]
    [InlineData(Resolver + "static { hostnames = ['a', 'http://b'] } } }", "element 2 is not a valid backend")]
    [InlineData(Resolver + "static { hostnames = ['a:port'] } } }", "element 1 is not a valid backend")]
    [InlineData(Resolver + "dns { hostname = 'a:1' } } }", "a valid host name")]
    [InlineData(Resolver + "dns { hostname = 'a'; port = 'otlp' } } }", "from 1 to 65535")]
    [InlineData(Resolver + "kubernetes { service = 'a/b' } } }", "not a valid Service name")]
    [InlineData(Resolver + "kubernetes { service = 'a'; ports = [0] } } }", "from 1 to 65535")]
    [InlineData(Resolver + "dns { hostname = 'a' } }; ring_size = 5 }", "131071 or 36000")]
    [InlineData(Header + "key = 'a'; from_context = 'Authorization' } }", "Authorization may hold a secret")]
    [InlineData(Header + "key = 'X-Api-Key'; from_context = 'a' } }", "X-Api-Key may hold a secret")]
    [InlineData(Header + "key = 'a'; from_attribute = 'raw' } }", "the other attributes are credentials")]
    [InlineData(Header + "key = 'a'; from_context = 'a'; value = 'b' } }", "only one of value")]
    [InlineData(Header + "key = 'a'; from_context = 'a' }; header { key = 'b'; from_context = 'b' } }", "one value")]
    public void What_cannot_work_is_refused_at_load(string text, string message) =>
        AssertFound(text, DiagnosticSeverity.Error, message);

    private static void AssertFound(string text, DiagnosticSeverity severity, string message)
    {
        var read = TelemetryText.Read(text);

        Assert.Contains(message,
            string.Join('\n', read.Findings.Where(one => one.Severity == severity).Select(one => one.Message)));
        Assert.Equal(severity == DiagnosticSeverity.Error, read.Plans is null);
    }
}
