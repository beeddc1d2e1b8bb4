using Weir.Protocol.Fragments;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

/// <summary>A fragment from a queue. When all its lanes have released it, the message is acknowledged.</summary>
internal sealed class ShardMessage : Fragment
{
    private readonly BrokerMessage _message;
    private readonly IBrokerSession _session;
    private readonly Holdings _holdings;
    private readonly HandoverNotes _ledger;
    private int _further;

    /// <param name="id">Increases in the order in which messages arrive at this owner.</param>
    /// <param name="since">When the message arrived (<see cref="TimeProvider.GetTimestamp"/>).</param>
    public ShardMessage(
        long id, BrokerMessage message, FragmentMessage content, IBrokerSession session, Holdings holdings,
        HandoverNotes ledger, long since)
        : base(KeyOf(content.Fields), [], FragmentFacts.Of(content.Header), content.Payload)
    {
        Id = id;
        _message = message;
        _session = session;
        _holdings = holdings;
        _ledger = ledger;
        var fields = content.Fields;
        (Source, Hour) = (fields.Source, fields.Hour);
        Account = AccountOf(fields);
        Content = content;
        Since = since;
        holdings.Add(message.Body.Length);
    }

    public FragmentMessage Content { get; }

    public long Since { get; }

    /// <summary>Whether the fragment may have been sent before, with an unknown outcome.</summary>
    public bool IsInDoubt => _message.IsRedelivered || Content.Fields.IsResent;

    /// <summary>Sets how many endpoints must receive the fragment. Call it before any lane gets the fragment.</summary>
    public void OweTo(int endpoints) => _further = Math.Max(endpoints - 1, 0);

    /// <returns>The number of endpoints beyond the first. Later calls return 0, so that the ledger counts them
    /// once.</returns>
    public int TakeFurther() => Interlocked.Exchange(ref _further, 0);

    /// <summary>Use instead of the last release to leave the message unacknowledged, so that it returns to its queue
    /// when the session ends.</summary>
    public void Forget() => _holdings.Remove(_message.Body.Length);

    protected override void GiveBack()
    {
        _ledger.Released(this);
        _holdings.Remove(_message.Body.Length);
        _session.Acknowledge(_message);
    }

    /// <summary>Hashes the source, node and hour of a fragment into its ledger account number. After a push, that
    /// number matches a dead letter to the fragment that its lines came from. Returns 0 if the fragment has no ledger
    /// hour.</summary>
    private static long AccountOf(FragmentFields fields) => fields.Hour == 0 ? 0
        : ((long)string.GetHashCode(fields.Source, StringComparison.Ordinal) << 32)
            ^ string.GetHashCode(fields.Reader + fields.Node, StringComparison.Ordinal) ^ (fields.Hour << 40);

    private static FragmentKey KeyOf(FragmentFields fields) => new(fields.Destination, fields.Tenant, fields.Partition);
}

/// <summary>Counts the fragments that a shard's owner holds, and their bytes. Thread-safe.</summary>
internal sealed class Holdings
{
    private long _bytes;
    private long _count;

    public long Bytes => Volatile.Read(ref _bytes);

    public long Count => Volatile.Read(ref _count);

    public void Add(int bytes)
    {
        Interlocked.Add(ref _bytes, bytes);
        Interlocked.Increment(ref _count);
    }

    public void Remove(int bytes)
    {
        Interlocked.Add(ref _bytes, -bytes);
        Interlocked.Decrement(ref _count);
    }
}
