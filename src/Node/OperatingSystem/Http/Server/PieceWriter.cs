using System.Buffers;

namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>Passes the output of a converter on in pieces, so that a converted request is never in memory as a
/// whole.</summary>
/// <param name="read">Gets what the converter has written, which must be whole fields at each <c>Advance</c>.</param>
internal sealed class PieceWriter(PushShare share, Action<ReadOnlySpan<byte>> read) : IBufferWriter<byte>
{
    private byte[] _bytes = [];

    public void Advance(int count) => read(_bytes.AsSpan(0, count));

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (_bytes.Length > sizeHint) return _bytes;
        var length = Math.Max(sizeHint + 1, 2 * _bytes.Length);
        share.Add(length - _bytes.Length);
        return _bytes = GC.AllocateUninitializedArray<byte>(length);
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;
}
