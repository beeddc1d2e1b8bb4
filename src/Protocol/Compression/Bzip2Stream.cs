using ICSharpCode.SharpZipLib.BZip2;

namespace Weir.Protocol.Compression;

/// <summary>Decompresses bzip2, several streams in a row as one, with at most one block of 900 kB in memory.</summary>
/// <remarks>Forward only. Checks the sum of each block.</remarks>
/// <exception cref="InvalidDataException">From reads: the input is no bzip2, damaged, or ends early.</exception>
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
        // The library leaves some counts and indexes of its input to the runtime's checks.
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

    /// <summary>A buffer that fills itself. The library reads a byte at a time, and only one stream.</summary>
    private sealed class Input(Stream source) : MemoryStream
    {
        private const int BytesMax = 4096;

        /// <summary>Why the source could not be read: the library would take that for its end.</summary>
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
