using System.Diagnostics;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Docker;

/// <summary>The traces come from the real runtimes, so that a change of their layouts is noticed.</summary>
[Collection(EngineCollection.Name)]
[Needs(Need.Docker, Need.Npm, Need.Java)]
public sealed class RealTracesTests(EngineFixture engine) : IDisposable
{
    private const string Python = """
        try:
            {}["inner"]
        except KeyError as cause:
            raise RuntimeError("outer") from cause
        """;

    private const string Node = """
        function open() { throw new TypeError('inner'); }
        try { open(); } catch (cause) { throw new Error('outer', { cause }); }
        """;

    private const string Java = """
        class Crash {
            public static void main(String[] arguments) {
                try { Integer.parseInt("inner"); }
                catch (Exception cause) { throw new IllegalStateException("outer\nwith a second line", cause); }
            }
        }
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("weir-traces-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Each_trace_arrives_as_one_error_through_a_file_and_through_Docker()
    {
        string[] traces =
        [
            await CrashAsync("python3", "crash.py", Python), await CrashAsync("node", "crash.js", Node),
            await CrashAsync("java", "Crash.java", Java), (await Record.ExceptionAsync(ThrowAsync))!.ToString(),
        ];
        var log = string.Concat(traces.Select(trace => $"2026-01-31 08:00:00 INFO started\n{trace}\n"));
        await File.WriteAllTextAsync($"{_folder}/app.log", log);
        // Each line of a trace on stderr is followed by one on stdout, which has the same labels.
        var id = await engine.StartAsync(
            "while IFS= read -r line; do printf '%s\\n' \"$line\" >&2; echo tick; usleep 2000; done"
            + $" <<'END'\n{log}END\necho done; sleep 600");
        await Eventually.SeeAsync("the whole log", () => engine.LogAsync(id), lines => lines.Contains("done"));
        await using var loki = await LokiSink.StartAsync();

        await using var weir = WeirProcess.Start(await ConfigureAsync(id, loki), $"{_folder}/data");
        bool IsError(Arrival one) => one.Stream.Contains("level=\"error\"", StringComparison.Ordinal);
        await loki.WaitAsync(all => all.Count(IsError) >= 2 * traces.Length, Eventually.Patience, "all traces");
        await engine.StopAsync(id);

        IEnumerable<string> ErrorsOf(string job) => loki.Arrivals
            .Where(one => IsError(one) && one.Stream.Contains(job, StringComparison.Ordinal)).Select(one => one.Line);
        Assert.All(traces, trace => Assert.Matches("(?s)inner.*outer|outer.*inner", trace));
        Assert.Equal(traces, ErrorsOf("from-file"));
        // The source drops a container's empty lines, as Promtail does.
        var unspaced = traces.Select(trace => trace.Replace("\n\n", "\n", StringComparison.Ordinal));
        Assert.Equal(unspaced, ErrorsOf("from-docker"));
    }

    private static async Task ThrowAsync()
    {
        try
        {
            await Task.Run(() => throw new IOException("inner"));
        }
        catch (IOException cause)
        {
            throw new InvalidOperationException("outer", cause);
        }
    }

    /// <returns>What the program wrote to stderr.</returns>
    private async Task<string> CrashAsync(string runtime, string file, string program)
    {
        await File.WriteAllTextAsync($"{_folder}/{file}", program);
        var start = new ProcessStartInfo(runtime, [$"{_folder}/{file}"]) { RedirectStandardError = true };
        start.Environment.Remove("JAVA_TOOL_OPTIONS"); // the JVM would announce it on stderr
        using var process = Process.Start(start)!;
        var trace = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        return trace.Trim();
    }

    private async Task<string> ConfigureAsync(string container, LokiSink loki)
    {
        await File.WriteAllTextAsync($"{_folder}/main.alloy", $$"""
            loki.source.file "app" {
              targets    = [{__path__ = "{{_folder}}/app.log", job = "from-file"}]
              forward_to = [loki.process.apps.receiver]
            }
            loki.source.docker "app" {
              host       = "{{engine.Host}}"
              targets    = [{__meta_docker_container_id = "{{container}}", job = "from-docker"}]
              forward_to = [loki.process.apps.receiver]
            }
            loki.process "apps" {
              stage.detect { }
              stage.labels { values = {level = ""} }
              forward_to = [loki.write.default.receiver]
            }
            loki.write "default" {
              endpoint { url = "{{loki.PushUrl}}" }
            }
            """);
        return $"{_folder}/main.alloy";
    }
}
