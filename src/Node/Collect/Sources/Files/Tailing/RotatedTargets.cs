using Weir.Node.Collect.Sources.Files.Identity;
using Weir.Protocol.Batches;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Finds the targets that are named as rotated files of other targets, as under the glob <c>*.log*</c>.
/// Immutable.</summary>
internal sealed class RotatedTargets(IReadOnlyDictionary<(string Path, int Slot), LabelSet> slots)
{
    private readonly Lazy<ILookup<string, string>> _byStem = new(() => slots.Keys.ToLookup(
        key => Path.ChangeExtension(key.Path, null), key => key.Path, StringComparer.Ordinal));

    /// <summary>Lists the targets of which a path may be a copy. They can be in a folder above it, as with
    /// logrotate's <c>olddir</c>.</summary>
    public List<string> ListOriginals(string path)
    {
        var originals = new List<string>();
        var name = Path.GetFileName(path);
        for (var folder = Path.GetDirectoryName(path); folder is not null; folder = Path.GetDirectoryName(folder))
        {
            for (var end = 1; end < name.Length; end++)
            {
                if (char.IsAsciiLetter(name[end])) continue;
                originals.AddRange(_byStem.Value[Path.Join(folder, name[..end])].Where(log => IsRotation(path, log)));
            }
        }

        return originals;
    }

    /// <summary>Whether <paramref name="path"/> is named as a rotated file of <paramref name="log"/>, and has the same
    /// labels. A target with other labels is another stream, which gets all lines of its file.</summary>
    public bool IsRotation(string path, string log) => IsNamedAfter(path, log) && !IsNamedAfter(log, path)
        && FindLabels(path) is { } own && FindLabels(log)?.SequenceEqual(own) == true;

    private static bool IsNamedAfter(string path, string log) =>
        RotatedNames.Classify(Path.GetFileName(path.AsSpan()), Path.GetFileName(log.AsSpan())) >= Kinship.Backup;

    /// <returns>Null unless the path has exactly one tail.</returns>
    private IEnumerable<Label>? FindLabels(string path) => slots.ContainsKey((path, 1))
        ? null
        : slots.GetValueOrDefault((path, 0))?.Labels.ToArray().Where(label => label.Name != TargetPaths.FileNameLabel);
}
