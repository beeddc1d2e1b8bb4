using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>Reads the backlog in the spool without removing it.</summary>
public sealed class BacklogReader(ISpool spool)
{
    private const int FragmentsMax = 64;
    private const int BytesMax = 4 * 1024 * 1024;

    /// <param name="destination">The destination whose fragments are read. Each lane is read in order.</param>
    /// <param name="see">Called with the body of each fragment, which is a Snappy block. It must not keep the
    /// memory.</param>
    /// <exception cref="IOException">The disk failed.</exception>
    public async ValueTask ReadAsync(
        string destination, Action<ReadOnlyMemory<byte>> see, CancellationToken cancel)
    {
        foreach (var backlog in await spool.ListBacklogsAsync(cancel))
        {
            var after = backlog.Lane.Destination == destination ? backlog.FirstId - 1 : backlog.LastId;
            while (after < backlog.LastId)
            {
                var read = await spool.ReadAsync(backlog.Lane, after, FragmentsMax, BytesMax, cancel);
                if (read.Count == 0) break;
                foreach (var fragment in read)
                {
                    after = fragment.Id;
                    see(fragment.Body);
                    fragment.Release();
                }
            }
        }
    }
}
