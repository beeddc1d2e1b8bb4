using System.Runtime.ExceptionServices;
using Weir.Node.Store.Indexing;

namespace Weir.Node.Store;

/// <summary>Decodes the pushes that a query has to read. That is most of what a search for a substring costs, so large
/// ones are decoded two at a time.</summary>
internal static class PushDecoding
{
    /// <summary>A smaller push is decoded before another thread has woken.</summary>
    private const int PairedBytesMin = 64 * 1024;

    /// <returns>In their order, those that may have the texts. A request is valid until the next one is
    /// taken.</returns>
    public static IEnumerable<(StoredPush Push, StoredRequest Request)> Decode(
        this LogStore store, IEnumerable<StoredPush> pushes, RequiredTexts required)
    {
        foreach (var pair in pushes.Chunk(2))
        {
            var requests = new StoredRequest[pair.Length];
            try
            {
                Run(pair, i => requests[i] = Read(store, pair[i], required));
                for (var i = 0; i < pair.Length; i++)
                    if (!requests[i].Bytes.IsEmpty) yield return (pair[i], requests[i]);
            }
            finally
            {
                foreach (var request in requests) request.Dispose();
            }
        }
    }

    private static void Run(StoredPush[] pair, Action<int> read)
    {
        try
        {
            if (pair is [{ Bytes: >= PairedBytesMin }, { Bytes: >= PairedBytesMin }]) Parallel.For(0, 2, read);
            else
                for (var i = 0; i < pair.Length; i++) read(i);
        }
        catch (AggregateException failures)
        {
            ExceptionDispatchInfo.Throw(failures.InnerExceptions[0]);
        }
    }

    private static StoredRequest Read(LogStore store, StoredPush push, RequiredTexts required)
    {
        var request = store.Read(push);
        if (required.MayBeIn(request.Bytes)) return request;
        request.Dispose();
        return default;
    }
}
