namespace Weir.Node.Sources.Push;

/// <summary>Pushes that the pipeline has although their senders were told to push again: the next push of the same
/// bytes is that repetition, and takes the place of the sender.</summary>
/// <remarks>Each is taken up once, so every push that is answered with success has lines of its own.</remarks>
internal sealed class PutOffPushes(TimeProvider time)
{
    /// <summary>Pushes remembered at the most; the oldest is forgotten first.</summary>
    public const int CountMax = 1024;

    /// <summary>A sender that has not come back for so long has given up.</summary>
    private static readonly TimeSpan AgeMax = TimeSpan.FromMinutes(10);

    private readonly LinkedList<ReceivedPush> _pushes = new(); // oldest first

    /// <summary>In the order in which they were put off.</summary>
    public IEnumerable<PushDigest> Digests => _pushes.Select(push => push.Digest);

    public void Add(ReceivedPush push)
    {
        push.PutOffAt = time.GetTimestamp();
        _pushes.AddLast(push);
        while (_pushes.Count > CountMax || time.GetElapsedTime(_pushes.First!.Value.PutOffAt) > AgeMax)
            _pushes.RemoveFirst();
    }

    /// <returns>Null: no sender of these bytes was put off.</returns>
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
