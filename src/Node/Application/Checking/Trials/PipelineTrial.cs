using Weir.Node.Application.Wiring;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.PipelineTests;

namespace Weir.Node.Application.Checking.Trials;

/// <summary>Runs the pipeline tests of one file against its configuration.</summary>
internal sealed class PipelineTrial(TextWriter output, TextWriter errors)
{
    private const string TestExtension = ".test.yaml";
    private const string ConfigurationExtension = ".alloy";

    public int Passed { get; private set; }

    public int Failed { get; private set; }

    /// <summary>Returns the path itself if it is a file, or the <c>*.test.yaml</c> files in it if it is a
    /// folder.</summary>
    /// <exception cref="IOException">The folder has no test file.</exception>
    public static IReadOnlyList<string> FilesOf(string path)
    {
        if (!Directory.Exists(path)) return [path];
        var files = Directory.GetFiles(path, $"*{TestExtension}").Order(StringComparer.Ordinal).ToList();
        return files.Count > 0 ? files : throw new FileNotFoundException($"{path} has no *{TestExtension} file");
    }

    /// <returns>False when the file or its configuration has a mistake, or a test failed.</returns>
    /// <exception cref="IOException">The test file cannot be read.</exception>
    public async Task<bool> TryAsync(string path, CancellationToken cancel)
    {
        var diagnostics = new DiagnosticBag();
        var file = PipelineTestReader.Read(TextFile.Read(path), diagnostics);
        if (file is null)
        {
            await errors.WriteLineAsync(DiagnosticRenderer.Render(diagnostics));
            return false;
        }

        var configuration = ConfigurationOf(path, file);
        var read = new ConfigurationReader(Stability.Experimental, new ConfigurationFormat()).ReadPath(configuration);
        if (read.Plans is null)
        {
            foreach (var error in read.Errors) await errors.WriteLineAsync($"{error}\n");
            return false;
        }

        var before = Failed;
        var log = new ProcessLog(errors, TimeProvider.System) { Level = LogSeverity.Error };
        // Components are created as on a node. They need a delivery path, although nothing is sent to it.
        return await NodeBuilder.Bare(log).TryOutAsync("test", async node =>
        {
            var bench = new PipelineBench(read.Plans, node.Factory.Make, log);
            foreach (var test in file.Tests) await ReportAsync(test, await bench.RunAsync(test, cancel));
            return Failed == before;
        });
    }

    private static string ConfigurationOf(string path, PipelineTestFile file)
    {
        var folder = Path.GetDirectoryName(Path.GetFullPath(path))!;
        if (file.Configuration.Length > 0) return Path.Combine(folder, file.Configuration);
        var name = Path.GetFileName(path);
        if (name.EndsWith(TestExtension, StringComparison.Ordinal)) name = name[..^TestExtension.Length];
        return Path.Combine(folder, name + ConfigurationExtension);
    }

    private async Task ReportAsync(PipelineTest test, TestOutcome outcome)
    {
        var differences = Comparison.Differences(test, outcome);
        if (differences.Count == 0)
        {
            Passed++;
            return;
        }

        Failed++;
        await output.WriteLineAsync($"{test.Place.File}:{test.Place.Line}: failed: {test.Name}");
        foreach (var line in differences) await output.WriteLineAsync(line);
        await output.WriteLineAsync();
    }
}
