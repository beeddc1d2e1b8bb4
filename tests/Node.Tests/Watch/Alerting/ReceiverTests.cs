using System.Text;
using System.Text.Json.Nodes;
using Weir.Node.Watch.Alerting.Notifying;
using Weir.Node.Watch.Alerting.Receivers;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Faults;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Alerting;

public sealed class ReceiverTests
{
    [Theory]
    [InlineData("discord", "/api/webhooks/1/a", "2000", 2)]
    [InlineData("discord", "/api/v6/webhooks/1/a", "2000", 2)]
    [InlineData("discord", "/api/v10/webhooks/1/a", "20", 20)]
    [InlineData("slack", "/api/webhooks/1/a", "2000", 2000)]
    [InlineData("webhook", "/", "1.5", 1.5)]
    [InlineData("webhook", "/", "Sun, 06 Nov 1994 08:50:07 GMT", 30)]
    [InlineData("webhook", "/", "Sun, 06 Nov 1994 08:00:00 GMT", 0)]
    [InlineData("webhook", "/", "1e300", 86_400)]
    [InlineData("webhook", "/", "soon", 0)]
    public async Task Retry_After_is_read_in_the_unit_of_the_service(
        string type, string path, string header, double seconds)
    {
        using var service = new ServiceStandIn((_, headers) =>
        {
            headers["Retry-After"] = header;
            headers["Date"] = "Sun, 06 Nov 1994 08:49:37 GMT";
            return 429;
        });
        using var client = new ReceiverClient(TimeProvider.System);

        var outcome = await client.SendAsync(CreateReceiver(type, service.Url + path), CreateMessage(), default);

        Assert.Equal(("429", seconds), (outcome.Failure?["status"], outcome.RetryAfter.TotalSeconds));
    }

    [Theory]
    [InlineData("localhost", true)]
    [InlineData("127.0.0.1", true)]
    [InlineData("localhost", false)]
    public async Task A_refused_loopback_address_is_named_and_gets_a_hint_only_in_a_container(
        string host, bool isInContainer)
    {
        var address = $"{host}:{LoopbackPort.Pick()}";
        using var client = new ReceiverClient(TimeProvider.System) { IsInContainer = isInContainer };

        var outcome = await client.SendAsync(
            CreateReceiver("webhook", $"http://walrus:walrus@{address}/walrus?key=walrus"), CreateMessage(), default);

        Assert.Contains(address, outcome.Failure!["error"], StringComparison.Ordinal);
        Assert.DoesNotMatch("walrus|HOST", outcome.Failure.Message);
        Assert.Equal(isInContainer, outcome.Failure[AlertFaults.ContainerLoopback].Length > 0);
    }

    [Theory]
    [InlineData("Connection refused (walrus.example:8443)", "Connection refused (port 8443)")]
    [InlineData("no certificate for WALRUS.example at /hook/walrus", "no certificate for its host at /…")]
    public void Any_other_host_is_a_secret(string error, string expected) => Assert.Equal(
        expected,
        ReceiverClient.Describe(
            CreateReceiver("webhook", "https://walrus.example:8443/hook/walrus"), new IOException(error)));

    [Theory]
    [InlineData("discord.com", "discord")]
    [InlineData("ptb.discordapp.com", "discord")]
    [InlineData("notdiscord.com", null)]
    public void The_host_decides_whose_Retry_After_is_expected(string host, string? expected) =>
        Assert.Equal(expected, ReceiverTypes.FindService(host)?.Name);

    /// <summary>A writer relays a message only for a receiver with the same identity, also for another release.
    /// </summary>
    [Theory]
    [InlineData("alertmanager", "", "Alertmanager")]
    [InlineData("webhook", "", "Webhook")]
    [InlineData("", "{{ .Title }}", "Webhook")]
    public void The_identity_of_a_receiver_is_as_released(string type, string body, string hashed) => Assert.Equal(
        AlertRule.Hash("a", hashed, "http://127.0.0.1:1/", body, ""), CreateReceiver(type, body: body).Identity);

    [Fact]
    public async Task Slack_gets_at_most_4000_characters_after_escaping_and_no_half_entity()
    {
        for (var shift = 0; shift < 5; shift++)
        {
            var message = CreateMessage() with { ExternalUrl = "https://weir.example" };
            foreach (var name in "abc")
                message.Alerts[0].Annotations[$"{name}"] = new string(name, shift + 1) + new string('&', 500);

            var text = $"{JsonNode.Parse(await WriteAsync(CreateReceiver("slack"), message))!["text"]}";

            Assert.InRange(text.Length, 3980, 4000);
            Assert.EndsWith("&amp;…\nhttps://weir.example/#/alerts", text, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("", "critical", false, "5")]
    [InlineData("", "error", false, "4")]
    [InlineData("", "warning", false, null)]
    [InlineData("", "", false, null)]
    [InlineData("", "critical", true, "2")]
    [InlineData("?priority=low", "critical", false, "low")]
    public void The_priority_for_ntfy_follows_the_severity_unless_the_URL_sets_one(
        string query, string severity, bool isResolved, string? expected)
    {
        var message = CreateMessage(severity, isResolved);

        using var request = CreateReceiver("ntfy", $"http://127.0.0.1/a{query}").CreateRequest(message);

        Assert.Equal(expected, System.Web.HttpUtility.ParseQueryString(request.RequestUri!.Query)["priority"]);
    }

    [Theory]
    [InlineData("""{"a": "{{ .CommonLabels.severity | trunc 2 }}"}""", """{"a": "a\""}""")]
    [InlineData("""{"a": {{ toJson .CommonLabels.severity }}}""", """{"a": "a\"b"}""")]
    [InlineData("{{ range .Alerts }}{{ raw .Labels.severity }}{{ .Labels.none }} {{ .Status }}{{ end }}",
        "a\"b firing")]
    public async Task A_body_escapes_values_when_it_prints_them(string body, string expected) =>
        Assert.Equal(expected, await WriteAsync(CreateReceiver("webhook", body: body), CreateMessage("a\"b")));

    [Fact]
    public void No_label_changes_the_structure_of_a_body() => Fuzz.Run(200, random =>
    {
        string[] pieces = ["\"", "\\", "\n", "\0", "}", "{{", "é", "😀", "\ud800", "\u2028", "a"];
        var severity = Fuzz.Text(random, pieces, 6);
        var template = BodyTemplate.Compile("""{"a": "{{ .Labels.a }}"}""", out _)!;

        var (text, isJson) = template.Expand(new() { ["labels"] = new JsonObject { ["a"] = severity } }, 0);

        Assert.True(isJson);
        Assert.Equal(Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(severity)), (string?)JsonNode.Parse(text)!["a"]);
    });

    [Fact]
    public async Task A_part_of_a_message_does_not_resolve_its_group()
    {
        var part = CreateMessage(isResolved: true) with { IsFiring = true };

        Assert.Equal("firing", await WriteAsync(CreateReceiver("webhook", body: "{{ .Status }}"), part));
    }

    [Fact]
    [Trait("Kind", "Wording")]
    public async Task The_alert_of_a_removed_rule_does_not_read_as_a_recovery()
    {
        var message = CreateMessage(isResolved: true);
        message.Alerts[0].IsRemoved = true;
        message.Alerts[0].Annotations["summary"] = "down";

        var text = await WriteAsync(CreateReceiver("slack"), message);

        Assert.Contains("[REMOVED] A", text);
        Assert.DoesNotMatch("(?i)resolved", text);
    }

    private static async Task<string> WriteAsync(AlertReceiver receiver, Notification message)
    {
        using var request = receiver.CreateRequest(message);
        return await request.Content!.ReadAsStringAsync();
    }

    private static AlertReceiver CreateReceiver(string type, string url = "http://127.0.0.1:1/", string body = "") =>
        AlertReceiver.Create(new() { Name = "a", Type = type, Url = new Secret(url), Body = new Secret(body) }, [])!;

    private static Notification CreateMessage(string severity = "", bool isResolved = false) => new(
        [new AlertRecord { Name = "A", ResolvedAt = isResolved ? 1 : 0, Labels = { ["severity"] = severity } }], "", 0);
}
