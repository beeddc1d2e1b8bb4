using System.Globalization;

namespace Weir.Node.Platform.Linux;

/// <summary>Gives back memory that holds code and constants of the program: most of it serves the start.</summary>
/// <remarks>What is used again comes from the page cache, a few microseconds later.</remarks>
internal static class ProgramPages
{
    private const int DontNeed = 4;

    /// <summary>Parts of a file in memory that are as they are on disk, and stay so.</summary>
    /// <param name="maps">Lines of <c>/proc/PID/smaps</c>.</param>
    internal static IEnumerable<(nuint Start, nuint Length)> Find(IEnumerable<string> maps, string file)
    {
        var (start, end) = ((nuint)0, (nuint)0); // of the part that the lines are about; 0: of no interest
        foreach (var line in maps)
        {
            var fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            if (fields[0].Contains('-', StringComparison.Ordinal))
            {
                var isWanted = fields[^1] == file && !fields[1].Contains('w', StringComparison.Ordinal);
                var range = isWanted ? fields[0].Split('-') : ["0", "0"];
                start = nuint.Parse(range[0], NumberStyles.HexNumber, CultureInfo.InvariantCulture);
                end = nuint.Parse(range[1], NumberStyles.HexNumber, CultureInfo.InvariantCulture);
            }
            else if (start > 0 && fields is ["Anonymous:", "0", ..]) yield return (start, end - start);
        }
    }

    public static void Release()
    {
        foreach (var (start, length) in Find(File.ReadLines("/proc/self/smaps"), Environment.ProcessPath ?? ""))
            _ = LibC.Advise(start, length, DontNeed); // nothing depends on it
    }
}
