using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.FirstSteps;

/// <summary>What README tells a new user to type, on a host that runs nothing else.</summary>
public sealed partial class FirstStepsTests : SinkTrial
{
    [Fact]
    public async Task The_first_query_of_the_readme_and_the_one_that_a_first_start_prints_find_lines()
    {
        var readme = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "README.md"));
        await using var weir = WeirProcess.Start(
            null, Data, new Dictionary<string, string>
            {
                ["DOCKER_HOST"] = $"unix://{Path.Combine(Folder, "none.sock")}",
            });
        using var client = new HttpClient { BaseAddress = await weir.AddressAsync() };
        await weir.SaidAsync("delivered the first lines");

        foreach (var query in new[] { FirstQuery().Match(readme), FirstQuery().Match(weir.Log) })
        {
            // The first lines may be those of another source.
            var path = $"/loki/api/v1/query_range?query={Uri.EscapeDataString(query.Groups[1].Value)}";
            await Eventually.SeeAsync($"lines of {query.Groups[1].Value}", () => client.GetStringAsync(path),
                text => JsonNode.Parse(text)!["data"]!["result"]!.AsArray().Count > 0);
        }
    }

    [Fact]
    public async Task The_bench_takes_the_path_of_the_program_as_the_shell_does()
    {
        var weir = Path.GetRelativePath(Repository.Root, WeirProcess.Binary);
        using var bench = Process.Start(new ProcessStartInfo(
            "dotnet",
            [
                "run", "--no-build", "-c", Configuration, "--project", "bench/Throughput", "--", weir,
                "--lines", "1000", "--case", "raw",
            ])
        {
            WorkingDirectory = Repository.Root, RedirectStandardOutput = true, RedirectStandardError = true,
        })!;

        var (output, errors) = (bench.StandardOutput.ReadToEndAsync(), bench.StandardError.ReadToEndAsync());
        await bench.WaitForExitAsync();

        Assert.True(bench.ExitCode == 0, await errors);
        Assert.Matches(@"(?m)^\| raw \| \S+ \| \d+ \|", await output);
    }

    /// <summary>The folder of this build, as <c>-c</c> names it.</summary>
    private static string Configuration => Path.GetFileName(Path.GetDirectoryName(
        AppContext.BaseDirectory.TrimEnd('/')))!;

    [GeneratedRegex("--data-urlencode 'query=([^']+)'")]
    private static partial Regex FirstQuery();
}
