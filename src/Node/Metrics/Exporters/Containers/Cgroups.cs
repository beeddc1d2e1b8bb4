using Weir.Node.Platform.Linux;

namespace Weir.Node.Metrics.Exporters.Containers;

/// <summary>The kernel's tree of cgroups.</summary>
/// <remarks>Not for use from two threads at once.</remarks>
internal abstract class Cgroups
{
    /// <summary>The path of the root, which is the whole host.</summary>
    public const string Root = "/";

    protected const double Million = 1e6;
    protected const double Billion = 1e9;

    // Beyond this the kernel means that there is no limit; it rounds the largest number to pages.
    private const long LimitMax = 1L << 62;

    private static readonly EnumerationOptions Folders = new()
    {
        RecurseSubdirectories = true, IgnoreInaccessible = true, AttributesToSkip = 0,
    };

    private byte[] _text = new byte[16 * 1024];

    /// <param name="folder">Where they are mounted, <c>/sys/fs/cgroup</c>.</param>
    public static Cgroups Open(string folder) => File.Exists(Path.Combine(folder, "cgroup.controllers"))
        ? new CgroupsV2(folder)
        : new CgroupsV1(folder);

    /// <summary>Paths of all cgroups, <see cref="Root"/> included.</summary>
    public abstract IReadOnlyCollection<string> List();

    /// <summary>Reads what a cgroup uses.</summary>
    /// <returns>Null when it has gone.</returns>
    public abstract CgroupUsage? Read(string path, ContainerMetricKinds kinds);

    /// <summary>Numbers of the processes in a cgroup, without those in cgroups below it.</summary>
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

    /// <returns>When the cgroup was made as far as the kernel remembers, in Unix seconds; 0 when it has
    /// gone.</returns>
    public long ReadCreated(string path)
    {
        var made = Directory.GetLastWriteTimeUtc(FolderOf(path));
        return Math.Max(new DateTimeOffset(made).ToUnixTimeSeconds(), 0); // the year 1601 for what is not there
    }

    /// <summary>The folder with the files of the cgroup itself.</summary>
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

    /// <returns>Empty when there is no such file; valid until the next is read.</returns>
    protected ReadOnlySpan<byte> ReadText(KernelFolder folder, ReadOnlySpan<byte> file) =>
        folder.TryRead(file, ref _text, out var text) ? text : default;

    /// <param name="key">With the blank behind it.</param>
    protected static long Find(ReadOnlySpan<byte> text, ReadOnlySpan<byte> key) =>
        KernelFields.TryFind(text, key, out var number) ? number : 0;

    private bool TryOpen(string path, out KernelFolder folder) => KernelFolder.TryOpen(FolderOf(path), out folder);
}
