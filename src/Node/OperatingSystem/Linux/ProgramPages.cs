using System.Globalization;

namespace Weir.Node.OperatingSystem.Linux;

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
    /// <param name="assemblies">The paths of the managed assemblies that are loaded for good, whose mappings count
    /// too.</param>
    internal static List<(nuint Start, nuint Length)> Find(
        IEnumerable<string> maps, string program, HashSet<string>? assemblies = null)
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
            else if (assemblies?.Contains(mapping[^1]) == true)
            {
                var isReadOnly = !mapping[1].Contains('w', StringComparison.Ordinal);
                if (isReadOnly && fields is ["Anonymous:", "0", ..]) found.Add(ParseRange(mapping[0]));
            }
            else if (fields is ["Anonymous:", var changed, ..] && IsPermanent(mapping[^1], program))
            {
                // Accept a library's read-only mappings only once its writable mapping appears. While the dynamic
                // loader is still loading a library, it has all of it mapped as read-only, including the parts that
                // become writable.
                var isWritable = mapping[1].Contains('w', StringComparison.Ordinal);
                if (!isWritable && changed == "0") pending.Add(ParseRange(mapping[0]));
                if (!isWritable) continue;
                found.AddRange(pending);
                pending.Clear();
            }
        }

        return found;
    }

    /// <summary>Releases the pages of the binary and of its native libraries.</summary>
    public static void Release() => Release(assemblies: null);

    /// <summary>Also releases the pages of the managed assemblies, which the writer's build has. Too many of them are
    /// needed again during the start.</summary>
    public static void ReleaseWithAssemblies() => Release(ListAssemblies());

    private static void Release(HashSet<string>? assemblies)
    {
        var maps = File.ReadLines("/proc/self/smaps");
        foreach (var (start, length) in Find(maps, Environment.ProcessPath ?? "", assemblies))
            _ = LibC.Advise(start, length, DontNeed); // a failure is harmless
    }

#if NATIVE
    private static HashSet<string> ListAssemblies() => [];
#else
    // The runtime lists an assembly only after it has mapped and relocated it, and never unloads the default context.
    private static HashSet<string> ListAssemblies() =>
        [.. System.Runtime.Loader.AssemblyLoadContext.Default.Assemblies.Select(assembly => assembly.Location)
            .Where(path => path.Length > 0)];
#endif

    private static bool IsPermanent(string file, string program) => file == program
        || Array.Exists(Libraries, name => Path.GetFileName(file).StartsWith(name, StringComparison.Ordinal));

    private static (nuint Start, nuint Length) ParseRange(string text)
    {
        var ends = text.Split('-');
        var start = nuint.Parse(ends[0], NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        return (start, nuint.Parse(ends[1], NumberStyles.HexNumber, CultureInfo.InvariantCulture) - start);
    }
}
