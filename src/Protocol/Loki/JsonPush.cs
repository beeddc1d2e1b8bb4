using System.Buffers;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Weir.Protocol.Batches;

namespace Weir.Protocol.Loki;

/// <summary>Converts Loki's JSON push body to a protobuf <c>PushRequest</c>, so that later steps handle only one
/// format.</summary>
/// <remarks>The input is <c>{"streams":[{"stream":{"a":"b"},"values":[["ns","line",{"k":"v"}]]}]}</c>. Labels are
/// sorted by name, unknown members are skipped, and invalid Unicode becomes U+FFFD. An instance reuses its buffers, and
/// is not thread-safe.</remarks>
public sealed class JsonPush
{
    /// <summary>The maximum nesting depth of the JSON, including skipped members.</summary>
    public const int DepthMax = 16;

    /// <summary>A stream with more entries is written in several pieces, each with the stream's labels.</summary>
    private const int PieceBytes = 256 * 1024;

    private static readonly JsonReaderOptions Options = new() { MaxDepth = DepthMax };

    private readonly ArrayBufferWriter<byte> _entries = new();
    private readonly ArrayBufferWriter<byte> _labels = new();
    private readonly ArrayBufferWriter<byte> _line = new();
    private readonly ArrayBufferWriter<byte> _metadata = new();
    private readonly List<Label> _pairs = [];
    private bool _hasLabels; // whether the labels of the current stream have been read

    /// <summary>Whether labels that are invalid in Loki are passed through, so that <see cref="LabelText"/> later
    /// rejects only their stream. Otherwise they make the whole body malformed.</summary>
    public bool PassesBadLabels { get; init; }

    /// <summary>Is told the size of an entry that is larger than a piece, before the buffers grow for it.</summary>
    internal Action<int>? LargeEntryFound { get; init; }

    /// <summary>Whether a member of the last body was skipped.</summary>
    internal bool HasUnknownFields { get; private set; }

    /// <param name="json">The whole body, decompressed.</param>
    /// <param name="request">Receives the request. After an error, it has the pieces that were complete before the
    /// error.</param>
    /// <param name="fault">The error message with its byte offset, or "" on success.</param>
    /// <returns>False when the body is malformed.</returns>
    public bool TryConvert(ReadOnlySpan<byte> json, IBufferWriter<byte> request, out string fault)
    {
        HasUnknownFields = false;
        var body = TextRepair.RepairJson(json) is { } repaired ? repaired : json;
        try
        {
            // Loki ignores whatever follows the first document. Further documents are read, so that no line is lost.
            var rest = body;
            do
            {
                var reader = new Utf8JsonReader(rest, Options);
                fault = ReadBody(ref reader, request);
                if (fault.Length > 0) fault = $"{fault} at byte {body.Length - rest.Length + reader.TokenStartIndex}";
                rest = rest[(int)reader.BytesConsumed..].TrimStart(" \t\r\n,"u8);
            }
            while (fault.Length == 0 && rest.StartsWith("{"u8));
        }
        catch (JsonException malformed)
        {
            fault = $"invalid JSON: {malformed.Message}";
        }

        return fault.Length == 0;
    }

    private string ReadBody(ref Utf8JsonReader reader, IBufferWriter<byte> request)
    {
        if (!reader.Read() || reader.TokenType != JsonTokenType.StartObject) return "expected an object";

        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var isStreams = reader.ValueTextEquals("streams"u8);
            reader.Read();
            if (!isStreams)
            {
                Skip(ref reader);
                continue;
            }

            if (reader.TokenType != JsonTokenType.StartArray) return "expected streams to be an array";
            while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
            {
                var fault = ReadStream(ref reader, request);
                if (fault.Length > 0) return fault;
            }
        }

        return "";
    }

    private string ReadStream(ref Utf8JsonReader reader, IBufferWriter<byte> request)
    {
        if (reader.TokenType != JsonTokenType.StartObject) return "expected a stream to be an object";

        _entries.ResetWrittenCount();
        _pairs.Clear();
        _hasLabels = false;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var isStream = reader.ValueTextEquals("stream"u8);
            var isValues = !isStream && reader.ValueTextEquals("values"u8);
            reader.Read();
            var fault = "";
            if (isStream) fault = ReadLabels(ref reader);
            else if (isValues) fault = ReadValues(ref reader, request);
            else Skip(ref reader);
            if (fault.Length > 0) return fault;
        }

        if (_entries.WrittenCount == 0) return "";

        WriteStream(request);
        return "";
    }

    private void Skip(ref Utf8JsonReader reader)
    {
        HasUnknownFields = true;
        reader.Skip();
    }

    private void WriteStream(IBufferWriter<byte> request)
    {
        _labels.ResetWrittenCount();
        LabelText.Write(CollectionsMarshal.AsSpan(_pairs), _labels);
        var bytes = PushRequestWriter.StreamBytes(_labels.WrittenCount, _entries.WrittenCount);
        var span = request.GetSpan(bytes);
        var header = PushRequestWriter.WriteStreamHeader(span, _labels.WrittenSpan, _entries.WrittenCount);
        _entries.WrittenSpan.CopyTo(span[header..]);
        _entries.ResetWrittenCount();
        request.Advance(bytes);
    }

    /// <summary>Reads the labels of a stream that lists its values first.</summary>
    /// <param name="ahead">A copy of the reader, at the start of the values.</param>
    private string ReadLabelsAhead(Utf8JsonReader ahead)
    {
        _hasLabels = true;
        ahead.Skip();
        while (ahead.Read() && ahead.TokenType == JsonTokenType.PropertyName)
        {
            var isStream = ahead.ValueTextEquals("stream"u8);
            ahead.Read();
            if (isStream) return ReadLabels(ref ahead);
            ahead.Skip();
        }

        return "";
    }

    private string ReadLabels(ref Utf8JsonReader reader)
    {
        if (reader.TokenType != JsonTokenType.StartObject) return "expected stream to be an object";

        _pairs.Clear();
        _hasLabels = true;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var name = reader.GetString() ?? "";
            if (!PassesBadLabels && !LabelText.IsName(name)) return "expected a label name";

            reader.Read();
            var value = ReadLabelValue(ref reader);
            RemoveLabel(name); // as in Loki, the last value of a repeated name wins
            if (!PassesBadLabels && _pairs.Count == LabelText.LabelsMax)
                return $"more than {LabelText.LabelsMax} labels";

            // Keep at most one label beyond the limit, which is enough to get the stream rejected later.
            if (_pairs.Count <= LabelText.LabelsMax) _pairs.Add(new Label(name, value));
        }

        _pairs.Sort(static (a, b) => string.CompareOrdinal(a.Name, b.Name));
        return "";
    }

    private void RemoveLabel(string name)
    {
        for (var i = _pairs.Count - 1; i >= 0; i--)
            if (_pairs[i].Name == name) _pairs.RemoveAt(i);
    }

    /// <summary>Reads a label value. A value that is not a string becomes its JSON text, as in Loki, because pino-loki
    /// sends booleans and numbers.</summary>
    private static string ReadLabelValue(ref Utf8JsonReader reader) => reader.TokenType == JsonTokenType.String
        ? reader.GetString() ?? "" : JsonElement.ParseValue(ref reader).GetRawText();

    private string ReadValues(ref Utf8JsonReader reader, IBufferWriter<byte> request)
    {
        // Loki skips a null in place of the list or of an entry.
        if (reader.TokenType == JsonTokenType.Null) return "";
        if (reader.TokenType != JsonTokenType.StartArray) return "expected values to be an array";

        var start = reader;
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            if (reader.TokenType == JsonTokenType.Null) continue;
            if (reader.TokenType != JsonTokenType.StartArray) return "expected a value to be an array";
            if (!reader.Read() || !TryReadTimestamp(ref reader, out var timestamp))
                return "expected a timestamp in nanoseconds, as a string";
            if (!reader.Read() || reader.TokenType != JsonTokenType.String) return "expected a line, as a string";

            if (reader.ValueSpan.Length > PieceBytes) LargeEntryFound?.Invoke(reader.ValueSpan.Length);
            ReadText(ref reader, _line);
            _metadata.ResetWrittenCount();
            reader.Read();
            if (reader.TokenType == JsonTokenType.StartObject)
            {
                if (!TryReadMetadata(ref reader)) return "expected metadata values to be strings";
                // Loki skips further elements.
                while (reader.Read() && reader.TokenType != JsonTokenType.EndArray) reader.Skip();
            }

            if (reader.TokenType != JsonTokenType.EndArray) return "expected metadata to be an object";

            var bytes = PushRequestWriter.EntryBytes(timestamp, _line.WrittenCount, _metadata.WrittenCount);
            _entries.Advance(PushRequestWriter.WriteEntry(
                _entries.GetSpan(bytes), timestamp, _line.WrittenSpan, _metadata.WrittenSpan));
            if (_entries.WrittenCount < PieceBytes) continue;
            if (!_hasLabels && ReadLabelsAhead(start) is { Length: > 0 } fault) return fault;
            WriteStream(request);
        }

        return "";
    }

    private bool TryReadMetadata(ref Utf8JsonReader reader)
    {
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var name = reader.GetString() ?? "";
            reader.Read();
            if (reader.TokenType != JsonTokenType.String) return false;

            var value = reader.GetString() ?? "";
            var nameLength = Encoding.UTF8.GetByteCount(name);
            var valueLength = Encoding.UTF8.GetByteCount(value);
            var span = _metadata.GetSpan(PushRequestWriter.MetadataBytes(nameLength, valueLength));
            _metadata.Advance(PushRequestWriter.WriteMetadata(
                span, Encoding.UTF8.GetBytes(name), Encoding.UTF8.GetBytes(value)));
        }

        return true;
    }

    private static bool TryReadTimestamp(ref Utf8JsonReader reader, out long timestamp)
    {
        timestamp = 0;
        if (reader.TokenType is not (JsonTokenType.String or JsonTokenType.Number)) return false;

        var digits = reader.ValueSpan;
        return long.TryParse(digits, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out timestamp);
    }

    private static void ReadText(ref Utf8JsonReader reader, ArrayBufferWriter<byte> text)
    {
        text.ResetWrittenCount();
        // The unescaped string is never longer than the escaped one, so the escaped length is enough room.
        text.Advance(reader.CopyString(text.GetSpan(Math.Max(reader.ValueSpan.Length, 1))));
    }
}
