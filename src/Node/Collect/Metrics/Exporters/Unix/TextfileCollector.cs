using System.Text;
using Weir.Node.Collect.Sources.Files.Globbing;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Exports the metrics that other programs write to <c>*.prom</c> files in the Prometheus text format. An
/// invalid file is skipped, and sets <c>node_textfile_scrape_error</c>.</summary>
internal sealed class TextfileCollector : ICollector
{
    private static readonly Family Error = Family.Gauge(
        "node_textfile_scrape_error", "1 if there was an error opening or reading a file, 0 otherwise");

    private static readonly Family ModificationTime = Family.Gauge(
        "node_textfile_mtime_seconds", "Unixtime mtime of textfiles successfully read.");

    private readonly string _folder;
    private readonly GlobPattern? _pattern;
    private readonly Dictionary<string, Family> _families = new(StringComparer.Ordinal);
    private readonly List<(string Family, Range Line)> _lines = [];

    public TextfileCollector(TextfileOptions options)
    {
        _folder = options.Directory;
        if (_folder.Length > 0) _pattern = GlobPattern.Parse(options.Pattern);
    }

    /// <inheritdoc/>
    public CollectorFailure? Failure { get; private set; }

    public bool Collect(HostFiles files, FamilyPage page)
    {
        Failure = null;
        if (_pattern is not null)
        {
            var found = GlobWalker.Find(_pattern).Files;
            if (found.Count == 0 && !_folder.Contains('*', StringComparison.Ordinal)) Failure = ExamineFolder();
            foreach (var file in found)
            {
                files.DeniedPath = null;
                if (TryAdd(file, files, page)) continue;
                Failure = files.DeniedPath is null
                    ? new($"{file} cannot be read, is not in the Prometheus text format, or has timestamps", false)
                    : new($"{file} cannot be read: permission denied", IsDenied: true);
            }
        }

        page.Add(Error, Failure is null ? 0 : 1);
        return true;
    }

    /// <returns>Why the textfile folder cannot be read, or null if it can.</returns>
    private CollectorFailure? ExamineFolder()
    {
        if (!KernelFolder.TryOpen(_folder, out var folder))
        {
            return AccessErrors.WasDenied
                ? new($"folder {_folder} cannot be read: permission denied", IsDenied: true)
                : new($"folder {_folder} does not exist", IsDenied: false);
        }

        folder.Dispose();
        return null;
    }

    private bool TryAdd(string file, HostFiles files, FamilyPage page)
    {
        if (!files.TryRead($"{file}", out var text)) return false;
        var heads = new Dictionary<string, Head>(StringComparer.Ordinal);
        _lines.Clear();
        for (var start = 0; start < text.Length;)
        {
            var length = text[start..].IndexOf((byte)'\n');
            var end = length < 0 ? text.Length : start + length;
            var line = text[start..end].Trim(" \t"u8);
            if (line.StartsWith("#"u8))
            {
                ReadHead(line, heads);
            }
            else if (!line.IsEmpty)
            {
                if (!SampleLine.TryReadName(line, out var name)) return false;
                _lines.Add((FamilyOf(Encoding.UTF8.GetString(line[..name]), heads), start..end));
            }

            start = end + 1;
        }

        foreach (var (name, range) in _lines)
            page.AddLine(Find(name, file, heads.GetValueOrDefault(name, Head.None)), text[range].Trim(" \t"u8));
        var changed = new DateTimeOffset(File.GetLastWriteTimeUtc(file));
        page.Add(ModificationTime, changed.ToUnixTimeSeconds(), ("file", file));
        return true;
    }

    /// <summary>Parses <c># HELP name text</c> and <c># TYPE name type</c>, and ignores other comments.</summary>
    private static void ReadHead(ReadOnlySpan<byte> line, Dictionary<string, Head> heads)
    {
        var rest = new TextFields(line[1..]);
        var kind = rest.Take();
        if (!kind.SequenceEqual("HELP"u8) && !kind.SequenceEqual("TYPE"u8)) return;
        var name = Encoding.UTF8.GetString(rest.Take());
        var said = Encoding.UTF8.GetString(rest.Rest.Trim(" \t"u8));
        var head = heads.GetValueOrDefault(name, Head.None);
        heads[name] = kind.SequenceEqual("TYPE"u8) ? head with { Type = said } : head with { Help = Unescape(said) };
    }

    private static string Unescape(string help) =>
        help.Replace(@"\n", "\n", StringComparison.Ordinal).Replace(@"\\", @"\", StringComparison.Ordinal);

    /// <summary>Returns the metric family of a sample name. For a histogram or summary, this removes the suffix
    /// <c>_bucket</c>, <c>_sum</c> or <c>_count</c>.</summary>
    private static string FamilyOf(string sample, Dictionary<string, Head> heads)
    {
        var end = sample.LastIndexOf('_');
        if (end < 0 || sample[end..] is not ("_bucket" or "_sum" or "_count")) return sample;
        var name = sample[..end];
        return heads.TryGetValue(name, out var head) && head.Type is "histogram" or "summary" ? name : sample;
    }

    /// <summary>Returns the family for a metric name. Files with the same metric share one HELP and TYPE
    /// header.</summary>
    private Family Find(string name, string file, Head head)
    {
        var type = head.Type.Length > 0 ? head.Type : "untyped";
        if (_families.TryGetValue(name, out var known) && known.Type == type) return known;
        return _families[name] = new Family(name, head.Help.Length > 0 ? head.Help : $"Metric read from {file}", type);
    }

    private sealed record Head(string Help, string Type)
    {
        public static readonly Head None = new("", "");
    }
}
