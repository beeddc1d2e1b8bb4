using Weir.Node.Operate.Configuration;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Node.Tests.Operate.Configuration;

/// <summary>What Weir says of the exporters of Alloy that it does not have.</summary>
public sealed class MissingExporterTests
{
    private const string Exporter = "prometheus.exporter.";

    private const string Destination = """
        prometheus.remote_write "default" {
          endpoint {
            url = "http://localhost:9090/api/v1/write"
          }
        }
        """;

    [Fact]
    public void Each_refusal_shows_a_block_and_all_of_them_together_are_a_valid_configuration()
    {
        var refusals = AlloyNames.Components.Where(name => name.StartsWith(Exporter, StringComparison.Ordinal))
            .Select(name => Refuse(name[Exporter.Length..])).Where(text => text.Contains("not supported")).ToList();
        var blocks = refusals.Select(BlockIn).ToList();

        var read = Read(string.Join('\n', [.. blocks, Destination]));

        Assert.True(refusals.Count > 20);
        Assert.Empty(read.Findings.Select(finding => finding.ToString()));
        Assert.Equal(refusals.Count + 1, read.Plans!.Count);
    }

    [Theory]
    [InlineData("mysql", "mysqld_exporter", 9104)]
    [InlineData("postgres", "postgres_exporter", 9187)]
    [InlineData("redis", "redis_exporter", 9121)]
    [InlineData("windows", "windows_exporter", 9182)]
    [InlineData("mssql", "sql_exporter", 9399)]
    [InlineData("gcp", "stackdriver_exporter", 9255)]
    public void The_refusal_names_the_program_and_its_port(string exporter, string program, int port)
    {
        var refusal = Refuse(exporter);

        Assert.Contains($"hint: run {program} (", refusal);
        Assert.Contains($"\"localhost:{port}\"", BlockIn(refusal));
    }

    [Fact]
    public void The_block_for_snmp_asks_for_a_device_and_not_for_the_program_itself() => Assert.Equal(
        """
        prometheus.scrape "snmp_default" {
          targets      = [{__address__ = "localhost:9116"}]
          job_name     = "integrations/snmp"
          metrics_path = "/snmp"
          params       = {target = ["DEVICE"], module = ["if_mib"], auth = ["public_v2"]}
          forward_to   = [prometheus.remote_write.default.receiver]
        }
        """, BlockIn(Refuse("snmp")));

    private static string Refuse(string exporter) =>
        string.Join('\n', Read($"{Exporter}{exporter} \"default\" {{ }}\n{Destination}").Errors);

    private static string BlockIn(string refusal) => string.Join('\n', refusal.Split('\n')
        .SkipWhile(line => !line.StartsWith("hint: ", StringComparison.Ordinal)).Skip(1)
        .Where(line => line.Length > 0).Select(line => line[4..]));

    private static ReadConfiguration Read(string text) =>
        new ConfigurationReader(Stability.Experimental, new ConfigurationFormat())
            .Read([new SourceFile("t.alloy", text)]);
}
