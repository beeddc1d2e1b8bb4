using Weir.Node.Operate.Configuration;
using Weir.Routing.Configuration.Binding;

namespace Weir.Node.Tests.Operate.Configuration;

public sealed class ConfigurationReaderTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weir-reader-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("cloudflare: {api_token: s3cret, zone_id: y}")]
    [InlineData("azure_event_hubs: {fully_qualified_namespace: a:9093, event_hubs: [h], connection_string: 's3cret'}")]
    [InlineData("gcplog: {project_id: p, subscription: s}")]
    [InlineData("windows_events: {eventlog_name: Application}")]
    public void What_is_not_supported_is_shown_where_the_file_of_Promtail_has_it(string source)
    {
        var path = Path.Combine(_folder.FullName, "promtail.yaml");
        File.WriteAllText(
            path, $"clients: [{{url: http://loki/loki/api/v1/push}}]\nscrape_configs:\n- job_name: a\n  {source}\n");

        var read = new ConfigurationReader(Stability.Experimental, new ConfigurationFormat()).ReadPath(path);

        var error = Assert.Single(read.Errors);
        Assert.StartsWith($"{path}:4:3: error: component \"loki.source.", error, StringComparison.Ordinal);
        Assert.Contains("--skip-unsupported", error, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", error, StringComparison.Ordinal);
    }
}
