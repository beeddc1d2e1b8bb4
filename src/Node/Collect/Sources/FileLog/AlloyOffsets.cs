using System.IO.Compression;
using System.Text.Json;
using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Protobuf;

namespace Weir.Node.Collect.Sources.FileLog;

/// <summary>The offsets that Alloy's <c>otelcol.receiver.filelog</c> has left in its storage. They identify a file by
/// its first bytes, and not by its path.</summary>
/// <seealso href="docs/formats/alloy-file-storage.md"/>
internal sealed class AlloyOffsets
{
    private const string KeyEnding = "knownFiles";

    private readonly List<(byte[] Head, long Offset)> _files;
    private readonly long _savedAt;

    private AlloyOffsets(List<(byte[] Head, long Offset)> files, long savedAt)
    {
        // The longest head is the best evidence. Among equal ones, the lowest offset skips no line.
        _files = [.. files.Where(file => file.Head.Length > 0 && file.Offset >= 0)
            .OrderByDescending(file => file.Head.Length).ThenBy(file => file.Offset)];
        _savedAt = savedAt;
    }

    /// <returns>Null if the file has no offsets.</returns>
    /// <exception cref="IOException">The file cannot be read or understood.</exception>
    public static AlloyOffsets? Read(string path)
    {
        using var database = new BoltFile(path);
        var value = database.ReadEntries()
            .FirstOrDefault(entry => entry.Key.EndsWith(KeyEnding, StringComparison.Ordinal)).Value.Span;
        var isJson = !value.IsEmpty && char.IsAsciiDigit((char)value[0]);
        var offsets = new AlloyOffsets(isJson ? ParseJson(value) : ParseProtobuf(value), database.SavedAt);
        return offsets._files.Count > 0 ? offsets : null;
    }

    /// <param name="isPacked">Whether the file is compressed with gzip.</param>
    /// <returns>Null if Alloy has not read this file.</returns>
    public StartAt? FindStart(string path, bool isPacked) =>
        FindOffset(path, isPacked) is { } offset ? new StartAt(offset) { SavedAt = _savedAt } : null;

    /// <summary>Finds the file that had this path until a rotation after Alloy's stop.</summary>
    /// <returns>Null if there is none that Alloy has read.</returns>
    public StartAt? FindRotatedStart(string path)
    {
        if (!FileFacts.TryRead(path, out var current, out _) || current.Born <= _savedAt) return null;
        try
        {
            var stem = Path.GetFileNameWithoutExtension(path);
            var offset = Directory.EnumerateFiles(Path.GetDirectoryName(path)!, $"{stem}*")
                .Where(sibling => FileFacts.TryRead(sibling, out var facts, out _) && facts.Changed >= _savedAt)
                .Min(sibling => FindOffset(sibling, isPacked: false));
            return offset is null ? null : new StartAt(Offset: null) { RotatedOffset = offset, SavedAt = _savedAt };
        }
        catch (Exception unlisted) when (unlisted is IOException or UnauthorizedAccessException)
        {
            return null; // the tail reports a folder that cannot be listed
        }
    }

    /// <summary>Parses the number of files, and then one object for each.</summary>
    private static List<(byte[] Head, long Offset)> ParseJson(ReadOnlySpan<byte> value)
    {
        var files = new List<(byte[], long)>();
        try
        {
            var reader = new Utf8JsonReader(value, new JsonReaderOptions { AllowMultipleValues = true });
            while (reader.Read())
            {
                if (reader.TokenType == JsonTokenType.Number) continue;
                var file = JsonElement.ParseValue(ref reader);
                var head = file.GetProperty("Fingerprint").GetProperty("first_bytes");
                if (head.ValueKind == JsonValueKind.Null) continue;
                files.Add((head.GetBytesFromBase64(), file.GetProperty("Offset").GetInt64()));
            }

            return files;
        }
        catch (Exception wrong)
            when (wrong is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            throw CreateUnknownFormat();
        }
    }

    private static List<(byte[] Head, long Offset)> ParseProtobuf(ReadOnlySpan<byte> value)
    {
        var files = new List<(byte[], long)>();
        var list = new FieldReader(value);
        while (!list.AtEnd)
        {
            if (!list.TryRead() || list.Field != 1) throw CreateUnknownFormat();
            byte[] head = [];
            var offset = 0L;
            for (var file = new FieldReader(list.Bytes); file.TryRead();)
            {
                if (file.Field == 2) offset = (long)file.Number;
                if (file.Field != 1) continue;
                var fingerprint = new FieldReader(file.Bytes);
                if (fingerprint.TryRead()) head = fingerprint.Bytes.ToArray();
            }

            files.Add((head, offset));
        }

        return files;
    }

    private static IOException CreateUnknownFormat() => new("its offsets have an unknown format");

    private long? FindOffset(string path, bool isPacked)
    {
        using var handle = NativeFile.TryOpen(path, out _);
        if (handle is null) return null;
        try
        {
            // A file that began after Alloy's stop may start with the same banner as one that Alloy has read.
            var facts = FileFacts.Of(handle);
            if (facts.Kind != FileKind.Regular || facts.Born > _savedAt) return null;
            using var file = new FileStream(handle, FileAccess.Read, bufferSize: 0);
            var offset = Match(file);
            return isPacked ? FindUnpackedOffset(file, offset) : offset;
        }
        catch (Exception unreadable) when (unreadable is IOException or InvalidDataException)
        {
            return null; // the tail reports a file that cannot be read
        }
    }

    /// <summary>Alloy reads an archive whole, and stores its size on disk. Depending on its version, the head is that
    /// of the archive or of its content.</summary>
    private long? FindUnpackedOffset(FileStream file, long? offset)
    {
        file.Position = 0;
        using (var head = new GZipStream(file, CompressionMode.Decompress, leaveOpen: true)) offset ??= Match(head);
        if (offset != file.Length) return null;

        file.Position = 0;
        using var content = new GZipStream(file, CompressionMode.Decompress, leaveOpen: true);
        var buffer = new byte[64 * 1024];
        var length = 0L;
        for (int read; (read = content.Read(buffer)) > 0;) length += read;
        return length;
    }

    private long? Match(Stream content)
    {
        var buffer = new byte[_files[0].Head.Length];
        var head = buffer.AsSpan(0, content.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false));
        foreach (var file in _files)
        {
            if (head.StartsWith(file.Head)) return file.Offset;
        }

        return null;
    }
}
