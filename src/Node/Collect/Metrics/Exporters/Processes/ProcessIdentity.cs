using System.Globalization;
using System.Text;
using Weir.Routing.Expressions.Templates;

namespace Weir.Node.Collect.Metrics.Exporters.Processes;

/// <summary>The properties of a process that matchers and name templates can use.</summary>
/// <param name="id">The PID.</param>
/// <param name="comm">The kernel's name for the process.</param>
/// <param name="arguments">The content of <c>/proc/PID/cmdline</c>: zero-terminated arguments. Empty for a kernel
/// thread.</param>
/// <param name="cgroups">The content of <c>/proc/PID/cgroup</c>.</param>
internal sealed class ProcessIdentity(
    int id, string comm, ReadOnlySpan<byte> arguments, string userName, DateTimeOffset startTime, string cgroups)
    : ITemplateData
{
    // Go's default time format, in UTC.
    private const string TimeFormat = "yyyy-MM-dd HH:mm:ss.FF' +0000 UTC'";

    private static readonly string[] Names =
        ["Cgroups", "Comm", "ExeBase", "ExeFull", "Matches", "PID", "StartTime", "Username"];

    public string Comm => comm;

    /// <summary>The arguments with a space between them.</summary>
    public byte[] CommandLine { get; } = Join(arguments);

    public bool HasCommandLine => CommandLine.Length > 0;

    /// <summary>The first word of the command line, or <see cref="Comm"/> if the command line is empty.</summary>
    public string ExeFull { get; } = FirstOf(arguments) ?? comm;

    /// <summary>The file name in <see cref="ExeFull"/>, without its directory.</summary>
    public string ExeBase
    {
        get
        {
            var path = ExeFull.TrimEnd('/');
            return path.Length > 0 ? path[(path.LastIndexOf('/') + 1)..] : ExeFull.Length > 0 ? "/" : ".";
        }
    }

    /// <summary>The text that the named groups of the matcher's patterns captured.</summary>
    public SortedDictionary<string, object?> Matches { get; } = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    public bool TryGet(string name, out object? value)
    {
        value = name switch
        {
            "Comm" => Comm,
            "ExeBase" => ExeBase,
            "ExeFull" => ExeFull,
            "Username" => userName,
            "PID" => (long)id,
            "StartTime" => startTime.ToString(TimeFormat, CultureInfo.InvariantCulture),
            "Matches" => Matches,
            // A line looks like "4:memory:/docker/…".
            "Cgroups" => cgroups.Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(object? (line) => line.Split(':', 3)[^1]).ToList(),
            _ => null,
        };
        return value is not null;
    }

    /// <inheritdoc/>
    public SortedDictionary<string, object?> All()
    {
        var all = new SortedDictionary<string, object?>(StringComparer.Ordinal);
        foreach (var name in Names) all[name] = TryGet(name, out var value) ? value : null;
        return all;
    }

    private static byte[] Join(ReadOnlySpan<byte> arguments)
    {
        var joined = arguments.TrimEnd((byte)0).ToArray();
        joined.AsSpan().Replace((byte)0, (byte)' ');
        return joined;
    }

    private static string? FirstOf(ReadOnlySpan<byte> arguments)
    {
        arguments = arguments.TrimEnd((byte)0);
        if (arguments.IsEmpty) return null;
        var end = arguments.IndexOf((byte)0);
        return Encoding.UTF8.GetString(end < 0 ? arguments : arguments[..end]);
    }
}
