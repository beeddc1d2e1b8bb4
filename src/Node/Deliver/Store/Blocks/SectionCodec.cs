using System.Buffers.Binary;
using Weir.Protocol.Checksums;
using ZstdSharp;

namespace Weir.Node.Deliver.Store.Blocks;

/// <summary>The sections of a block, which are read separately. All but the first two form its summary. The numeric
/// values are stored on disk.</summary>
internal enum Section { Labels, Lines, Words, Counts, Errors, QuietStreams }

/// <summary>Compresses and checks the sections of blocks. Not thread-safe.</summary>
/// <seealso href="docs/formats/store-blocks.md"/>
internal sealed class SectionCodec : IDisposable
{
    private const byte Version = 1;
    private const int VersionAt = 4;
    private const int LengthAt = 5;
    private const int HeaderBytes = 9;

    /// <summary>The Zstandard level. On log lines, level 3 is no smaller, and level 6 saves only 6 %.</summary>
    private const int Level = 1;

    private Compressor? _compressor;
    private Decompressor? _decompressor;

    public byte[] Pack(ReadOnlySpan<byte> content, bool compresses = true)
    {
        using var buffer = new PooledBytes();
        var payload = content;
        if (compresses)
        {
            _compressor ??= new Compressor(Level);
            buffer.Advance(_compressor.Wrap(content, buffer.Reserve(Compressor.GetCompressBound(content.Length))));
            if (buffer.Length < content.Length) payload = buffer.Span;
        }

        var stored = new byte[HeaderBytes + payload.Length];
        stored[VersionAt] = Version;
        BinaryPrimitives.WriteInt32LittleEndian(stored.AsSpan(LengthAt), content.Length);
        payload.CopyTo(stored.AsSpan(HeaderBytes));
        BinaryPrimitives.WriteUInt32LittleEndian(stored, Crc32C.Of(stored.AsSpan(VersionAt)));
        return stored;
    }

    /// <returns>Null if the section is damaged, or has an unknown version.</returns>
    public PooledBytes? Unpack(ReadOnlySpan<byte> stored)
    {
        if (stored.Length < HeaderBytes || stored[VersionAt] != Version) return null;
        if (BinaryPrimitives.ReadUInt32LittleEndian(stored) != Crc32C.Of(stored[VersionAt..])) return null;
        var length = BinaryPrimitives.ReadInt32LittleEndian(stored[LengthAt..]);
        var payload = stored[HeaderBytes..];
        var content = new PooledBytes(length);
        if (payload.Length == length)
        {
            content.Append(payload);
            return content;
        }

        try
        {
            _decompressor ??= new Decompressor();
            content.Advance(_decompressor.Unwrap(payload, content.Reserve(length)));
            return content;
        }
        catch (ZstdException)
        {
            content.Dispose();
            return null;
        }
    }

    public void Dispose()
    {
        _compressor?.Dispose();
        _decompressor?.Dispose();
    }
}
