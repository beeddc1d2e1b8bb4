using System.Globalization;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;
using Weir.Protocol.Loki;
using Weir.Routing.Expressions.Entries;

namespace Weir.Routing.Expressions.Filters;

/// <summary>Identifies the source of a stored line. Only lines of one source are joined into an entry. A source is a
/// stream without its level label, further divided by metadata that names an output, a file or a container.</summary>
/// <remarks>A source's key is the sum of the keys of its labels and of its metadata. Keys are never stored.</remarks>
internal static class EntrySource
{
    /// <summary>Only this many bytes of the first line go into an entry's id, because a search truncates lines at
    /// 64 KiB, and a tail hashes them whole.</summary>
    private const int IdBytesMax = 63 * 1024;

    private static readonly string[] MetadataNames =
    [
        "stream", "log.iostream", "log_iostream", "filename", "log.file.path", "log_file_path", "container", "pod",
    ];

    /// <summary>Returns the key of a stream's labels. It is the same with and without the label that
    /// <see cref="ServiceName"/> adds.</summary>
    public static ulong GetKey(LabelSet stream)
    {
        var key = Hash(ServiceName.Of(stream), 1);
        foreach (var (name, value) in stream.Labels)
        {
            var isIgnored = name == ServiceName.Name || LineLevels.IsField(name)
                || name.StartsWith(LabelSet.HiddenPrefix, StringComparison.Ordinal);
            if (!isIgnored) key += Hash(value, Hash(name, 0));
        }

        return key;
    }

    /// <param name="metadata">The line's structured metadata, encoded for <see cref="MetadataReader"/>.</param>
    public static ulong GetKey(ReadOnlySpan<byte> metadata)
    {
        var key = 0UL;
        for (var pairs = new MetadataReader(metadata); pairs.Read();)
        {
            foreach (var name in MetadataNames)
                if (name.Length == pairs.Name.Length && Ascii.Equals(pairs.Name, name))
                    key += TableHash.Of(pairs.Value, 0);
        }

        return key;
    }

    /// <param name="metadataValues">From <see cref="SelectValues"/>.</param>
    public static ulong GetKey(LabelSet stream, IEnumerable<string> metadataValues) =>
        metadataValues.Aggregate(GetKey(stream), (key, value) => key + Hash(value, 0));

    /// <summary>The values of the metadata that separates sources.</summary>
    public static IEnumerable<string> SelectValues(IEnumerable<Label> metadata) =>
        metadata.Where(pair => MetadataNames.Contains(pair.Name)).Select(pair => pair.Value);

    /// <summary>Returns the id of an entry: a hash of its source, its timestamp and its first line. Never 0.</summary>
    public static ulong GetEntryId(ulong source, long timestamp, ReadOnlySpan<byte> line) =>
        TableHash.Of(line[..Math.Min(line.Length, IdBytesMax)], source + (ulong)timestamp) | 1;

    public static string FormatId(ulong id) => id.ToString("x16", CultureInfo.InvariantCulture);

    private static ulong Hash(string text, ulong seed) => TableHash.Of(Encoding.UTF8.GetBytes(text), seed);
}
