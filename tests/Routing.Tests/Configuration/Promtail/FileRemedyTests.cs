using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Routing.Tests.Configuration.Promtail;

public sealed class FileRemedyTests
{
    [Theory]
    [InlineData("look there", "look there")]
    [InlineData("write stage.static_labels { values = {a = \"b c\"} }; else extract it",
        "write static_labels: {a: b c}; else extract it")]
    [InlineData("read it from the environment, sys.env(\"NAME\"), or from a file, password_file",
        "read it from the environment, ${NAME} with --config.expand-env, or from a file, password_file")]
    public void A_remedy_is_in_the_words_of_the_file(string remedy, string expected)
    {
        var (result, _) = Converting.File("""
            clients: [{url: http://loki/loki/api/v1/push}]
            scrape_configs: [{job_name: j, journal: {}}]
            """);
        var converted = new SourceFile("p.yaml (converted)", result!.AlloyText);
        var at = converted.Text.IndexOf("http://loki/", StringComparison.Ordinal);

        var found = Assert.Single(result.InFile(
            [new Diagnostic(DiagnosticSeverity.Warning, new SourcePlace(converted, at, 5), "look", remedy)]));

        Assert.Equal(expected, found.Hint);
    }
}
