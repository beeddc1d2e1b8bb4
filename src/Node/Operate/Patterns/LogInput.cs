using System.Text;
using Weir.Node.Collect.Sources.Files.Reading;

namespace Weir.Node.Operate.Patterns;

/// <summary>Reads a file or standard input as UTF-8 text, in the formats of <c>loki.source.file</c>.</summary>
internal sealed class LogInput : IDisposable
{
    private const int ChunkBytes = 32 << 10;

    private readonly Stream _stream;
    private readonly byte[] _head;
    private readonly IFileContent? _content; // null for a pipe, which is read only once
    private long? _length; // the length at the first read; later reads stop there if the file grows

    private LogInput(Stream stream, byte[] head, CompressionFormat? compression)
    {
        (_stream, _head) = (stream, head);
        if (stream is FileStream { CanSeek: true } file)
            _content = LogFileSystem.Default.CreateContent(file.SafeFileHandle, compression);
    }

    /// <param name="path">"-" for standard input.</param>
    /// <param name="isReadTwice">If true, a pipe is copied to a temporary file. A compressed pipe is always
    /// copied.</param>
    /// <exception cref="IOException">The input cannot be read.</exception>
    public static LogInput Open(string path, bool isReadTwice)
    {
        if (Directory.Exists(path)) throw new IOException("it is a directory; specify a file");
        var opened = path == "-" ? Console.OpenStandardInput()
            : new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, 0);
        var head = new byte[FileSignatures.HeadBytes];
        head = head[..opened.ReadAtLeast(head, head.Length, throwOnEndOfStream: false)];
        var compression = FileSignatures.FindCompression(head);
        if (opened.CanSeek || (!isReadTwice && compression is null)) return new LogInput(opened, head, compression);
        using var pipe = opened;
        var copy = new FileStream(Path.GetTempFileName(), FileMode.Open);
        File.Delete(copy.Name);
        copy.Write(head);
        pipe.CopyTo(copy);
        copy.Flush();
        return new LogInput(copy, head, compression);
    }

    /// <summary>Reads the text from its start, without NUL characters. A chunk is valid until the next one.</summary>
    /// <exception cref="IOException">The input is damaged, or has a format that Weir does not read.</exception>
    public IEnumerable<ReadOnlyMemory<byte>> ReadText()
    {
        var bytes = new byte[ChunkBytes];
        var read = Read(bytes, 0);
        var head = bytes[..Math.Min(read, FileSignatures.HeadBytes)];
        var format = TextFormat.FindMarked(head);
        if (format.MarkBytes == 0 && FileSignatures.IsBinary(head))
        {
            throw new IOException(
                "it is not text; unpack or convert it, and pipe the result to `weir patterns --file -`");
        }

        var decoder = format.Encoding?.GetDecoder();
        var characters = decoder is null ? [] : new char[ChunkBytes];
        var text = decoder is null ? bytes : new byte[Encoding.UTF8.GetMaxByteCount(ChunkBytes)];
        var offset = 0L;
        for (var from = format.MarkBytes; read > 0; offset += read, from = 0, read = Read(bytes, offset))
        {
            var chunk = decoder is null ? text.AsMemory(from..read) : text.AsMemory(0, Encoding.UTF8.GetBytes(
                characters.AsSpan(0, decoder.GetChars(bytes.AsSpan(from..read), characters, flush: false)), text));
            yield return chunk[..RemoveZeros(chunk.Span)];
        }

        if (_content?.Damage is not null) throw new IOException("the compressed data is corrupt or incomplete");
        _length = offset;
    }

    public void Dispose()
    {
        _content?.Dispose();
        _stream.Dispose();
    }

    private static int RemoveZeros(Span<byte> text)
    {
        if (!text.Contains((byte)0)) return text.Length;
        var length = 0;
        foreach (var one in text)
            if (one != 0) text[length++] = one;
        return length;
    }

    private int Read(Span<byte> destination, long offset)
    {
        if (_content is not null)
            return _content.Read(destination[..(int)Math.Min(ChunkBytes, _length - offset ?? ChunkBytes)], offset);
        if (offset > 0) return _head.Length < FileSignatures.HeadBytes ? 0 : _stream.Read(destination);
        _head.CopyTo(destination);
        return _head.Length;
    }
}
