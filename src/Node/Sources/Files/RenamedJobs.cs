using Weir.Node.Sources.Files.Tailing;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Sources.Files;

/// <summary>Moves the positions of Promtail jobs that no longer exist to the job that reads their paths now. Promtail
/// stores positions by path, so a new <c>job_name</c> must not send files again.</summary>
internal sealed class RenamedJobs(IComponentHost host, ISourcePositions positions)
{
    private const string Prefix = "loki.source.file.";

    private readonly HashSet<SourceKey> _inherited = [];

    /// <summary>Returns when the inherited positions are durable.</summary>
    /// <param name="readers">Paths without a position in this component.</param>
    public async Task InheritAsync(IReadOnlyList<(string Path, int Slot)> readers, CancellationToken cancel)
    {
        var others = positions.ListComponents()
            .Where(id => id != host.Id && id.StartsWith(Prefix, StringComparison.Ordinal))
            .SelectMany(positions.List).ToLookup(FileKeys.GetReader);
        if (!readers.Any(others.Contains) || await host.ListComponentsAsync(cancel) is not { } existing) return;
        var removed = readers.SelectMany(reader => others[reader]).Select(position => position.Source)
            .Where(key => !existing.Contains(key.Component)).ToList();
        // Wait for the former job's pending lines to be committed, because after a reload its positions may still
        // advance.
        foreach (var key in removed) await positions.ResumeAsync(key, cancel);
        var former = removed.Select(key => key.Component).Distinct().SelectMany(positions.List)
            .ToLookup(FileKeys.GetReader);
        var copies = readers.SelectMany(reader => SelectLatestJob(former[reader]))
            .Select(position => position with { Source = position.Source with { Component = host.Id } }).ToList();
        if (copies.Count == 0) return;
        foreach (var copy in copies) positions.Begin(copy).Release();
        foreach (var copy in copies) await positions.ResumeAsync(copy.Source, cancel);
        _inherited.UnionWith(readers.SelectMany(reader => former[reader]).Select(position => position.Source));
        host.Events.Log.Write(LogSeverity.Info, host.Id, "resuming from the positions of a job that no longer exists",
            new("from", removed[0].Component), new("positions", copies.Count));
    }

    /// <summary>Removes the former jobs' positions that were copied to this component. This is done later than the
    /// copying, because a job may have been split into several that all need them.</summary>
    public void ForgetInherited()
    {
        foreach (var key in _inherited) positions.Forget(key);
        _inherited.Clear();
    }

    private static IEnumerable<SourcePosition> SelectLatestJob(IEnumerable<SourcePosition> candidates) => candidates
        .GroupBy(position => position.Source.Component)
        .MaxBy(job => job.Max(position => (ReadPart.Of(position)?.Place.Modified ?? 0, position.Offset)))
        ?? Enumerable.Empty<SourcePosition>();
}
