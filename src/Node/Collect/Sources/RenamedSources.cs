using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources;

/// <summary>Moves positions to a source from the sources of its type that no longer exist and had the same
/// <see cref="SourceRoute"/>, so that a new name sends nothing twice. Thread-safe.</summary>
/// <seealso href="docs/formats/positions.md"/>
internal sealed class RenamedSources(IComponentHost host, ISourcePositions positions) : IDisposable
{
    private const string RouteComponent = "source routes";
    private const string Version = "1 ";

    // A source may have been split into several that all need its positions, and discovery may delay their targets.
    private static readonly TimeSpan ForgetDelay = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly List<(string Former, SourceKey Key)> _inherited = [];
    private ITimer? _timer;
    private volatile string? _route;

    /// <summary>Stores the source's route, and removes the positions that it has inherited from their former owners, so
    /// that a source which is added later reads afresh. Call it at the start, and after each reload.</summary>
    /// <param name="input">The arguments that must be equal too, because the keys of positions do not show
    /// them.</param>
    public void NoteLoaded(string input = "")
    {
        ForgetInherited();
        var hash = SourceRoute.Find(host, input);
        if (hash is null) return;
        var row = new SourcePosition(GetRouteKey(host.Id), 0, Version + hash);
        lock (_gate)
        {
            var stored = _route ?? positions.Find(row.Source)?.Context;
            _route = row.Context;
            if (stored != row.Context) positions.Begin(row).Release();
        }
    }

    /// <summary>Lists the ids of removed sources that this source may succeed. They may still be stopping.</summary>
    /// <param name="ignoresRoute">True for a Promtail job, because Promtail stores positions by path alone.</param>
    public List<string> ListFormer(bool ignoresRoute = false)
    {
        var type = GetSourceType(host.Id);
        var others = positions.ListComponents()
            .Where(id => id != host.Id && !id.Contains(' ') && GetSourceType(id) == type).ToList();
        return others.Count == 0 ? others : [.. others.Except(ListConfigured()).Where(HasRoute)];

        bool HasRoute(string id) =>
            ignoresRoute || (_route is not null && positions.Find(GetRouteKey(id))?.Context == _route);
    }

    /// <summary>Waits until removed sources have stopped, and their last lines are committed.</summary>
    /// <returns>Those of <paramref name="former"/> that are still not configured.</returns>
    public async Task<List<string>> WaitForStopAsync(List<string> former, CancellationToken cancel)
    {
        var existing = former.Count == 0 ? null : await host.ListComponentsAsync(cancel);
        if (existing is null || !existing.Contains(host.Id)) return [];
        var stopped = former.FindAll(id => !existing.Contains(id));
        foreach (var position in stopped.SelectMany(positions.List))
            await positions.ResumeAsync(position.Source, cancel);
        return stopped;
    }

    /// <summary>Inherits all that removed sources have stored, if this source has no position yet. The source then
    /// continues as if only their arguments had changed. Call it before the source reads any position.</summary>
    public async Task InheritAllAsync(CancellationToken cancel)
    {
        var former = await WaitForStopAsync(ListFormer(), cancel);
        if (former.Count == 0 || positions.List(host.Id).Count > 0) return;
        var rows = positions.ListComponents().Where(id => id != RouteComponent).SelectMany(positions.List).ToList();
        foreach (var id in former) await InheritAsync(id, rows, cancel);
    }

    /// <summary>Copies those of the rows that belong to a removed source, unless this source has its own. Returns when
    /// the copies are durable.</summary>
    public async Task InheritAsync(string former, IEnumerable<SourcePosition> rows, CancellationToken cancel)
    {
        var copies = new List<(SourcePosition Row, SourceKey Key)>();
        foreach (var row in rows)
        {
            var key = Rename(row.Source, former);
            if (key != row.Source) copies.Add((row, key));
        }

        if (copies.Count == 0) return;
        foreach (var (row, key) in copies.Where(copy => positions.Find(copy.Key) is null))
            positions.Begin(new SourcePosition(key, row.Offset, row.Context)).Release();
        foreach (var (_, key) in copies) await positions.ResumeAsync(key, cancel);
        host.Events.Log.Write(LogSeverity.Info, host.Id,
            "resuming from the positions of a source that no longer exists",
            new("from", former), new("positions", copies.Count));
        lock (_gate)
        {
            // A row with held lines stays, because the node still has to release them.
            _inherited.AddRange(copies.Where(copy => copy.Row.Held is null).Select(copy => (former, copy.Row.Source)));
            _timer?.Dispose();
            _timer = host.Time.CreateTimer(_ => ForgetInherited(), null, ForgetDelay, Timeout.InfiniteTimeSpan);
        }
    }

    public void Dispose() => ForgetInherited();

    private static SourceKey GetRouteKey(string id) => new(RouteComponent, id);

    /// <summary>Returns <c>loki.source.file</c> for the id <c>remotecfg/loki.source.file.app</c>.</summary>
    private static string GetSourceType(string id)
    {
        var local = id[(id.LastIndexOf('/') + 1)..];
        return local[..Math.Max(0, local.LastIndexOf('.'))];
    }

    private HashSet<string> ListConfigured() => [.. (host.ListConfigured() ?? []).Select(component => component.Id)];

    /// <summary>Replaces a former source's id with this source's. The id is the last word of a row's component, as in
    /// <c>followed ID</c>, or the first word of its key.</summary>
    private SourceKey Rename(SourceKey key, string former)
    {
        if (key.Component == former || key.Component.EndsWith($" {former}", StringComparison.Ordinal))
            return new SourceKey(key.Component[..^former.Length] + host.Id, key.Key);
        if (key.Key == former || key.Key.StartsWith($"{former} ", StringComparison.Ordinal))
            return new SourceKey(key.Component, host.Id + key.Key[former.Length..]);
        return key;
    }

    private void ForgetInherited()
    {
        lock (_gate)
        {
            _timer?.Dispose();
            _timer = null;
            if (_inherited.Count == 0) return;
            // A former source that has returned beside this one keeps its positions. If it has returned in place of
            // this one, they are out of date, and it inherits this source's instead.
            var configured = ListConfigured();
            var isRemoved = !configured.Contains(host.Id);
            foreach (var (former, key) in _inherited)
            {
                if (isRemoved || !configured.Contains(former)) positions.Forget(key);
            }

            _inherited.Clear();
        }
    }
}
