namespace Weir.Protocol.Tests.Snappy;

/// <summary>The format description, byte by byte: a second opinion that shares nothing with the product.</summary>
internal static class PlainSnappy
{
    /// <returns>Null: it is no block.</returns>
    public static byte[]? Decode(byte[] block)
    {
        var input = new Queue<byte>(block);
        long stated = 0;
        for (var shift = 0; ; shift += 7)
        {
            if (shift > 28 || !input.TryDequeue(out var group)) return null;
            stated |= (group & 0x7fL) << shift;
            if (group < 0x80) break;
        }

        List<byte> output = [];
        while (input.TryDequeue(out var tag))
        {
            var (kind, upper) = (tag & 3, tag >> 2);
            if (kind == 0)
            {
                if ((upper < 60 ? upper : ReadNumber(input, upper - 59)) is not { } last || last >= input.Count)
                    return null;
                for (var i = 0; i <= last; i++) output.Add(input.Dequeue());
                continue;
            }

            var offset = kind == 1 ? ReadNumber(input, 1) + (tag >> 5 << 8) : ReadNumber(input, kind == 2 ? 2 : 4);
            if (offset is null or 0 || offset > output.Count) return null;
            for (var left = kind == 1 ? (upper & 7) + 4 : upper + 1; left > 0; left--) output.Add(output[^(int)offset]);
        }

        return output.Count == stated ? [.. output] : null;
    }

    private static long? ReadNumber(Queue<byte> input, int bytes) =>
        input.Count < bytes ? null : Enumerable.Range(0, bytes).Sum(i => (long)input.Dequeue() << (8 * i));
}
