using System.Buffers;
using Weir.Protocol.Snappy;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Delivery.Fragments;

public sealed class OpenFragmentTests
{
    private readonly OpenFragment _open = new();
    private readonly SnappyEncoders _encoders = new();

    [Theory]
    [InlineData(1)]
    [InlineData(125)]
    [InlineData(1, 125, 2, 250, 64, 63)]
    [InlineData(50, 50, 50, 50, 200)]
    public void Parts_of_any_size_arrive_whole_and_in_order(params int[] kibibytes)
    {
        foreach (var destination in new[] { "prometheus.remote_write.a", "otelcol.exporter.otlp.a.logs" })
        {
            var key = new FragmentKey(destination, "", 0);
            var random = new Random(1);
            var expected = new List<byte>();
            foreach (var size in kibibytes)
            {
                var bytes = random.GetItems("abc"u8, size * 1024);
                expected.AddRange(bytes);
                Append(bytes, key);
            }

            var fragment = _open.Seal(key, "source", ["endpoint"], _encoders).Fragment;

            var plain = new byte[fragment.Facts.UncompressedLength];
            Assert.True(SnappyDecoder.TryDecompress(fragment.Body.Span, plain, out _));
            Assert.True(plain.SequenceEqual(expected.ToArray()));
            Assert.Equal(kibibytes.Length, fragment.Facts.Entries);
        }
    }

    [Theory]
    [InlineData(20)]
    [InlineData(125)]
    public void A_full_fragment_of_samples_needs_no_buffer_of_its_size(int kibibytes)
    {
        var key = new FragmentKey("prometheus.remote_write.a", "", 0);
        var bytes = new byte[kibibytes * 1024];
        // The pool gives a thread the buffer that it returned last. A marked one shows whether it was used meanwhile.
        var marked = ArrayPool<byte>.Shared.Rent(1024 * 1024);
        Array.Fill(marked, byte.MaxValue);
        ArrayPool<byte>.Shared.Return(marked);

        while (_open.BytesUsed < 800 * 1024) Append(bytes, key);
        _open.Seal(key, "source", ["endpoint"], _encoders);

        Assert.False(marked.AsSpan().ContainsAnyExcept(byte.MaxValue));
    }

    private void Append(byte[] bytes, FragmentKey key)
    {
        var rented = ArrayPool<byte>.Shared.Rent(bytes.Length);
        bytes.CopyTo(rented, 0);
        using var part = new EncodedPart(rented, new FragmentFacts(bytes.Length, 1, bytes.Length, 1, 1));
        _open.Append(part, key, _encoders);
    }
}
