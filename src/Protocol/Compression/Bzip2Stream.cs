using ICSharpCode.SharpZipLib.BZip2;

namespace Weir.Protocol.Compression;

/// <summary>Decompresses bzip2, including concatenated streams, with at most one block of 900 kB in memory.</summary>
/// <remarks>The stream is forward-only. It verifies the checksum of each block.</remarks>
/// <exception cref="InvalidDataException">Thrown by reads if the input is not bzip2, is corrupt or is
/// truncated.</exception>
public sealed class Bzip2Stream(Stream source) : Stream
{
    private readonly Input _input = new(source);
    private BZip2InputStream? _stream;

    public override bool CanRead => true;
    public override bool CanSeek => false;
    public override bool CanWrite => false;
    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override int Read(Span<byte> buffer)
    {
        var written = 0;
        try
        {
            while (written < buffer.Length && (_stream is not null || _input.HasMore()))
            {
                _stream ??= new BZip2InputStream(_input) { IsStreamOwner = false };
                if (_stream.ReadByte() is >= 0 and var next) buffer[written++] = (byte)next;
                else _stream = null;
            }
        }
        // The library does not validate some counts and indexes, so corrupt input can cause runtime exceptions.
        catch (Exception damage) when (damage is BZip2Exception or EndOfStreamException or IndexOutOfRangeException
            or NullReferenceException or ArgumentException)
        {
            throw _input.Failure ?? (Exception)new InvalidDataException("bzip2: corrupt or truncated data", damage);
        }

        return written;
    }

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _stream?.Dispose();
            _input.Dispose();
            source.Dispose();
        }

        base.Dispose(disposing);
    }

    /// <summary>Buffers the source, because the library reads one byte at a time and stops after one bzip2
    /// stream.</summary>
    private sealed class Input(Stream source) : MemoryStream
    {
        private const int BytesMax = 4096;

        /// <summary>The error that occurred while reading the source. The library would treat it as the end of the
        /// input.</summary>
        public IOException? Failure { get; private set; }

        public bool HasMore()
        {
            if (Position < Length) return true;
            Span<byte> bytes = stackalloc byte[BytesMax];
            SetLength(0);
            Write(bytes[..source.Read(bytes)]);
            Position = 0;
            return Length > 0;
        }

        public override int ReadByte()
        {
            try
            {
                return base.ReadByte() is >= 0 and var next ? next : HasMore() ? base.ReadByte() : -1;
            }
            catch (IOException failure)
            {
                Failure = failure;
                throw;
            }
        }
    }
}
