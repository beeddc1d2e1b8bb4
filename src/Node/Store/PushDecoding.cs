using System.Runtime.ExceptionServices;
using Weir.Node.Store.Indexing;

namespace Weir.Node.Store;

/// <summary>Decodes the pushes that a query has to read. That is most of what a search for a substring costs, so large
/// ones are decoded two at a time.</summary>
internal static class PushDecoding
{
    /// <summary>A smaller push is decoded before another thread has woken.</summary>
    private const int PairedBytesMin = 64 * 1024;

    /// <summary>Pushes that are decoded before the first of them is used. At the end of each round one thread waits
    /// for the other.</summary>
    private const int RoundMax = 8;

    private static readonly ParallelOptions TwoAtATime = new() { MaxDegreeOfParallelism = 2 };

    /// <returns>In their order, those that may have the texts. A request is valid until the next one is
    /// taken.</returns>
    public static IEnumerable<(StoredPush Push, StoredRequest Request)> Decode(
        this LogStore store, IEnumerable<StoredPush> pushes, RequiredTexts required)
    {
        using var next = pushes.GetEnumerator();
        for (var size = 2; Take(next, size) is { Count: > 0 } round;)
        {
            var requests = new StoredRequest[round.Count];
            try
            {
                Run(round, i => requests[i] = Read(store, round[i], required));
                // Rounds grow only while nothing is found: what is found takes memory, and may end the query.
                size = requests.All(request => request.Bytes.IsEmpty) ? Math.Min(2 * size, RoundMax) : 2;
                for (var i = 0; i < round.Count; i++)
                    if (!requests[i].Bytes.IsEmpty) yield return (round[i], requests[i]);
            }
            finally
            {
                foreach (var request in requests) request.Dispose();
            }
        }
    }

    private static List<StoredPush> Take(IEnumerator<StoredPush> next, int count)
    {
        var taken = new List<StoredPush>(count);
        while (taken.Count < count && next.MoveNext()) taken.Add(next.Current);
        return taken;
    }

    private static void Run(List<StoredPush> round, Action<int> read)
    {
        try
        {
            if (round.Count(push => push.Bytes >= PairedBytesMin) > 1) Parallel.For(0, round.Count, TwoAtATime, read);
            else
                for (var i = 0; i < round.Count; i++) read(i);
        }
        catch (AggregateException failures)
        {
            ExceptionDispatchInfo.Throw(failures.InnerExceptions[0]);
        }
    }

    private static StoredRequest Read(LogStore store, StoredPush push, RequiredTexts required)
    {
        var request = store.Read(push);
        if (required.MayBeIn(request.Bytes)
            || (required.ReadsPlainText && store.Index.Find(push) is not { HasEscapes: false })) return request;
        request.Dispose();
        return default;
    }
}
