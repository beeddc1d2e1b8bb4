using System.Runtime.InteropServices;
using System.Text;
using Weir.Node.Platform.Http.Server;
using Weir.Node.Store.Indexing;
using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;

namespace Weir.Node.Store;

/// <summary>The summaries of a store's pushes. One that is missing or damaged is made when it is asked for, so a store
/// of an older version gets its index from the first search. Any thread.</summary>
internal sealed class StoreIndex(LogStore store, SummaryFile file, LabelSets labelSets)
{
    /// <summary>A smaller push is read as fast as its summary.</summary>
    public const int PushBytesMin = 4096;

    /// <summary>Summarizes a push that has just been stored.</summary>
    public void Add(StoredPush push, ReadOnlySpan<byte> body)
    {
        if (push.Bytes < PushBytesMin) return;
        using var request = StoredRequest.Unpack(body);
        Summarize(push, request.Bytes);
    }

    /// <returns>Null when the push is small, or gone.</returns>
    public PushSummary? Find(StoredPush push)
    {
        if (push.Bytes < PushBytesMin) return null;
        if (file.Read(push.Id, SealOf(push)) is { } kept) return kept;
        using var request = store.Read(push);
        return request.Bytes.IsEmpty ? null : Summarize(push, request.Bytes);
    }

    /// <summary>A store that was removed and begun anew has the same ids again.</summary>
    private static uint SealOf(StoredPush push) =>
        Crc32C.Of(MemoryMarshal.AsBytes<long>([push.Id, push.Oldest, push.Newest, push.Bytes]));

    private PushSummary Summarize(StoredPush push, ReadOnlySpan<byte> request)
    {
        var summary = PushSummary.Of(request, push.Bytes, labelSets, text =>
            PushDecoder.ParseLabels(Encoding.UTF8.GetString(text), labelSets) is { } labels
            && store.FindStream(push.Tenant, labels) is { } stream ? (stream.Id, stream.Labels) : null);
        file.Write(push.Id, summary.Write(SealOf(push)));
        return summary;
    }
}
