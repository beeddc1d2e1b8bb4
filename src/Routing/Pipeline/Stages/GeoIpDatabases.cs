using Weir.Routing.Expressions.GeoIp;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Pipeline.Stages;

/// <summary>The databases of one pipeline. Stages with the same path share a copy.</summary>
/// <param name="inUse">The databases of the running pipeline. They are reused, so that a reload works even while their
/// files are half written.</param>
internal sealed class GeoIpDatabases(StageProcess process, GeoIpDatabases? inUse)
{
    private readonly Dictionary<string, WatchedFile<MaxMindDatabase>> _files = [];
    private GeoIpDatabases? _inUse = inUse;

    public IReadOnlyCollection<WatchedFile<MaxMindDatabase>> Files => _files.Values;

    /// <exception cref="ComponentException">The file cannot be used, and no earlier version is loaded.</exception>
    public WatchedFile<MaxMindDatabase> Open(string path)
    {
        var file = _files.GetValueOrDefault(path) ?? _inUse?._files.GetValueOrDefault(path) ?? Watch(process, path);
        _files[path] = file;
        return file;
    }

    /// <summary>Drops the reference to the previous pipeline's databases, so that those that this pipeline has not
    /// opened can be freed. Call it when all stages are compiled.</summary>
    public void ReleaseUnused() => _inUse = null;

    private static WatchedFile<MaxMindDatabase> Watch(StageProcess process, string path) =>
        new(path, process.GetFileVersion, loaded =>
        {
            if (!MaxMindDatabase.TryOpen(StageCompiler.ReadFile(process, path), out var database, out var error))
                throw new ComponentException($"stage.geoip: {path}: {error}");
            // Check a changed file for consistency. scp and rsync --inplace do not truncate first, so a half-copied
            // file still ends in valid metadata.
            if (loaded is not null && !database.IsConsistent() && loaded.IsConsistent())
                throw new ComponentException($"stage.geoip: {path}: its search tree does not match its data");
            return database;
        });
}
