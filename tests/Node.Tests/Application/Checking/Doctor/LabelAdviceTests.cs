using Weir.Node.Operate.Configuration;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Node.Tests.Application.Checking.Doctor;

public sealed class LabelAdviceTests
{
    private const string Arguments = "{\n targets = discovery.relabel.b.output\n forward_to = []\n}\n";
    private const string Scrape = "prometheus.scrape \"s\" " + Arguments;
    private const string Tail = "loki.source.file \"f\" " + Arguments;

    [Fact]
    public void The_label_stack_of_a_rule_names_a_project() => Assert.Empty(FindHints(Rules("stack") + Tail));

    [Theory]
    [InlineData("stack = \"\"", 1)]
    [InlineData("details = \"stack\"", 1)]
    [InlineData("stack = \"project\"", 0)]
    [InlineData("error = \"true\"", 0)]
    [InlineData("error = \"\"", 1)]
    public void The_field_stack_of_a_line_is_a_stack_trace(string values, int warnings) => Assert.Equal(
        warnings, FindHints($$"""
            loki.process "p" {
              forward_to = []
              stage.json { expressions = {stack = "", project = ""} }
              stage.labels { values = { {{values}} } }
            }
            """).Count);

    [Theory]
    [InlineData(Scrape, "series_guard")]
    [InlineData(Tail, "stage.structured_metadata")]
    [InlineData(Scrape + Tail, "stage.structured_metadata")]
    public void The_advice_fits_the_data_that_gets_the_label(string users, string setting) =>
        Assert.Contains(setting, Assert.Single(FindHints(Rules("container_id") + users)));

    private static string Rules(string label) => $$"""
        discovery.relabel "a" {
          targets = []
          rule {
            source_labels = ["__meta_docker_container_label_com_docker_compose_project"]
            target_label  = "{{label}}"
          }
        }
        discovery.relabel "b" { targets = discovery.relabel.a.output }

        """;

    private static List<string?> FindHints(string text) =>
    [
        .. new ConfigurationReader(Stability.Experimental, new ConfigurationFormat(), new HostInspection())
            .Read([new SourceFile("c.alloy", text)]).Findings
            .Where(finding => finding.Code == "label-cardinality").Select(finding => finding.Hint),
    ];
}
