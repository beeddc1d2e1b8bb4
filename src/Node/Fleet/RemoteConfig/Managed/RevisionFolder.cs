using System.Text;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Rollouts;

namespace Weir.Node.Fleet.RemoteConfig.Managed;

/// <summary>Reads a candidate revision from the operator's disk.</summary>
internal static class RevisionFolder
{
    /// <param name="path">A folder of <c>*.alloy</c> files. Subfolders and hidden files are ignored.</param>
    /// <exception cref="IOException">The folder is missing, empty or too large, or a file is not text.</exception>
    /// <exception cref="UnauthorizedAccessException">This user cannot read it.</exception>
    public static Revision Read(string path)
    {
        if (!Directory.Exists(path))
        {
            throw new IOException($"{path} {(File.Exists(path) ? "is a file" : "does not exist")}; specify the folder "
                + "that contains the *.alloy files of all hosts");
        }

        var (files, bytes) = (new Dictionary<string, string>(), 0L);
        foreach (var name in Directory.EnumerateFiles(path, "*" + FileSelection.Extension, new EnumerationOptions
        {
            IgnoreInaccessible = false,
        }))
        {
            var file = TextFile.Read(name);
            if (file.Damage is { } damage) throw new IOException($"{name}: {damage}");
            files[Path.GetFileName(name)] = file.Text;
            if ((bytes += Encoding.UTF8.GetByteCount(file.Text)) > Revision.BytesMax) break;
        }

        var revision = new Revision(files);
        return RevisionCheck.FindSizeError(revision) is { } error
            ? throw new IOException($"{path}: {error}") : revision;
    }
}
