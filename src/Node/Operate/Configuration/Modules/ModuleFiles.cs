using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Node.Operate.Configuration.Modules;

/// <summary>Reads the files that make up one configuration or module.</summary>
internal static class ModuleFiles
{
    /// <summary>The files that are read from a folder. Subfolders are ignored.</summary>
    private const string FolderPattern = "*.alloy";

    /// <summary>Reads a file, or all <c>*.alloy</c> files of a folder in the order of their names.</summary>
    /// <exception cref="IOException">The file is missing or unreadable, or the folder has no such file.</exception>
    /// <exception cref="UnauthorizedAccessException">This user may not read it.</exception>
    public static IReadOnlyList<SourceFile> Read(string path)
    {
        if (!Directory.Exists(path)) return [TextFile.Read(path)];
        var files = Directory.GetFiles(path, FolderPattern).Order(StringComparer.Ordinal).ToList();
        if (files.Count == 0) throw new FileNotFoundException($"the folder has no {FolderPattern} file");
        return [.. files.Select(TextFile.Read)];
    }
}
