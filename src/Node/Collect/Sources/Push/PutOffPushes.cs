namespace Weir.Node.Collect.Sources.Push;

/// <summary>Pushes that entered the pipeline although their senders were told to retry. The next push with the same
/// bytes counts as that retry, and waits for the first attempt instead of being stored again.</summary>
/// <remarks>Each remembered push matches only one retry. If two senders push the same bytes and both get a successful
/// response, the lines have therefore been stored twice.</remarks>
internal sealed class PutOffPushes(TimeProvider time)
{
    /// <summary>Maximum number of remembered pushes. The oldest is evicted first.</summary>
    public const int CountMax = 1024;

    /// <summary>A sender that has not retried within this time is assumed to have given up.</summary>
    private static readonly TimeSpan AgeMax = TimeSpan.FromMinutes(10);

    private readonly LinkedList<ReceivedPush> _pushes = new(); // oldest first

    /// <summary>The digests of the remembered pushes, oldest first.</summary>
    public IEnumerable<PushDigest> Digests => _pushes.Select(push => push.Digest);

    public void Add(ReceivedPush push)
    {
        push.PutOffAt = time.GetTimestamp();
        _pushes.AddLast(push);
        while (_pushes.Count > CountMax || time.GetElapsedTime(_pushes.First!.Value.PutOffAt) > AgeMax)
            _pushes.RemoveFirst();
    }

    /// <returns>Null if no push with this digest awaits a retry.</returns>
    public ReceivedPush? Take(PushDigest digest)
    {
        for (var node = _pushes.First; node is not null; node = node.Next)
        {
            if (node.Value.Digest != digest) continue;
            _pushes.Remove(node);
            return time.GetElapsedTime(node.Value.PutOffAt) <= AgeMax ? node.Value : null;
        }

        return null;
    }

    public void Remove(ReceivedPush push) => _pushes.Remove(push);
}
