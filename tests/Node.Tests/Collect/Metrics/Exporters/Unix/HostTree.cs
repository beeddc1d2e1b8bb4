using System.Buffers;
using System.Text;
using Weir.Node.Collect.Metrics.Exporters.Unix;
using Weir.Protocol.Prometheus;

namespace Weir.Node.Tests.Collect.Metrics.Exporters.Unix;

/// <summary>A small <c>/proc</c>, <c>/sys</c> and root of a host, made by a test.</summary>
internal sealed class HostTree : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("weir-test-").FullName;

    public string Root => _root;

    /// <summary>Options under which collectors read this tree.</summary>
    /// <param name="collectors">Those that run.</param>
    public UnixOptions Options(params string[] collectors) => new()
    {
        ProcfsPath = $"{_root}/proc",
        SysfsPath = $"{_root}/sys",
        RootfsPath = _root,
        UdevDataPath = $"{_root}/udev",
        SetCollectors = collectors,
    };

    /// <param name="path"><c>proc/loadavg</c>.</param>
    public HostTree With(string path, string text)
    {
        var file = Path.Combine(_root, path);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, text);
        return this;
    }

    /// <summary>Makes the files that a text describes: <c>path = one line</c>, or <c>path:</c> and lines that begin
    /// with <c>|</c>.</summary>
    public HostTree WithAll(string description)
    {
        var (path, lines) = ("", new List<string>());
        foreach (var line in description.Split('\n', StringSplitOptions.RemoveEmptyEntries).Append("end:"))
        {
            if (line[0] == '|')
            {
                lines.Add(line[1..]);
                continue;
            }

            if (path.Length > 0) With(path, string.Join('\n', lines) + "\n");
            var isBlock = line[^1] == ':';
            var end = isBlock ? line.Length - 1 : line.IndexOf(" = ", StringComparison.Ordinal);
            path = line[..end];
            lines = isBlock ? [] : [line[(end + 3)..]];
        }

        return this;
    }

    /// <summary>Makes a symbolic link, as <c>/sys</c> is full of.</summary>
    public HostTree WithLink(string path, string target)
    {
        var link = Path.Combine(_root, path);
        Directory.CreateDirectory(Path.GetDirectoryName(link)!);
        File.CreateSymbolicLink(link, target);
        return this;
    }

    /// <summary>The samples of a page, without its heads and how long it took.</summary>
    public Task<string> ReadAsync(params string[] collectors) => ReadAsync(Options(collectors));

    public static async Task<string> ReadAsync(UnixOptions options) =>
        await ReadAsync(CollectorCatalog.Open(options, TimeProvider.System));

    public static async Task<string> ReadAsync(UnixExporter exporter)
    {
        var lines = (await ReadAllAsync(exporter)).Split('\n').Where(line =>
            !line.StartsWith('#') && !line.StartsWith("node_scrape_collector_duration", StringComparison.Ordinal)
            && !line.StartsWith("node_exporter_build_info", StringComparison.Ordinal));
        return string.Join('\n', lines);
    }

    /// <summary>The page as it is served.</summary>
    public static async Task<string> ReadAllAsync(UnixExporter exporter)
    {
        var page = new ArrayBufferWriter<byte>();
        await exporter.WriteAsync(new ExpositionWriter(page), CancellationToken.None);
        return Encoding.UTF8.GetString(page.WrittenSpan);
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);
}
