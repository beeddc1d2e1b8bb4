using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Pipeline.Components;

/// <summary>Changes whenever a file is written or replaced. The default stands for a missing file.</summary>
internal readonly record struct FileVersion(int Identity, long Size, long Changed);

/// <summary>The last valid content of a file that a pipeline reads, such as a database or rules.</summary>
/// <remarks>Any thread can read <see cref="Value"/>. Calls of the methods must not overlap.</remarks>
internal sealed class WatchedFile<T>
    where T : class
{
    private readonly string _path;
    private readonly Func<string, FileVersion> _getVersion;
    private readonly Func<T?, T> _load;
    private volatile T _value;
    private FileVersion _read;
    private FileVersion _polled;

    /// <param name="load">Gets the value in use, if any. Throws <see cref="ComponentException"/> for a bad file.
    /// </param>
    /// <exception cref="ComponentException">The file cannot be used.</exception>
    public WatchedFile(string path, Func<string, FileVersion> getVersion, Func<T?, T> load)
    {
        _path = path;
        _getVersion = getVersion;
        _load = load;
        _read = getVersion(path);
        _polled = _read;
        _value = load(null);
    }

    public T Value => _value;

    /// <summary>Why the current file on disk is not in use. Null if it is in use.</summary>
    public Fault? Fault { get; private set; }

    /// <summary>Reads a changed file once it has stayed the same for two polls. A file that is still being written
    /// could look valid, and should not raise a fault if it looks invalid.</summary>
    public void Poll()
    {
        var before = _polled;
        _polled = _getVersion(_path);
        if (_polled == before && _polled != _read) Read(_polled);
    }

    /// <summary>Reads a changed file now, and retries one that has failed.</summary>
    public void Reload()
    {
        var version = _getVersion(_path);
        if (version != _read || Fault is not null) Read(version);
    }

    private void Read(FileVersion version)
    {
        _read = version;
        try
        {
            var value = _load(_value);
            if (_getVersion(_path) != version) return; // the file changed during the read; a later poll reads it again
            _value = value;
            Fault = null;
        }
        catch (ComponentException unusable)
        {
            Fault = ComponentFaults.FileStale.Create(_path).With("error", unusable.Message);
        }
    }
}
