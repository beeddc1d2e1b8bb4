using System.Globalization;
using System.Security.Cryptography;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.RabbitMq;

namespace Weir.Node.Fleet.RabbitMq;

/// <summary>Stores an epoch, which is a random number, for each start of the node. A fragment's epoch and id together
/// are unique, even if a second node runs on a copy of the spool. The file is in the spool's folder, and each line has
/// the lowest fragment id of one start, and its epoch.</summary>
/// <seealso href="docs/formats/spool.md"/>
internal static class EpochFile
{
    public const string FileName = "epochs";

    /// <summary>The maximum number of node starts that the file records. A fragment that was sealed before the oldest
    /// of them has no epoch.</summary>
    private const int StartsMax = 1000;

    /// <summary>Records a new epoch for this start. A failed write does not stop the node, but the next start will not
    /// know this epoch.</summary>
    /// <param name="spool">The spool's folder.</param>
    /// <param name="firstId">A lower bound for the ids of the fragments that are sealed during this run of the
    /// node.</param>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static FragmentEpochs Add(string spool, long firstId, IProcessLog log)
    {
        var path = Path.Combine(spool, FileName);
        // Keep the earlier starts. A start that sealed no fragment has the same first id as this start, and is left
        // out.
        var starts = Read(path).Where(start => start.FirstId < firstId).TakeLast(StartsMax - 1).ToList();
        starts.Add(new FragmentEpoch(firstId, NewEpoch()));
        try
        {
            Write(path, starts);
        }
        catch (IOException failure)
        {
            log.Write(LogSeverity.Warn, "cluster",
                "the epoch of this start cannot be stored: after the next start, pushes have to be looked up",
                new LogField("error", failure.Message));
        }

        return new FragmentEpochs(starts);
    }

    private static IEnumerable<FragmentEpoch> Read(string path)
    {
        if (!File.Exists(path)) yield break;
        foreach (var line in File.ReadLines(path))
        {
            var parts = line.Split(' ');
            if (parts.Length == 2 && long.TryParse(parts[0], CultureInfo.InvariantCulture, out var firstId)
                && long.TryParse(parts[1], NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var epoch))
                yield return new FragmentEpoch(firstId, epoch);
        }
    }

    private static void Write(string path, List<FragmentEpoch> starts)
    {
        var text = string.Concat(starts.Select(start =>
            string.Create(CultureInfo.InvariantCulture, $"{start.FirstId} {start.Epoch:x16}\n")));
        WholeFile.Replace(path, text, WholeFile.Private);
    }

    private static long NewEpoch() =>
        BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))) & long.MaxValue | 1;
}
