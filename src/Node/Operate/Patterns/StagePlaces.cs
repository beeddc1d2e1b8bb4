using Weir.Node.Operate.Search;
using Weir.Routing.Expressions.Grouping;

namespace Weir.Node.Operate.Patterns;

/// <summary>Where in the configuration to add a stage so that it affects the lines of these sources.</summary>
/// <param name="Process">The id of the <c>loki.process</c> that should get the stage. Empty if these lines pass through
/// none.</param>
/// <param name="Advice">What to do, as a sentence.</param>
internal sealed record StagePlace(IReadOnlyList<string> Sources, string Process, string Advice);

/// <summary>Merges the pipeline paths of all nodes, and finds the paths that a pattern's lines take.</summary>
internal sealed class StagePlaces
{
    private const int PlacesMax = 20;
    private const int NamedSourcesMax = 5;

    /// <summary>The services whose lines take each path. The keys have an empty list of services.</summary>
    private readonly Dictionary<LinePath, HashSet<string>> _services = [];

    /// <summary>Whether any live node runs a Promtail configuration.</summary>
    public bool HasPromtail { get; init; }

    public bool HasAlloy { get; init; }

    public void Add(IEnumerable<LinePath> paths)
    {
        foreach (var path in paths)
        {
            var key = path with { Services = Array.Empty<string>() };
            if (_services.Count < LinePaths.PathsMax) _services.TryAdd(key, []);
            _services.GetValueOrDefault(key)?.UnionWith(path.Services);
        }
    }

    /// <summary>Finds where to add the stage. If a node runs a Promtail file, the result also has the stage in
    /// YAML.</summary>
    public List<StagePlace> Find(Pattern? pattern, ReductionStage stage)
    {
        if (!HasPromtail) return Find(pattern);
        var advice = "In a Promtail file, add this instead, at the end of the job's pipeline_stages: ";
        return [.. HasAlloy ? Find(pattern) : [], new StagePlace([], "", advice + stage.ToPromtail())];
    }

    /// <param name="pattern">Null if no line of the pattern was seen.</param>
    /// <returns>The places for the sources that send the pattern, or for all sources if that is unknown.</returns>
    public List<StagePlace> Find(Pattern? pattern)
    {
        var services = pattern?.Services ?? [];
        var isKnown = services.Count is > 0 and < Pattern.ServicesMax
            && services.TrueForAll(service => _services.Values.Any(sent => sent.Contains(service)));
        var labels = new Queue<string>(ListFreeLabels().Take(PlacesMax));
        return
        [
            .. _services.Keys.Where(path => !isKnown || _services[path].Overlaps(services))
                .OrderBy(path => path.Source, StringComparer.Ordinal)
                .GroupBy(path => (path.Process, Destination: path.Process.Length > 0 ? "" : path.Destination))
                .Take(PlacesMax).Select(paths => Describe([.. paths], isKnown, labels)),
        ];
    }

    /// <summary>Lists unused labels for a new <c>loki.process</c>. The user may already have added one after earlier
    /// advice.</summary>
    private IEnumerable<string> ListFreeLabels() => Enumerable.Range(1, int.MaxValue)
        .Select(number => number == 1 ? "reduce" : $"reduce_{number}")
        .Where(label => !_services.Keys.Any(path => path.Process.Split('.')[^1] == label));

    /// <param name="labels">Unused labels for new <c>loki.process</c> blocks.</param>
    private static StagePlace Describe(List<LinePath> paths, bool isKnown, Queue<string> labels)
    {
        string[] sources = [.. paths.Select(path => path.Source).Distinct()];
        var process = paths[0].Process;
        var destination = paths[0].Destination;
        var label = process.Length > 0 ? "" : labels.Dequeue();
        var origin = $"{(isKnown ? "For the lines of" : "If the lines come from")} {Name(sources)}";
        var advice = process.Length > 0 ? $"{origin}, add the stage at the end of {process}."
            : destination.Contains("loki.write.", StringComparison.Ordinal)
                ? $"{origin}, put the stage in a new block, because they pass no loki.process: "
                    + $"loki.process \"{label}\" with forward_to = [{destination}.receiver]. Then replace "
                    + $"{destination}.receiver with loki.process.{label}.receiver in "
                    + $"{Name([.. paths.Select(path => path.Sender).Distinct()])}."
                : $"{origin}, use otelcol.processor.filter instead: they reach {destination} without a loki.process.";
        return new StagePlace(sources, process, advice);
    }

    private static string Name(string[] ids) => string.Join(", ", ids.Take(NamedSourcesMax))
        + (ids.Length > NamedSourcesMax ? $" and {ids.Length - NamedSourcesMax} more" : "");
}
