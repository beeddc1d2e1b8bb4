using System.IO.Compression;
using Microsoft.Win32.SafeHandles;
using Weir.Node.OperatingSystem;
using Weir.Protocol.Collections;
using Weir.Protocol.Compression;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.Sources.Files.Reading;

/// <summary>The content of a compressed file, decompressed on demand. Offsets count decompressed bytes.</summary>
/// <remarks>Keeps the last <see cref="WindowBytes"/>, so that a line can be read again with the bytes before it, and
/// the first bytes, which identify the file. Memory is bounded however large the content is.</remarks>
internal sealed class CompressedContent(SafeFileHandle file, CompressionFormat format) : IFileContent
{
    private const int WindowBytes = 1024 * 1024;
    private const long LengthUnknown = long.MaxValue / 2;

    private readonly byte[] _head = new byte[FilePlace.HeadBytesMax];
    private byte[] _window = [];
    private Stream? _stream;
    private HandleStream? _source;
    private long _end;

    public bool IsComplete { get; private set; }

    public FaultKind? Damage { get; private set; }

    public bool IsResting => HasEnded && _stream is null;

    public bool IsSeekable => false;

    private bool HasEnded => IsComplete || Damage is not null;

    public int Read(Span<byte> destination, long offset)
    {
        if (offset + destination.Length <= Math.Min(_end, _head.Length))
        {
            _head.AsSpan((int)offset, destination.Length).CopyTo(destination);
            return destination.Length;
        }

        if (_stream is null || offset < _end - Math.Min(_end, _window.Length)) Reopen();
        var wanted = offset + destination.Length;
        var total = 0;
        for (;;)
        {
            // Copy the requested bytes that are already in the ring buffer of decompressed data, then decompress more.
            while (total < destination.Length && offset + total < _end)
            {
                var at = (int)((offset + total) % _window.Length);
                var length = (int)Math.Min(
                    Math.Min(destination.Length - total, _end - offset - total), _window.Length - at);
                _window.AsSpan(at, length).CopyTo(destination[total..]);
                total += length;
            }

            if (_end >= wanted || HasEnded) return total;
            Decompress();
        }
    }

    public long Length(long fileSize) => HasEnded ? _end : LengthUnknown;

    /// <summary>Estimates the unread compressed bytes from the compression ratio so far.</summary>
    public long MeasureRest(long fileSize, long offset) =>
        fileSize - (long)((_source?.Position ?? fileSize) * (_end == 0 ? 0 : (double)offset / _end));

    public long NextData(long offset) => offset;

    public void FileChanged()
    {
        if (!HasEnded) return;
        Dispose();
        (_end, IsComplete, Damage) = (0, false, null);
    }

    public void Rest()
    {
        if (HasEnded) Dispose();
    }

    public void Dispose()
    {
        _stream?.Dispose();
        if (_window.Length > 0) BufferPool.Return(_window);
        (_stream, _source, _window) = (null, null, []);
    }

    private void Reopen()
    {
        Dispose();
        _window = BufferPool.Rent(WindowBytes);
        _source = new HandleStream(file);
        _stream = format switch
        {
            CompressionFormat.Gzip => new GZipStream(_source, CompressionMode.Decompress),
            CompressionFormat.Zlib => new ZLibStream(_source, CompressionMode.Decompress),
            _ => new Bzip2Stream(_source),
        };
        (_end, IsComplete, Damage) = (0, false, null);
    }

    private void Decompress()
    {
        var at = (int)(_end % _window.Length);
        // Decompress at most a quarter of the ring buffer at a time, so that all bytes of the reader's last request
        // (just over 256 KiB) stay available.
        var length = Math.Min(_window.Length - at, WindowBytes / 4);
        try
        {
            var read = _stream!.Read(_window.AsSpan(at, length));
            if (_end < _head.Length)
                _window.AsSpan(at, (int)Math.Min(read, _head.Length - _end)).CopyTo(_head.AsSpan((int)_end));
            _end += read;
            if (read > 0) return;
            // The decoders accept an empty file, but an archive always has a header.
            if (_source!.Position == 0) Damage = FileFaults.ArchiveTruncated;
            else IsComplete = true;
        }
        catch (InvalidDataException)
        {
            // Record the damage, which ends the content here. Decompression is retried when the file changes.
            Damage = _source!.IsAtEnd ? FileFaults.ArchiveTruncated : FileFaults.ArchiveCorrupt;
        }
    }

    /// <summary>Reads a file sequentially from its start. It uses positional reads, because it shares the file
    /// descriptor and must not move its offset.</summary>
    private sealed class HandleStream(SafeFileHandle file) : SequentialStream
    {
        private long _offset;

        /// <summary>Whether the decoder has asked for more than the file has.</summary>
        public bool IsAtEnd { get; private set; }

        public override long Position
        {
            get => _offset;
            set => throw new NotSupportedException();
        }

        public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

        public override int Read(Span<byte> buffer)
        {
            var read = IsAtEnd ? 0 : RandomAccess.Read(file, buffer, _offset);
            _offset += read;
            IsAtEnd = read == 0;
            return read;
        }
    }
}
