namespace Weir.Node.Collect.Sources.Kafka;

/// <summary>Limits the messages per loop iteration to what the pipeline accepts in about <paramref name="target"/>.
/// With a slow pipeline, offsets then advance steadily, and a rebalance or a stop has little to wait for.</summary>
internal sealed class ReadWindow(TimeSpan target)
{
    private const int MessagesFirst = 32;
    private const int MessagesMax = 4096;

    public int Messages { get; private set; } = MessagesFirst;

    /// <param name="read">The number of messages read in the last iteration.</param>
    /// <param name="blocked">How long the pipeline took to accept them.</param>
    public void Adjust(int read, TimeSpan blocked)
    {
        if (read > 0 && blocked > target) Messages = Math.Max(1, (int)(read * (target / blocked)));
        else if (read == Messages && blocked < target / 2) Messages = Math.Min(MessagesMax, Messages * 2);
    }
}
