using System.Globalization;

namespace Weir.Node.Platform.Linux;

/// <summary>Releases the resident pages that hold the code and constants of the binary and its libraries, most of which
/// are only needed at the start.</summary>
/// <remarks>A page that is used again is reloaded from the page cache, which takes a few microseconds.</remarks>
internal static class ProgramPages
{
    private const int DontNeed = 4;

    /// <summary>The libraries whose pages are released. They must never be unloaded, or other memory could take their
    /// addresses and be erased.</summary>
    private static readonly string[] Libraries =
        ["libc.so", "libm.so", "libcrypto.so", "libssl.so", "libe_sqlite3.so", "libsystemd.so"];

    /// <summary>Finds the read-only mappings of the binary and its libraries that are unchanged from the files on
    /// disk.</summary>
    /// <param name="maps">Lines of <c>/proc/PID/smaps</c>.</param>
    internal static List<(nuint Start, nuint Length)> Find(IEnumerable<string> maps, string program)
    {
        List<(nuint Start, nuint Length)> found = [], pending = [];
        string[] mapping = [""];
        foreach (var line in maps)
        {
            // Skip each mapping's statistics except Anonymous. Splitting those lines would create megabytes of garbage.
            if (line is [>= 'A' and <= 'Z', ..] && !line.StartsWith("Anonymous:", StringComparison.Ordinal)) continue;
            var fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            if (fields[0].Contains('-', StringComparison.Ordinal))
            {
                if (fields[^1] != mapping[^1]) pending.Clear();
                mapping = fields;
            }
            else if (fields is ["Anonymous:", var changed, ..] && IsPermanent(mapping[^1], program))
            {
                // Accept a library's read-only mappings only once its writable mapping appears. Until it has finished,
                // the loader maps the whole library as read-only.
                var isWritable = mapping[1].Contains('w', StringComparison.Ordinal);
                if (!isWritable && changed == "0") pending.Add(ParseRange(mapping[0]));
                if (!isWritable) continue;
                found.AddRange(pending);
                pending.Clear();
            }
        }

        return found;
    }

    public static void Release()
    {
        foreach (var (start, length) in Find(File.ReadLines("/proc/self/smaps"), Environment.ProcessPath ?? ""))
            _ = LibC.Advise(start, length, DontNeed); // a failure is harmless
    }

    private static bool IsPermanent(string file, string program) => file == program
        || Array.Exists(Libraries, name => Path.GetFileName(file).StartsWith(name, StringComparison.Ordinal));

    private static (nuint Start, nuint Length) ParseRange(string text)
    {
        var ends = text.Split('-');
        var start = nuint.Parse(ends[0], NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        return (start, nuint.Parse(ends[1], NumberStyles.HexNumber, CultureInfo.InvariantCulture) - start);
    }
}
