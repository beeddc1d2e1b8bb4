using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Polling;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Deliver.Destinations;

/// <summary>Reads settings from the local file system, and watches them with inotify.</summary>
/// <param name="watches">Null if files are only read, and not watched for changes.</param>
internal sealed class SettingFiles(FileWatches? watches) : ISettingFiles
{
    public async ValueTask<(string? Text, string Problem)> ReadAsync(string path, CancellationToken cancel)
    {
        try
        {
            return (await FileContent.ReadAsync(path, cancel), "");
        }
        catch (ComponentException unreadable)
        {
            return (null, unreadable.Message);
        }
    }

    public IDisposable? Watch(IReadOnlyCollection<string> paths, Action changed)
    {
        if (watches is null) return null;
        var watch = new PathWatch(watches, changed);
        watch.Follow(paths, paths.Select(path => Path.GetDirectoryName(Path.GetFullPath(path)) ?? "/"));
        return watch;
    }
}
