namespace Weir.Routing.Foundation.Ports;

/// <summary>Reads and watches small files that a configuration names.</summary>
internal interface ISettingFiles
{
    /// <returns>The text; or null, and a problem that names the path.</returns>
    ValueTask<(string? Text, string Problem)> ReadAsync(string path, CancellationToken cancel);

    /// <summary>Calls back when one of the files may have changed, until the result is disposed. Some file systems
    /// send no events, so callers also poll.</summary>
    IDisposable? Watch(IReadOnlyCollection<string> paths, Action changed);
}

/// <summary>For components that are created without access to a file system.</summary>
internal sealed class NoSettingFiles : ISettingFiles
{
    public ValueTask<(string? Text, string Problem)> ReadAsync(string path, CancellationToken cancel) =>
        new((null, $"{path} cannot be read: the component has no access to files"));

    public IDisposable? Watch(IReadOnlyCollection<string> paths, Action changed) => null;
}
