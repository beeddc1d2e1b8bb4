using Weir.Protocol.Collections;

namespace Weir.Protocol.Docker;

/// <summary>Collects the pieces of an unfinished line, for one stream of a container.</summary>
internal sealed class PartialLine : IDisposable
{
    private byte[] _bytes = [];
    private int _lastPiece;
    private bool _isTimed;
    private long _timestamp;

    public int Length { get; private set; }

    public ReadOnlySpan<byte> Bytes => _bytes.AsSpan(0, Length);

    /// <summary>The timestamp of the first piece, or 0 if that piece had none.</summary>
    public long Timestamp => _timestamp;

    /// <summary>Whether the piece continues this line. It does if the previous piece filled the daemon's buffer, if the
    /// timestamps are equal, or if the server splits lines at arbitrary places.</summary>
    public bool IsContinuedBy(scoped in DockerPiece piece, in LogOrigin origin) =>
        piece.IsTimed == _isTimed && (piece.Timestamp == _timestamp || _lastPiece == DockerPiece.FullBytes
            || origin.Continues(_timestamp, piece.Timestamp));

    public void Append(scoped in DockerPiece piece, ReadOnlySpan<byte> content)
    {
        if (Length == 0)
        {
            _isTimed = piece.IsTimed;
            _timestamp = piece.Timestamp;
        }

        _lastPiece = piece.Content.Length;
        if (_bytes.Length - Length < content.Length)
        {
            var grown = BufferPool.Rent(Math.Max(2 * _bytes.Length, Length + content.Length));
            _bytes.AsSpan(0, Length).CopyTo(grown);
            if (_bytes.Length > 0) BufferPool.Return(_bytes);
            _bytes = grown;
        }

        content.CopyTo(_bytes.AsSpan(Length));
        Length += content.Length;
    }

    /// <summary>Returns the line and starts a new one. The returned bytes stay valid until the next append.</summary>
    public DockerLine Take(DockerStream stream, DockerLineFlags flags)
    {
        var line = new DockerLine
        {
            Stream = stream,
            Timestamp = _timestamp,
            Line = _bytes.AsSpan(0, Length),
            Flags = _isTimed ? flags : flags | DockerLineFlags.Untimed,
        };
        Length = 0;
        return line;
    }

    public void Clear() => Length = 0;

    public void Dispose()
    {
        if (_bytes.Length > 0) BufferPool.Return(_bytes);
        _bytes = [];
        Length = 0;
    }
}
