using Weir.Node.Collect.Docker;
using Weir.Node.Collect.Kubernetes.Logs;
using Weir.Node.Collect.Sources.Files;
using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Pipeline.Components;
using Targets = System.Collections.Generic.IReadOnlyList<
    System.Collections.Generic.IReadOnlyDictionary<string, string>>;

namespace Weir.Node.Application.Checking.Planning;

/// <summary>Lists the files and containers that a source would read, without opening them.</summary>
internal static class SourceInputs
{
    private const string Stderr = "/stderr";

    public static bool HasTargets(ComponentState source) =>
        source.Options is FileSourceOptions or DockerSourceOptions or PodLogOptions;

    /// <returns>The labels are null where the source's rules drop the input.</returns>
    public static IEnumerable<(string Input, LabelSet? Labels)> List(
        ComponentState source, LabelSets sets, TimeProvider time) => source.Options switch
        {
            FileSourceOptions files =>
                from target in files.FileMatch.Enabled
                    ? MatchFiles(files.Targets, files.FileMatch.IgnoreOlderThan, time, files.IsPromtailJob)
                    : files.Targets
                where target.GetValueOrDefault(FileMatcher.PathLabel, "").Length > 0
                let path = AbsolutePath.Of(target[FileMatcher.PathLabel])
                select (path, (LabelSet?)FileSource.GetLabels(path, target, sets)),
            DockerSourceOptions docker => TailTargets.Of(docker, sets, out _).Values.SelectMany(
                tail => new[] { (tail.Id, tail.Labels.Stdout), (tail.Id + Stderr, tail.Labels.Stderr) }),
            PodLogOptions pods => pods.Targets.Select(target => PodTarget.Of(target, source.Id, sets))
                .OfType<PodTarget>().DistinctBy(pod => pod.Key).Select(pod => (pod.Key, (LabelSet?)pod.Labels)),
            _ => [],
        };

    /// <summary>Returns the inputs that a position's key can refer to: a file, or a container's stdout and stderr,
    /// which share one position.</summary>
    public static string[] FindByPosition(string key) =>
        FileKeys.TryParse(key, out var path, out _, out _) ? [path] : [key, key + Stderr];

    public static Targets MatchFiles(Targets patterns, TimeSpan ageMax, TimeProvider time, bool prefersLiterals = false)
    {
        var youngerThan = ageMax > TimeSpan.Zero ? UnixNanoseconds.Of(time.GetUtcNow() - ageMax) : 0;
        return FileMatcher.Match(patterns, youngerThan, prefersLiterals: prefersLiterals).Targets;
    }
}
