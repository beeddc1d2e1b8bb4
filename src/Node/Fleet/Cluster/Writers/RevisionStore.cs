using System.Text.Json;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Rollouts;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>The revisions on a writer's disk, one file each. Thread-safe.</summary>
internal sealed class RevisionStore(string folder, TimeProvider time)
{
    /// <summary>A revision that no rollout refers to is deleted only when its file is older than this. A new revision
    /// arrives before the decision that starts its rollout, and must not be deleted in between.</summary>
    private static readonly TimeSpan UnusedFor = TimeSpan.FromHours(1);

    /// <returns>Null if the revision is missing, unreadable, or does not match its hash.</returns>
    public Revision? Find(string id)
    {
        if (id.Length == 0) return Revision.Empty;
        if (!id.All(char.IsAsciiHexDigitLower)) return null;
        try
        {
            var files = JsonText.Read<Dictionary<string, string>>(File.ReadAllBytes(Path.Combine(folder, id)));
            return !files.ContainsValue(null!) && new Revision(files) is var found && found.Id == id ? found : null;
        }
        catch (Exception unusable) when (unusable is IOException or UnauthorizedAccessException or JsonException)
        {
            return null;
        }
    }

    /// <returns>Why the revision could not be stored; null on success.</returns>
    public async Task<string?> AddAsync(Revision revision)
    {
        if (Find(revision.Id) is not null) return null;
        try
        {
            Directory.CreateDirectory(folder);
            await WholeFile.ReplaceAsync(
                Path.Combine(folder, revision.Id), JsonText.Write(new Dictionary<string, string>(revision.Files)),
                UnixFileMode.UserRead | UnixFileMode.UserWrite);
            return null;
        }
        catch (Exception unwritable) when (unwritable is IOException or UnauthorizedAccessException)
        {
            return unwritable.Message;
        }
    }

    /// <summary>Deletes the revisions that have left the history.</summary>
    public void Prune(List<string> used)
    {
        if (used.Count == 0 || !Directory.Exists(folder)) return;
        foreach (var file in new DirectoryInfo(folder).GetFiles())
            if (!used.Contains(file.Name) && time.GetUtcNow() - file.LastWriteTimeUtc > UnusedFor) file.Delete();
    }
}
