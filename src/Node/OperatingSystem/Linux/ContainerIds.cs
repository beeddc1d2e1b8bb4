using System.Buffers;
using System.Text;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>Extracts container ids from cgroup paths.</summary>
internal static class ContainerIds
{
    private const int Length = 64;

    private static readonly SearchValues<byte> Digits = SearchValues.Create("0123456789abcdef"u8);

    /// <summary>Returns the id of the container whose own cgroup this is. As in cAdvisor, only the last segment of the
    /// path counts. A cgroup below a container's has no owner, because the container's usage already includes
    /// it.</summary>
    /// <returns>"" for any other cgroup, including the mounts and the <c>conmon</c> monitor of a container.</returns>
    public static string FindOwner(string cgroup)
    {
        var name = cgroup[Math.Max(cgroup.LastIndexOf('/'), 0)..];
        return name.EndsWith(".mount", StringComparison.Ordinal) || name.Contains("-conmon-", StringComparison.Ordinal)
            ? "" : Find(Encoding.UTF8.GetBytes(name));
    }

    /// <summary>Whether a cgroup is below the cgroup of a container.</summary>
    public static bool IsNested(string cgroup) => cgroup.Split('/')[..^1].Any(name => FindOwner("/" + name).Length > 0);

    /// <param name="text">A path, or the text of <c>/proc/PID/cgroup</c>: <c>0::/system.slice/docker-ID.scope</c>,
    /// <c>4:memory:/docker/ID</c>.</param>
    /// <returns>The first id; "" when there is none.</returns>
    public static string Find(ReadOnlySpan<byte> text)
    {
        while (true)
        {
            var start = text.IndexOfAny((byte)'/', (byte)'-');
            if (start < 0) return "";
            text = text[(start + 1)..];
            var end = text.IndexOfAnyExcept(Digits);
            if (end < 0) end = text.Length;
            // The id must be the last segment of a path, with or without an extension.
            if (end == Length && (end == text.Length || text[end] is (byte)'.' or (byte)'\n'))
                return Encoding.ASCII.GetString(text[..end]);
        }
    }
}
