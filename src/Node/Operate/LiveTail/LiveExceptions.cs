using System.Buffers;
using Weir.Routing.Expressions.Fingerprints;

namespace Weir.Node.Operate.LiveTail;

/// <summary>Finds the exceptions of the entries of one tail. An entry can arrive in several pieces, so the text of the
/// latest entries is kept.</summary>
internal sealed class LiveExceptions
{
    /// <summary>The limit on the text of all kept entries together. If an entry's beginning was evicted, only its
    /// remaining lines are examined.</summary>
    private const int BytesMax = 2 << 20;

    private const int EntriesMax = 2000;

    private readonly Dictionary<Key, ArrayBufferWriter<byte>> _texts = [];
    private readonly Queue<Key> _oldestFirst = new();
    private int _bytes;

    public void Add(Key entry, ReadOnlySpan<byte> line)
    {
        while (_bytes > BytesMax || _texts.Count >= EntriesMax)
        {
            _texts.Remove(_oldestFirst.Dequeue(), out var forgotten);
            _bytes -= forgotten!.WrittenCount;
        }

        if (_texts.TryGetValue(entry, out var text))
        {
            text.Write("\n"u8);
            _bytes++;
        }
        else
        {
            text = new ArrayBufferWriter<byte>(line.Length + 1);
            _texts[entry] = text;
            _oldestFirst.Enqueue(entry);
        }

        text.Write(line);
        _bytes += line.Length;
    }

    /// <returns>Null if the entry's lines so far name no exception.</returns>
    public string? Find(Key entry) =>
        _texts.TryGetValue(entry, out var text) ? StackSummary.QuoteException(text.WrittenSpan) : null;

    public readonly record struct Key(string Node, string Destination, string Tenant, ulong Id);
}
