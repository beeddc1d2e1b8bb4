using System.Globalization;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Watch.HostChecks;

/// <summary>Remembers the largest size that the top dataset of each ZFS pool has had. ZFS does not count snapshots,
/// volumes and other datasets as used space. It shrinks the dataset instead, which therefore looks empty until the pool
/// is full.</summary>
/// <param name="path">The file in which the sizes survive restarts; null keeps them only in memory.</param>
/// <seealso href="docs/formats/alerts.md"/>
internal sealed class PoolSizes(string? path)
{
    public const string FileName = "zfs-sizes";

    private const string Version = "1";
    private const int DatasetsMax = 256;

    /// <summary>A size is saved only when it has grown by this factor, because it varies a little with every
    /// write.</summary>
    private const double GrowthMin = 1.01;

    private Dictionary<string, long>? _sizes;
    private bool _isUnsaved;

    /// <returns>The bytes by which the dataset has shrunk.</returns>
    public long Note(string dataset, long bytes)
    {
        _sizes ??= Load();
        var largest = _sizes.GetValueOrDefault(dataset);
        if (bytes > largest * GrowthMin && (largest > 0 || _sizes.Count < DatasetsMax))
        {
            _sizes[dataset] = bytes;
            _isUnsaved = true;
        }

        if (_isUnsaved) _isUnsaved = !TrySave(_sizes);
        return Math.Max(0, largest - bytes);
    }

    private Dictionary<string, long> Load()
    {
        var sizes = new Dictionary<string, long>();
        try
        {
            if (!File.Exists(path) || File.ReadAllLines(path) is not [Version, .. var lines]) return sizes;
            foreach (var fields in lines.Select(line => line.Split(' ', 2)))
            {
                if (fields.Length == 2 && long.TryParse(fields[0], CultureInfo.InvariantCulture, out var bytes))
                    sizes[fields[1]] = bytes;
            }
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            // Without the stored sizes, the current ones are used, as at a first start.
        }

        return sizes;
    }

    private bool TrySave(Dictionary<string, long> sizes)
    {
        var text = $"{Version}\n";
        foreach (var (dataset, bytes) in sizes)
            text += string.Create(CultureInfo.InvariantCulture, $"{bytes} {dataset}\n");
        try
        {
            if (path is not null) WholeFile.Replace(path, text, WholeFile.Private);
            return true;
        }
        catch (Exception unwritable) when (unwritable is IOException or UnauthorizedAccessException)
        {
            return false; // the check must also work on a full disk; the next check tries to save again
        }
    }
}
