using System.Text.Json.Nodes;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.Watch.Alerting.Notifying;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;

namespace Weir.Node.Tests.Watch.Alerting;

public sealed class BodyTemplateTests : AlertTrial
{
    [Fact]
    public void Alerts_are_also_listed_by_their_status()
    {
        var data = JsonNode.Parse("""{"alerts":[{"status":"firing"},{"status":"resolved"},{"status":"firing"}]}""")!;
        var template = BodyTemplate.Compile(
            "{{ len .Alerts }} {{ len .Alerts.Firing }} {{ range .Alerts.Resolved }}{{ .Status }}{{ end }}", out _)!;

        Assert.Equal("3 2 resolved", template.Expand(data.AsObject(), 0).Text);
    }

    [Theory]
    [InlineData("{{ .Titel }}", true)]
    [InlineData("{{ range .Alerts.Resolved }}{{ .Titel }}{{ end }}", true)]
    [InlineData("a .Titel {{ .Title }} {{ .CommonLabels.Titel }} {{ print \" .Titel\" }}", false)]
    public async Task Validation_warns_of_a_misspelt_field(string body, bool warns)
    {
        var said = await ValidateAsync(0, "alerting {\nreceiver {\nname = \"ops\"\ntype = \"webhook\"\n"
            + $"url = \"http://127.0.0.1:1/\"\nbody = `{body}`\n}}\n}}");

        Assert.Equal(warns, said.Contains(".Titel", StringComparison.Ordinal));
    }

    [Fact]
    public void Bidirectional_controls_are_escaped_for_chats_and_terminals()
    {
        var message = new Notification([new AlertRecord { Example = "a\u202eb" }], "", 0);

        Assert.Contains(@"a\u202eb", ChatText.CreateBody(message), StringComparison.Ordinal);
        Assert.Equal(@"a\u2066b", TerminalText.Line("a\u2066b"));
    }
}
