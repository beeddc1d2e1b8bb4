using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Containers;

/// <summary>The kernel's tree of cgroups.</summary>
/// <remarks>Not thread-safe.</remarks>
internal abstract class Cgroups
{
    /// <summary>The path of the root, which is the whole host.</summary>
    public const string Root = "/";

    protected const double Million = 1e6;
    protected const double Billion = 1e9;

    // Limits of this size or more mean "no limit". Cgroup v1 reports that as the largest 64-bit integer, rounded down
    // to a whole page.
    private const long LimitMax = 1L << 62;

    private static readonly EnumerationOptions Folders = new()
    {
        RecurseSubdirectories = true, IgnoreInaccessible = true, AttributesToSkip = 0,
    };

    private byte[] _text = new byte[16 * 1024];

    /// <param name="folder">The cgroup mount point, such as <c>/sys/fs/cgroup</c>.</param>
    public static Cgroups Open(string folder) => File.Exists(Path.Combine(folder, "cgroup.controllers"))
        ? new CgroupsV2(folder)
        : new CgroupsV1(folder);

    /// <summary>Paths of all cgroups, <see cref="Root"/> included.</summary>
    public abstract IReadOnlyCollection<string> List();

    /// <summary>Reads a cgroup's resource usage.</summary>
    /// <returns>Null if the cgroup no longer exists.</returns>
    public abstract CgroupUsage? Read(string path, ContainerMetricKinds kinds);

    /// <summary>Returns the PIDs of the processes in a cgroup, excluding its child cgroups.</summary>
    public IReadOnlyList<int> ReadProcesses(string path)
    {
        var processes = new List<int>();
        if (!TryOpen(path, out var folder)) return processes;
        using (folder)
        {
            if (!folder.TryRead("cgroup.procs"u8, ref _text, out var text)) return processes;
            for (var fields = new KernelFields(text); KernelFields.TryParse(fields.Next(), out var id);)
                processes.Add((int)id);
        }

        return processes;
    }

    /// <returns>The cgroup's approximate creation time in Unix seconds, or 0 if it no longer exists.</returns>
    public long ReadCreated(string path)
    {
        var made = Directory.GetLastWriteTimeUtc(FolderOf(path));
        return Math.Max(new DateTimeOffset(made).ToUnixTimeSeconds(), 0); // .NET returns 1601 for a missing folder
    }

    /// <summary>Returns the folder that holds a cgroup's <c>cgroup.procs</c> file.</summary>
    protected abstract string FolderOf(string path);

    protected static void AddPaths(string root, SortedSet<string> paths)
    {
        if (!Directory.Exists(root)) return;
        foreach (var folder in Directory.EnumerateDirectories(root, "*", Folders)) paths.Add(folder[root.Length..]);
    }

    /// <returns>0 when there is no such file, or it has no number.</returns>
    protected long ReadNumber(KernelFolder folder, ReadOnlySpan<byte> file) =>
        new KernelFields(ReadText(folder, file)).NextNumber();

    /// <returns>0 for no limit.</returns>
    protected long ReadLimit(KernelFolder folder, ReadOnlySpan<byte> file) =>
        ReadNumber(folder, file) is var limit and > 0 and < LimitMax ? limit : 0;

    /// <returns>The file's content, valid until the next read. Empty if the file does not exist.</returns>
    protected ReadOnlySpan<byte> ReadText(KernelFolder folder, ReadOnlySpan<byte> file) =>
        folder.TryRead(file, ref _text, out var text) ? text : default;

    /// <summary>Returns the number that follows a key in a file such as <c>memory.stat</c>, or 0 if the key is
    /// missing.</summary>
    /// <param name="key">The key, including its trailing space.</param>
    protected static long Find(ReadOnlySpan<byte> text, ReadOnlySpan<byte> key) =>
        KernelFields.TryFind(text, key, out var number) ? number : 0;

    private bool TryOpen(string path, out KernelFolder folder) => KernelFolder.TryOpen(FolderOf(path), out folder);
}
