using System.IO.Compression;
using System.Text.Json;

namespace Weir.Node.Collect.Sources.Gelf;

/// <summary>The fields of a GELF message that become labels, and its timestamp.</summary>
/// <param name="Level">The syslog severity, 0 to 7.</param>
/// <param name="Timestamp">In Unix nanoseconds, or 0 if the message has none.</param>
internal readonly record struct GelfMessage(string Version, string Host, string Facility, int Level, long Timestamp)
{
    /// <summary>Maximum decompressed size of a message, so that a small datagram cannot exhaust memory.</summary>
    public const int BytesMax = 1024 * 1024;

    private static readonly string[] Levels =
        ["emergency", "alert", "critical", "error", "warning", "notice", "informational", "debug"];

    public string LevelName => Levels[Math.Clamp(Level, 0, Levels.Length - 1)];

    /// <summary>Decompresses a gzip or zlib datagram. Other datagrams are returned unchanged.</summary>
    /// <returns>Null if the data is corrupt, or longer than <see cref="BytesMax"/>.</returns>
    public static byte[]? Unpack(ReadOnlySpan<byte> datagram)
    {
        var isGzip = datagram.StartsWith((ReadOnlySpan<byte>)[0x1f, 0x8b]);
        if (!isGzip && (datagram.IsEmpty || datagram[0] != 0x78)) return datagram.ToArray();
        using var packed = new MemoryStream(datagram.ToArray());
        using Stream stream = isGzip
            ? new GZipStream(packed, CompressionMode.Decompress) : new ZLibStream(packed, CompressionMode.Decompress);
        var unpacked = new byte[Math.Min(Math.Max(datagram.Length * 8, 4096), BytesMax + 1)];
        try
        {
            for (var length = 0; ;)
            {
                var read = stream.Read(unpacked, length, unpacked.Length - length);
                length += read;
                if (length > BytesMax) return null;
                if (read == 0) return unpacked[..length];
                if (length == unpacked.Length) Array.Resize(ref unpacked, Math.Min(length * 2, BytesMax + 1));
            }
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    /// <returns>Null if the text is not a JSON object.</returns>
    public static GelfMessage? Read(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json);
        var message = new GelfMessage("", "", "", 0, 0);
        try
        {
            if (!reader.Read() || reader.TokenType != JsonTokenType.StartObject) return null;
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                var name = reader.ValueTextEquals("version"u8) ? Field.Version
                    : reader.ValueTextEquals("host"u8) ? Field.Host
                    : reader.ValueTextEquals("facility"u8) ? Field.Facility
                    : reader.ValueTextEquals("level"u8) ? Field.Level
                    : reader.ValueTextEquals("timestamp"u8) ? Field.Timestamp : Field.Other;
                reader.Read();
                message = message.With(name, ref reader);
            }

            return reader.TokenType == JsonTokenType.EndObject ? message : null;
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    private GelfMessage With(Field field, ref Utf8JsonReader reader)
    {
        switch (field, reader.TokenType)
        {
            case (Field.Version, JsonTokenType.String): return this with { Version = reader.GetString()! };
            case (Field.Host, JsonTokenType.String): return this with { Host = reader.GetString()! };
            case (Field.Facility, JsonTokenType.String): return this with { Facility = reader.GetString()! };
            case (Field.Level, JsonTokenType.Number) when reader.TryGetInt32(out var level):
                return this with { Level = level };
            case (Field.Timestamp, JsonTokenType.Number) when reader.TryGetDecimal(out var seconds)
                && seconds is > 0 and < 9_000_000_000:
                return this with { Timestamp = (long)(seconds * 1_000_000_000) };
            default:
                reader.Skip();
                return this;
        }
    }

    private enum Field : byte
    {
        Other,
        Version,
        Host,
        Facility,
        Level,
        Timestamp,
    }
}
