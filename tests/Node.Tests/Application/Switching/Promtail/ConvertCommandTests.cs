using System.CommandLine;
using Weir.Node.Application.Switching.Promtail;
using Weir.Node.OperatingSystem.Terminal;

namespace Weir.Node.Tests.Application.Switching.Promtail;

public sealed class ConvertCommandTests : IDisposable
{
    private const string Valid = "clients: [{url: http://loki:3100/loki/api/v1/push}]\n"
        + "scrape_configs: [{job_name: j, journal: {}}]\n";

    private const string Lossy = Valid + "server: {http_prefix: /x}\n";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weir-convert");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task The_result_goes_to_standard_output()
    {
        var (code, output, error) = await RunAsync(Valid);

        Assert.Equal(0, code);
        Assert.Contains("loki.source.journal \"j\" {", output, StringComparison.Ordinal);
        Assert.Empty(error);
    }

    [Fact]
    public async Task Standard_input_has_the_labels_and_stages_of_the_first_job()
    {
        var (code, output, _) = await RunAsync("""
            clients: [{url: http://loki:3100/loki/api/v1/push}]
            target_config: {stdin: true}
            scrape_configs:
            - job_name: a
              static_configs: [{labels: {job: web, __path__: /a.log}}]
              pipeline_stages: [{decolorize: {}}]
            - job_name: b
              journal: {}
            """);

        Assert.Equal(0, code);
        Assert.Contains("""
            loki.source.stdin "stdin" {
            	forward_to = [loki.process.stdin.receiver]
            	labels     = {
            		job = "web",
            	}
            }
            """, output, StringComparison.Ordinal);
        Assert.DoesNotContain("loki.source.journal", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_result_goes_to_a_file_that_no_more_users_may_read()
    {
        var result = PathOf("out.alloy");

        var (code, output, _) = await RunAsync(Valid, "-o", result);

        Assert.Equal(0, code);
        Assert.Empty(output);
        Assert.Contains("loki.source.journal", await File.ReadAllTextAsync(result), StringComparison.Ordinal);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(result));
    }

    [Fact]
    public async Task An_error_leaves_no_result_but_a_report()
    {
        var (result, report) = (PathOf("out.alloy"), PathOf("report.txt"));

        var (code, output, error) = await RunAsync(Lossy, "-o", result, "-r", report);

        Assert.Equal(1, code);
        Assert.Empty(output);
        Assert.Contains("promtail.yaml:3:10: error: unknown field", error, StringComparison.Ordinal);
        Assert.Contains("promtail.yaml:3:10: error: unknown field", await File.ReadAllTextAsync(report),
            StringComparison.Ordinal);
        Assert.False(File.Exists(result));
    }

    [Fact]
    public async Task Errors_can_be_passed_over_but_not_a_file_that_cannot_be_read()
    {
        var lossy = await RunAsync(Lossy, "-b");
        var broken = await RunAsync("clients: [", "-b");

        Assert.Equal(0, lossy.Code);
        Assert.Contains("loki.source.journal", lossy.Output, StringComparison.Ordinal);
        Assert.Contains("1 error ignored", lossy.Error, StringComparison.Ordinal);
        Assert.Equal(1, broken.Code);
        Assert.Empty(broken.Output);
    }

    [Fact]
    public async Task Variables_are_expanded_when_asked_for()
    {
        const string Text = "clients: [{url: 'http://loki/', tenant_id: '${WEIR_NO_SUCH_VARIABLE:-t}'}]\n"
            + "scrape_configs: [{job_name: j, journal: {}}]\n";

        var plain = await RunAsync(Text);
        var expanded = await RunAsync(Text, "--config.expand-env");

        Assert.Contains("tenant_id = \"${WEIR_NO_SUCH_VARIABLE", plain.Output, StringComparison.Ordinal);
        Assert.Contains("--config.expand-env", plain.Error, StringComparison.Ordinal);
        Assert.Contains("tenant_id = \"t\"", expanded.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--extra-args=-config.expand-env")]
    [InlineData("-e -config.expand-env")]
    public async Task The_extra_arguments_of_Alloy_expand_variables(string flags)
    {
        var path = PathOf("promtail.yaml");
        await File.WriteAllTextAsync(path, Valid.Replace("loki:", "${WEIR_NO_SUCH_VARIABLE:-found}:"));
        using var output = new StringWriter();

        var code = await CommandLine.InvokeAsync(
            new RootCommand { ConvertCommand.Create() }, ["convert", "-f", "promtail", .. flags.Split(' '), path],
            new InvocationConfiguration { Output = output, Error = output });

        Assert.Equal(0, code);
        Assert.Contains("http://found:3100", output.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_of_the_language_itself_is_named_so()
    {
        var (code, output, error) = await RunAsync("loki.echo \"e\" { }\n");

        Assert.Equal((1, ""), (code, output));
        Assert.Contains("promtail.yaml is already in Alloy syntax", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_that_is_not_there_is_named()
    {
        var (code, _, error) = await RunAsync(null);

        Assert.Equal(1, code);
        Assert.Contains("promtail.yaml", error, StringComparison.Ordinal);
    }

    private string PathOf(string name) => Path.Combine(_folder.FullName, name);

    private async Task<(int Code, string Output, string Error)> RunAsync(string? yaml, params string[] flags)
    {
        var path = PathOf("promtail.yaml");
        if (yaml is not null)
        {
            await File.WriteAllTextAsync(path, yaml);
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }
        using var output = new StringWriter();
        using var error = new StringWriter();
        var code = await ConvertCommand.Create().Parse([path, "--from", "promtail", .. flags])
            .InvokeAsync(new InvocationConfiguration { Output = output, Error = error });
        return (code, output.ToString(), error.ToString());
    }
}
