using Weir.Node.Application.Wiring;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Formatting;

namespace Weir.Node.Tests.Operate.Configuration.Redaction;

public sealed class RedactedTextTests
{
    static RedactedTextTests() => NodeSchema.Register();

    [Theory]
    [InlineData("config.alloy", "loki.write \"a\" {\n\tendpoint {\n\t\turl = \"http://u:hunter2@loki/push\"\n\t}\n}\n")]
    [InlineData("config.alloy", "a \"b\" {\n\tpassword = \"hunter2\"\n}\n")]
    [InlineData("config.alloy", "a \"b\" {\n\tpassword = \"x\" +\n\t\t\"hunter2\"\n}\n")]
    [InlineData("config.alloy", "a \"b\" {\n\tkey_pem = `-----BEGIN\nhunter2\n-----END`\n}\n")]
    [InlineData("config.alloy", "// password = \"hunter2\"\na \"b\" {\n\tx = 1\n}\n")]
    [InlineData("promtail.yaml", "clients:\n  - url: http://loki\n    bearer_token: hunter2\n")]
    [InlineData("promtail.yaml", "clients:\n  - basic_auth:\n      password: |\n        hunter2\n    tenant_id: a\n")]
    [InlineData("promtail.yaml", "clients:\n  - url: https://12345:hunter2@loki/push\n")]
    [InlineData("config.alloy", """a { targets = [{ address = "u:hunter2@shop:80/up" }] }""")]
    [InlineData("config.alloy", """a { config = "{ http: { basic_auth: { username: u, password: hunter2 } } }" }""")]
    [InlineData("config.alloy", """a { config = "{\"http\":{\"bearer_token\":\"hunter2\"}}" }""")]
    [InlineData("config.alloy", """a { config = "http:\n  headers:\n    X-Id: hunter2\n" }""")]
    [InlineData("config.alloy", """a { config = `{ a: http://one/, proxy_url: http://u:hunter2@two/ }` }""")]
    [InlineData("config.alloy", """a { servers = "http://one/,http://u:hunter2@two/" }""")]
    [InlineData("config.alloy", """a { url = "http://one/probe?target=http://u:hunter2@two/" }""")]
    [InlineData("config.alloy", """a { url = "http://one/probe?target=http://two/?token=a?hunter2&b=1" }""")]
    [InlineData("promtail.yaml", "- url: https://0123456789abcdef0123456789abcdef:hunter2@loki/push")]
    [InlineData("promtail.yaml", "proxy_url: u:hunter2@proxy:3128")]
    [InlineData("promtail.yaml", "targets: [u:hunter2@one:80, v:hunter2@two]")]
    [InlineData("promtail.yaml", "http_headers:\n  X-Id: {secrets: [hunter2]}")]
    [InlineData("promtail.yaml", "http_headers:\n  X-Id:\n    values:\n    - hunter2\n    - 'hunter2'")]
    [InlineData("promtail.yaml", "proxy_connect_header: {X-Id: [hunter2]}")]
    [InlineData("promtail.yaml", "- headers: # of the gateway\n# shop\n    X-Id: hunter2")]
    [InlineData("promtail.yaml", "headers:\n  \"X-Id\": hunter2")]
    [InlineData("promtail.yaml", "password:\n  hunter2")]
    [InlineData("promtail.yaml", "  password:hunter2")]
    [InlineData("promtail.yaml", "- bearer_token hunter2")]
    [InlineData("promtail.yaml", "header: {X-Id: hunter2}")]
    [InlineData("promtail.yaml", "proxy_url: http://u:hunter2/a#hunter2@proxy:3128")]
    [InlineData("config.alloy", "a {\n header {\n  value = \"hunter2\"\n }\n}")]
    [InlineData("config.alloy", "a {\n config = \"http:\\n\" +\n \"  bearer_token: hunter2\\n\"\n}")]
    [InlineData("config.alloy", "a {\n config = \"headers:\\n\" +\n \"  X-Id: hunter2\\n\"\n}")]
    [InlineData("promtail.yaml", "url: http://loki:${PORT}/push?user=a@b&token=hunter2")]
    [InlineData("promtail.yaml", "url: http://loki:${PORT}/push?token=a@hunter2")]
    public void A_credential_is_shown_nowhere_and_no_line_moves(string name, string text)
    {
        var shown = RedactedText.Of(new SourceFile(name, text));

        Assert.DoesNotContain("hunter2", shown, StringComparison.Ordinal);
        Assert.Contains("***", shown, StringComparison.Ordinal);
        Assert.Equal(text.Count(letter => letter == '\n'), shown.Count(letter => letter == '\n'));
    }

    [Theory]
    [InlineData("m \"a\" { p = \"§\" }\ndeclare \"m\" { basic_auth { password = argument.p.value } }")]
    [InlineData("m \"a\" { p = \"§\" }\ndeclare \"m\" { endpoint { url = \"http://h?a=\" + argument.p.value } }")]
    [InlineData("m \"a\" { p = \"§\" }\ndeclare \"m\" { other.module \"b\" { name = argument.p.value } }")]
    [InlineData("declare \"m\" {\n argument \"p\" { default = \"§\" }\n bearer_token = argument.p.value }")]
    [InlineData("foreach \"a\" {\n collection = [{p = \"§\"}]\n var = \"e\"\n template { password = e[\"p\"] } }")]
    [InlineData("endpoint { url = string.format(\"http://%s:%s@h\", \"u\", \"§\") }")]
    [InlineData("import.string \"a\" { content = \"endpoint { params = {a = [\\\"§\\\"]} }\" }")]
    [InlineData("discovery.relabel \"a\" { rule {\n target_label = \"__param_a\"\n replacement = \"§\"\n} }")]
    [InlineData("loki.write \"a\" { external_labels = {a = \"http://one/,http://u:§@two/\"} }")]
    [InlineData("loki.write \"a\" { external_labels = json_decode(`{\"token\": \"§\"}`) }")]
    [InlineData("basic_auth {\n password = \"a\" // was §\n}")]
    [InlineData("tenant_id: &a §\nbearer_token: *a")]
    [InlineData("url: ${URL:-http://u:§@loki}\npassword: ${P:-§}")]
    [InlineData("tenants:\n- id: a\n  headers: {X-Id: §}")]
    public void A_value_that_flows_into_a_secret_is_hidden_where_it_is_written(string text) =>
        Assert.DoesNotContain("hunter", RedactedText.Of(new SourceFile("config", text.Replace("§", "hunter"))));

    [Theory]
    [InlineData("clients: [{basic_auth: {password: §, username: ann}, headers: {X-Id: §}, tenant_id: shop}]")]
    [InlineData("prometheus.scrape \"a\" { params = {sig = [\"§\"], module = [\"icmp\"]} }")]
    [InlineData("prometheus.exporter.blackbox { config = `modules: {a: {http: {bearer_token: §, method: GET}}}` }")]
    public void A_map_on_one_line_loses_only_its_secrets(string text) => Assert.Equal(
        text.Replace("§", "***"), RedactedText.Of(new SourceFile("config", text.Replace("§", "hunter"))));

    [Theory]
    [InlineData("x")]
    [InlineData("hunter2hunter2")]
    [InlineData("a*b**")]
    public void How_long_a_credential_is_stays_unknown(string password)
    {
        var text = $"// **kept**\na \"b\" {{\n\tpassword = \"{password}\"\n\tx = true\n}}\n";

        Assert.Equal("// **kept**\na \"b\" {\n\tpassword = \"***\"\n\tx = true\n}\n",
            RedactedText.Of(new SourceFile("config.alloy", text)));
    }

    [Theory]
    [InlineData("""prometheus.exporter.blackbox { config = "{ modules: { auth: { prober: http } } }" }""")]
    [InlineData("""stage.regex { expression = `token: (\S+)` }""")]
    [InlineData("""stage.match { selector = `{app="shop", auth="on"}` }""")]
    [InlineData("""loki.source.kafka { brokers = "shop:80,auth:80" }""")]
    [InlineData("""stage.static_labels { values = { image = "nginx:1.27@sha256:4c0f" } }""")]
    [InlineData("- url: http://loki:3100 # ask ops@example.com")]
    [InlineData("http_headers:\n  X-Id:\n    files: [/etc/id]\npassword_file: /etc/p\npassword: ${PASSWORD}")]
    [InlineData("endpoint {\n tenant_id = shop-1\"\n url = \"http://\" + sys.env(\"H\") + \":3100/push\"\n}")]
    [InlineData("basic_auth {\n // Note: ask ops\n password = local.file.p.content\n}")]
    [InlineData("loki.process \"a\" {\n stage.regx {\n  expresion: 'a b\n }\n}")]
    [InlineData("stage.replace {\n expression = password=(.+)\n}")]
    [InlineData("syslog:\n#  listen_address: 0.0.0.0:1514 # open this port")]
    [InlineData("pipeline_stages:\n- regex:\n    expression = \"a\n   sorce: [b")]
    [InlineData("declare \"m\" {\n endpoint { tenant_id = argument.t.value }\n}\nm \"a\" { t = \"shop\" }")]
    [InlineData("names: [getty@tty1.service, nginx:1.27@sha256:4c0f]")]
    [InlineData("- headers:\n  tenant_id: a\n- headers:\n- url: http://loki\n  names:\n  - a")]
    [InlineData("- bearer_token: >-\n  url: http://[::1]:80/@ann")]
    [InlineData("""stage.regex { expression = "Failed password for (.+)" }""")]
    public void Text_that_only_resembles_a_credential_stays_readable(string text) =>
        Assert.Equal(text, RedactedText.Of(new SourceFile("config.alloy", text)));

    [Fact]
    public void What_is_no_credential_stays_readable()
    {
        const string Text = "loki.write \"a\" {\n\tendpoint {\n\t\turl       = \"http://loki:3100/push\"\n"
            + "\t\ttenant_id = \"shop\"\n\t}\n}\n";

        Assert.Equal(Text, RedactedText.Of(new SourceFile("config.alloy", Text)));
    }
}
