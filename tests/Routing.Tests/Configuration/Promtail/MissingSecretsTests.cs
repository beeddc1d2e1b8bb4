using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Routing.Tests.Configuration.Promtail;

public sealed class MissingSecretsTests
{
    private const string Start = """
        scrape_configs: [{job_name: j, journal: {}, pipeline_stages: [{json: {expressions: {password: }}}]}]
        clients:
        - url: https://loki/loki/api/v1/push

        """;

    [Theory]
    [InlineData("  bearer_token:", 4)]
    [InlineData("  bearer_token: #hunter2", 4)]
    [InlineData("  basic_auth:\n    password: !hunter2\n    username: u", 5)]
    [InlineData("  basic_auth:\n    username: u\n    password: &hunter2", 6)]
    [InlineData("  headers:\n    X-Org: !hunter2", 5)]
    public void A_secret_that_YAML_leaves_out_gets_a_warning_without_its_value(string client, int line)
    {
        var (_, found) = Converting.File(Start + client);

        var warning = Assert.Single(found.Items);
        Assert.Equal((DiagnosticSeverity.Warning, line), (warning.Severity, warning.Place.Line));
        Assert.DoesNotContain("hunter2", DiagnosticRenderer.Render(warning), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("  bearer_token: '!hunter2'")]
    [InlineData("  bearer_token: !!str 007")]
    [InlineData("  bearer_token: &shared hunter2")]
    [InlineData("  bearer_token:\n  bearer_token_file: /etc/token")]
    [InlineData("  basic_auth: {username: key, password: ''}")]
    [Trait("Kind", "Slow")]
    public void A_secret_that_is_as_written_gets_no_warning(string client) =>
        Assert.Empty(Converting.Problems(Start + client));
}
