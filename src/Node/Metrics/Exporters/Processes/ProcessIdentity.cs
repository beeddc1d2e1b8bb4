using System.Globalization;
using System.Text;
using Weir.Routing.Expressions.Templates;

namespace Weir.Node.Metrics.Exporters.Processes;

/// <summary>What matchers and templates may know of a process.</summary>
/// <param name="id">Its number.</param>
/// <param name="comm">The kernel's name for it.</param>
/// <param name="arguments">As <c>/proc/PID/cmdline</c> has them, each ended by a zero; empty for a thread of the
/// kernel.</param>
/// <param name="cgroups">As <c>/proc/PID/cgroup</c> has them.</param>
internal sealed class ProcessIdentity(
    int id, string comm, ReadOnlySpan<byte> arguments, string userName, DateTimeOffset startTime, string cgroups)
    : ITemplateData
{
    // As Go prints a time; it is in UTC.
    private const string TimeFormat = "yyyy-MM-dd HH:mm:ss.FF' +0000 UTC'";

    private static readonly string[] Names =
        ["Cgroups", "Comm", "ExeBase", "ExeFull", "Matches", "PID", "StartTime", "Username"];

    public string Comm => comm;

    /// <summary>The arguments with a space between them.</summary>
    public byte[] CommandLine { get; } = Join(arguments);

    public bool HasCommandLine => CommandLine.Length > 0;

    /// <summary>The first argument; <see cref="Comm"/> where there is none.</summary>
    public string ExeFull { get; } = FirstOf(arguments) ?? comm;

    /// <summary>The last part of <see cref="ExeFull"/>, taken as a path.</summary>
    public string ExeBase
    {
        get
        {
            var path = ExeFull.TrimEnd('/');
            return path.Length > 0 ? path[(path.LastIndexOf('/') + 1)..] : ExeFull.Length > 0 ? "/" : ".";
        }
    }

    /// <summary>What the named groups of the matcher's patterns took.</summary>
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
            // 4:memory:/docker/…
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
