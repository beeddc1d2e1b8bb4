using System.Buffers;
using System.Security.Cryptography;

namespace Weir.Protocol.Snappy;

/// <summary>Decompresses a block with a known probe block appended. If the probe decodes correctly, the block is safe
/// to join with any other. This avoids the validation pass of <see cref="SnappyDecoder.TryDecompress"/>, which takes
/// two fifths of its time.</summary>
/// <seealso href="docs/decisions/0002-own-snappy-encoder.md"/>
internal static class SnappyProbe
{
    /// <summary>The uncompressed size of the probe block, which decodes to <see cref="Secret"/> twice.</summary>
    public const int Bytes = 2 * SecretBytes;

    private const int SecretBytes = 16;
    private const byte LiteralTag = (SecretBytes - 1) << 2;

    // These bits are set in each byte of the secret. If a malformed block makes the decoder read such a byte as a tag,
    // it is a copy from 2 GiB back, which fails.
    private const byte NoTag = 0x80 | SnappyFormat.CopyFarthest;

    /// <summary>Random bytes, so that no sender can forge the probe's output.</summary>
    private static readonly byte[] Secret =
        Array.ConvertAll(RandomNumberGenerator.GetBytes(SecretBytes), one => (byte)(one | NoTag));

    private static readonly byte[] Probe = [LiteralTag, .. Secret, LiteralTag | SnappyFormat.CopyFar, SecretBytes, 0];

    /// <summary>Accepts the same blocks as <see cref="SnappyDecoder.TryDecompress"/>.</summary>
    /// <param name="destination">Exactly as long as the expected uncompressed length plus <see cref="Bytes"/>.</param>
    public static bool TryDecompress(ReadOnlyMemory<byte> block, Span<byte> destination)
    {
        var length = destination.Length - Bytes;
        if (!SnappyFormat.TryReadPreamble(block.Span, out var stated, out var body) || stated != length) return false;
        var preamble = new byte[SnappyFormat.PreambleBytesMax];
        var first = new Piece(preamble.AsMemory(0, SnappyFormat.WritePreamble(preamble, stated + Bytes)));
        var joined = new ReadOnlySequence<byte>(first, 0, first.Append(block[body..]).Append(Probe), Probe.Length);
        if (!SnappyDecoder.TryDecode(joined, destination)
            || !destination[length..].StartsWith(Secret) || !destination.EndsWith(Secret)) return false;

        // If the output ends with the probe's tag byte, a truncated literal may have consumed the start of the probe.
        // Run the full validation in that case.
        return destination[..length] is not [.., LiteralTag]
            || SnappyDecoder.HasWholeElements(block.Span[body..], stated);
    }

    private sealed class Piece : ReadOnlySequenceSegment<byte>
    {
        public Piece(ReadOnlyMemory<byte> bytes) => Memory = bytes;

        public Piece Append(ReadOnlyMemory<byte> bytes) =>
            (Piece)(Next = new Piece(bytes) { RunningIndex = RunningIndex + Memory.Length });
    }
}
