using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Loki;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Deliver.Store.Indexing;

/// <summary>The texts that every matching line must contain. A block that lacks one of them is not read line by
/// line.</summary>
internal sealed class RequiredTexts
{
    /// <summary>The bit in which the two cases of an ASCII letter differ.</summary>
    private const byte CaseBit = 0x20;

    private readonly List<ulong> _words = [];
    private readonly List<byte[]> _texts = [];

    /// <summary>Whether there are whole words, with which a block's word filter can rule the block out.</summary>
    public bool HasWords => _words.Count > 0;

    /// <summary>The texts may be in the <see cref="PlainText"/> of a line without being in its stored bytes.</summary>
    public bool ReadsPlainText { get; private set; }

    public static RequiredTexts Of(LogQuery? query)
    {
        var required = new RequiredTexts();
        foreach (var filter in query?.LeadingFilters ?? []) required.Add(filter.Required, isWhole: false);
        return required;
    }

    /// <param name="streams">The streams that the filter selects.</param>
    public static RequiredTexts Of(LogFilter filter, IEnumerable<LabelSet> streams)
    {
        var required = Of(filter.Query);
        required.ReadsPlainText = filter.Query is null;
        foreach (var pattern in filter.Texts.Select(term => term.Required).OfType<TextPattern>())
        {
            // Only ASCII parts are used, because the cases of other letters differ by more than one bit.
            foreach (var part in pattern.Parts.Where(part => Ascii.IsValid(part)))
                required.Add(Encoding.ASCII.GetBytes(part), pattern.IsWhole);
        }

        foreach (var field in filter.Fields)
        {
            if (field.Required is { } value && streams.All(stream => field.Decide(stream) is null))
                required.Add(Encoding.UTF8.GetBytes(value), isWhole: true);
        }

        return required;
    }

    /// <param name="filter">The bytes of a <see cref="WordFilter"/>.</param>
    public bool MayBeInFilter(ReadOnlySpan<byte> filter)
    {
        foreach (var word in _words)
            if (!WordFilter.MayHave(filter, word)) return false;
        return true;
    }

    /// <param name="request">A whole <c>PushRequest</c>.</param>
    public bool MayBeIn(ReadOnlySpan<byte> request)
    {
        foreach (var text in _texts)
            if (!IsIn(request, text) && !(ReadsPlainText && IsInPlainText(request, text))) return false;
        return true;
    }

    private static bool IsInPlainText(ReadOnlySpan<byte> request, ReadOnlySpan<byte> text)
    {
        var reader = new PushRequestReader(request);
        for (var token = reader.Read(); token is PushToken.Stream or PushToken.Entry; token = reader.Read())
        {
            if (token == PushToken.Stream || !PlainText.MayDiffer(reader.Line)) continue;
            using var uncoloured = PlainText.StripColours(reader.Line);
            using var unescaped = PlainText.Unescape(uncoloured.Bytes);
            if (uncoloured.IsChanged && IsIn(uncoloured.Bytes, text)) return true;
            if (unescaped.IsChanged && IsIn(unescaped.Bytes, text)) return true;
        }

        return false;
    }

    private void Add(ReadOnlySpan<byte> text, bool isWhole)
    {
        if (text.IsEmpty) return;
        _words.AddRange(WordFilter.FindWords(text, isWhole));
        _texts.Add(text.ToArray());
    }

    /// <summary>Searches for the text, ignoring case. It compares the first, middle and last byte at many positions at
    /// once, with SIMD.</summary>
    private static bool IsIn(ReadOnlySpan<byte> request, ReadOnlySpan<byte> text)
    {
        var (middle, last, width) = (text.Length / 2, text.Length - 1, Vector128<byte>.Count);
        var fold = Vector128.Create(CaseBit);
        var (a, b, c) = (
            Vector128.Create(text[0]) | fold, Vector128.Create(text[middle]) | fold,
            Vector128.Create(text[last]) | fold);
        ref var start = ref MemoryMarshal.GetReference(request);
        var at = 0;
        for (var end = request.Length - last - width; at <= end; at += width)
        {
            var hits = Vector128.Equals(Vector128.LoadUnsafe(ref start, (uint)at) | fold, a)
                & Vector128.Equals(Vector128.LoadUnsafe(ref start, (uint)(at + middle)) | fold, b)
                & Vector128.Equals(Vector128.LoadUnsafe(ref start, (uint)(at + last)) | fold, c);
            for (var bits = hits.ExtractMostSignificantBits(); bits != 0; bits &= bits - 1)
                if (Begins(request[(at + BitOperations.TrailingZeroCount(bits))..], text)) return true;
        }

        for (; at + last < request.Length; at++)
            if (Begins(request[at..], text)) return true;
        return false;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)] // a call would push the vectors out of their registers
    private static bool Begins(ReadOnlySpan<byte> bytes, ReadOnlySpan<byte> text)
    {
        for (var i = 0; i < text.Length; i++)
            if (((bytes[i] ^ text[i]) & ~CaseBit) != 0) return false;
        return true;
    }
}
