namespace Weir.Routing.RabbitMq;

/// <summary>Estimates the backlog in a lane's own broker queues (see <see cref="LaneParking"/>), in messages and bytes.
/// The broker reports only the number of messages, so their size is the average of those that were written and read.
/// Thread-safe.</summary>
internal sealed class ParkedBacklog(ShardLane lane)
{
    private readonly Lock _gate = new();
    private long _seen;
    private long _seenBytes;
    private long _unread;

    /// <summary>Records that a message was put into a parked queue.</summary>
    public void Put(int bytes) => See(bytes, unread: 1);

    /// <summary>Records that a message was read from a parked queue. The lane itself counts it from now on.</summary>
    public void Read(int bytes) => See(bytes, unread: -1);

    /// <summary>Replaces the number of unread messages with the broker's count.</summary>
    public void Count(long unread)
    {
        lock (_gate)
        {
            _unread = unread;
            Show();
        }
    }

    private void See(int bytes, int unread)
    {
        lock (_gate)
        {
            _seen++;
            _seenBytes += bytes;
            _unread = Math.Max(_unread + unread, 0);
            Show();
        }
    }

    private void Show() => lane.NoteParked(_unread, _seen == 0 ? 0 : _unread * _seenBytes / _seen);
}
