using Weir.Node.Collect.Sources;
using Weir.Node.Deliver.Spool;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Application.Switching.Finishing;

/// <summary>Moves the spool, the positions and the membership of a stopped node to the storage of <c>weir.service</c>.
/// The original stays until the move is verified, so that a power cut leaves a whole storage.</summary>
internal sealed class StorageTransfer(TakenProcess old)
{
    /// <summary>The folder for copies of the positions files of Promtail or Alloy. They are still needed, because a
    /// source that has read nothing since the takeover may have no position in Weir's spool.</summary>
    public const string PositionsFolder = $"{StorageFolder.OfService}/takeover";

    public const string PromtailPositions = $"{PositionsFolder}/positions.yaml";

    private readonly string _target = FileOwnership.Find(StorageFolder.OfService)?.RealPath
        ?? throw new IOException($"{StorageFolder.OfService} does not exist: create it, or mount its disk");

    private readonly Dictionary<string, byte[]> _positions = [];

    /// <summary>The folder to which the earlier data of <c>weir.service</c> was moved, or null if it had
    /// none.</summary>
    public string? SetAside { get; private set; }

    /// <summary>Whether the old storage already is the target, as for a Promtail that runs as root with its positions
    /// in <c>/var/lib</c>.</summary>
    private bool IsInPlace => old.Storage == _target;

    /// <summary>Reads the positions files. The old process must be running, because they may be in its private
    /// <c>/tmp</c>.</summary>
    public async Task ReadPositionsAsync()
    {
        if (old.Configuration.PositionsFile is { } file) await ReadAsync(file, PromtailPositions);
        var alloy = new AlloyStorage(old.Settings.AlloyPath);
        if (!Directory.Exists(alloy.Folder)) return;
        // Search recursively, because Alloy nests the folders of a module's components in the module's folder.
        var search = new EnumerationOptions
        {
            RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint,
        };
        foreach (var folder in Directory.EnumerateDirectories(alloy.Folder, "*", search))
        {
            var component = Path.GetRelativePath(alloy.Folder, folder);
            await ReadAsync(alloy.FileOf(component), new AlloyStorage(PositionsFolder).FileOf(component));
        }
    }

    public async Task MoveAsync(HostChanges changes)
    {
        SpoolLock.Check($"{_target}/spool");
        changes.AddUndo(() => ChangeOwnerAsync(old.Storage, old.Owner));
        if (!IsInPlace)
        {
            var staged = await StageAsync(old.Storage, _target);
            await SetAsideEarlierAsync(changes);
            Unstage(staged, _target);
            changes.AddUndo(MoveBackAsync);
        }

        changes.AddUndo(() => DeleteAsync([PositionsFolder]));
        await DeleteAsync([PositionsFolder]);
        Directory.CreateDirectory(PositionsFolder);
        foreach (var (path, content) in _positions)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            WholeFile.ReplaceBytes(path, content, WholeFile.Private);
        }

        await HostChanges.RunAsync("chown", "-hR", "weir:weir", PositionsFolder);
        await ChangeOwnerAsync(_target, "weir:weir");
        await HostChanges.RunAsync("sync", "--file-system", _target);
    }

    public async Task DeleteOriginalAsync()
    {
        if (IsInPlace) return;
        await DeleteAsync(ListEntries(old.Storage));
        _ = await Systemctl.ExecuteAsync("rmdir", old.Storage); // a mount point, or a folder with other files, stays
    }

    private async Task ReadAsync(string file, string copy)
    {
        var content = await old.ReadAsync(Path.GetFullPath(file));
        if (content is not null) _positions[copy] = content;
    }

    private async Task SetAsideEarlierAsync(HostChanges changes)
    {
        var entries = ListEntries(_target);
        if (entries.Count == 0) return;
        var folder = await HostChanges.RunAsync("mktemp", "-d", $"{_target}/before-takeover.XXXXXX");
        changes.AddUndo(() => Task.Run(() => Unstage(folder, _target)));
        await HostChanges.RunAsync("mv", ["-t", folder, "--", .. entries]);
        SetAside = folder;
    }

    /// <summary>Undoes the move by copying the storage back. The original is out of date, because the new service has
    /// already read, received and sent lines.</summary>
    private async Task MoveBackAsync()
    {
        try
        {
            SpoolLock.Check($"{_target}/spool");
            var staged = await StageAsync(_target, old.Storage);
            await DeleteAsync(ListEntries(old.Storage));
            Unstage(staged, old.Storage);
        }
        catch (IOException failed)
        {
            throw new IOException($"{failed.Message}\nThe newer spool stays in {_target}. Lines that were read in the "
                + "last seconds can be duplicated, and pushed ones that were not delivered yet are only there", failed);
        }

        await DeleteAsync(ListEntries(_target));
    }

    /// <returns>A new temporary folder in <paramref name="target"/>, with a complete copy of the storage.</returns>
    private static async Task<string> StageAsync(string source, string target)
    {
        var staged = await HostChanges.RunAsync("mktemp", "-d", $"{target}/incoming.XXXXXX");
        try
        {
            await HostChanges.RunAsync("cp", ["-a", "--reflink=auto", "-t", staged, "--", .. ListEntries(source)]);
            await HostChanges.RunAsync("sync", "--file-system", staged);
            return staged;
        }
        catch (IOException)
        {
            await DeleteAsync([staged]);
            throw;
        }
    }

    private static void Unstage(string staged, string target)
    {
        foreach (var entry in ListEntries(staged)) Directory.Move(entry, Path.Join(target, Path.GetFileName(entry)));
        Directory.Delete(staged);
    }

    private async Task ChangeOwnerAsync(string storage, string owner)
    {
        // Change the owner of the storage folder itself only if it is weir.service's folder. The old unit's folder may
        // be shared with other programs, and the move has not changed its owner, so an undo has nothing to restore
        // there.
        if (storage == _target) await HostChanges.RunAsync("chown", owner, storage);
        await HostChanges.RunAsync("chown", ["-hR", owner, "--", .. ListEntries(storage)]);
    }

    private static async Task DeleteAsync(List<string> paths) =>
        await HostChanges.RunAsync("rm", ["-rf", "--", .. paths]);

    private static List<string> ListEntries(string storage) =>
        [.. StorageFolder.Kept.Select(name => Path.Join(storage, name)).Where(Path.Exists)];
}
