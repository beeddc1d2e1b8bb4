using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json.Serialization;
using Weir.Protocol.Batches;
using Weir.Protocol.Fragments;
using Weir.Protocol.Loki;
using Weir.Protocol.Otlp;
using Weir.Protocol.Prometheus;
using Weir.Protocol.Snappy;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Operate.DeadLetters;

/// <param name="Timestamp">Nanoseconds since the Unix epoch, as text: JSON readers round such numbers.</param>
internal sealed record DeadLetterEntry(string Timestamp, string Stream, string Line)
{
    /// <summary>Structured metadata, formatted like a label set. Null if the entry has none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Metadata { get; init; }

    /// <summary>Bytes at the end of the line that are left out.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int CutBytes { get; init; }
}

/// <summary>A dead letter with a page of its entries.</summary>
/// <param name="Omitted">The number of entries after this page.</param>
/// <param name="Fault">Why the rest of the dead letter cannot be decoded. Empty if all of it is readable.</param>
internal sealed record DeadLetterContent(
    DeadLetterAnswer Letter, IReadOnlyList<DeadLetterEntry> Entries, int Omitted, string Fault)
{
    /// <summary>The size limit for the entries of one response, and also for a single line.</summary>
    private const int PageBytesMax = 1024 * 1024;

    /// <summary>The largest uncompressed dead letter that is decoded. A larger one counts as damaged, because a
    /// fragment holds at most 1 MiB or a single line.</summary>
    private const int RequestBytesMax = 64 * 1024 * 1024;

    /// <summary>The number of entries before this page.</summary>
    public int From { get; init; }

    /// <param name="from">The number of entries to skip.</param>
    public static DeadLetterContent Of(string node, StoredDeadLetter stored, int from = 0)
    {
        var page = new Page(Math.Max(from, 0));
        var fault = Read(stored.Letter, page);
        return new DeadLetterContent(DeadLetterAnswer.Of(node, stored), page.Entries, page.Omitted, fault)
        {
            From = Math.Max(from, 0),
        };
    }

    /// <returns>Why decoding failed, or an empty string on success.</returns>
    private static string Read(DeadLetter letter, Page page)
    {
        var block = letter.Body.Span;
        if (!SnappyDecoder.TryGetUncompressedLength(block, out var length) || length > RequestBytesMax)
            return "invalid fragment body";
        var request = new byte[length];
        if (!SnappyDecoder.TryDecompress(block, request, out _)) return "its compressed data is damaged";
        return FragmentKinds.Of(letter.Lane.Destination) switch
        {
            FragmentKind.LokiPush => ReadLines(request, page),
            FragmentKind.RemoteWrite => ReadSamples(request, page),
            var kind => ReadRecords(OtlpSignals.Of(kind), request, page),
        };
    }

    private static string ReadLines(ReadOnlySpan<byte> request, Page page)
    {
        var reader = new PushRequestReader(request);
        for (var token = reader.Read(); token != PushToken.End; token = reader.Read())
        {
            if (token == PushToken.Fault) return "its entries are damaged";
            if (token != PushToken.Entry) continue;
            var metadata = MetadataOf(reader.Metadata);
            if (!page.Takes(reader.Labels.Length + reader.Line.Length + (metadata?.Length ?? 0))) continue;
            var line = reader.Line[..Math.Min(reader.Line.Length, PageBytesMax)];
            page.Entries.Add(new DeadLetterEntry(
                reader.Timestamp.ToString(CultureInfo.InvariantCulture), Encoding.UTF8.GetString(reader.Labels),
                Encoding.UTF8.GetString(line))
            {
                Metadata = metadata, CutBytes = reader.Line.Length - line.Length,
            });
        }

        return "";
    }

    /// <summary>Formats structured metadata like a label set. Returns null if there is none.</summary>
    public static string? MetadataOf(MetadataReader reader)
    {
        var pairs = new List<Label>();
        while (reader.Read())
            pairs.Add(new Label(Encoding.UTF8.GetString(reader.Name), Encoding.UTF8.GetString(reader.Value)));
        if (pairs.Count == 0) return null;
        var text = new ArrayBufferWriter<byte>();
        LabelText.Write([.. pairs], text);
        return Encoding.UTF8.GetString(text.WrittenSpan);
    }

    /// <summary>Adds each OTLP record to the page as JSON, which includes the record's timestamp.</summary>
    private static string ReadRecords(OtlpSignal signal, ReadOnlySpan<byte> request, Page page)
    {
        var reader = new ExportRecordReader(request);
        while (reader.TryRead())
        {
            if (page.Takes(reader.Record.Length))
                page.Entries.Add(new DeadLetterEntry("", "", OtlpJsonWriter.RecordText(signal, reader.Record)));
        }

        return reader.IsMalformed ? "its records are damaged" : "";
    }

    /// <summary>Adds each sample to the page, with its series as the stream and its value as the line.</summary>
    private static string ReadSamples(ReadOnlySpan<byte> request, Page page)
    {
        var series = "";
        var reader = new WriteRequestReader(request);
        for (var token = reader.Read(); token != WriteToken.End; token = reader.Read())
        {
            if (token == WriteToken.Fault) return "its samples are damaged";
            if (token == WriteToken.Series) series = SeriesText.Of(reader.Labels);
            if (token is not (WriteToken.Sample or WriteToken.Histogram) || !page.Takes(series.Length)) continue;
            var time = $"{reader.Timestamp.ToString(CultureInfo.InvariantCulture)}000000";
            page.Entries.Add(new DeadLetterEntry(time, series, SeriesText.ValueOf(token, reader.Value)));
        }

        return "";
    }

    /// <param name="before">The number of entries on earlier pages, which are skipped.</param>
    private sealed class Page(int before)
    {
        private long _bytes;

        public List<DeadLetterEntry> Entries { get; } = [];

        public int Omitted { get; private set; }

        /// <summary>Whether the next entry belongs to this page. The first one does, however large it is.</summary>
        public bool Takes(int bytes)
        {
            if (before-- > 0) return false;
            _bytes += bytes;
            if (_bytes <= PageBytesMax || Entries.Count == 0) return true;
            Omitted++;
            return false;
        }
    }
}
