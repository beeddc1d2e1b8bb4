using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Tracks the lanes of hosts on a writer: which have an open call, and the last outcome of each. If a host
/// misses an outcome, it is sent again without another push. Thread-safe.</summary>
internal sealed class HostLanes
{
    // The estimated memory of an outcome without its dead letters, and of each fragment name.
    private const int OutcomeBytes = 400;
    private const int FragmentBytes = 24;

    /// <summary>How many finished fragments of a lane are remembered in addition to those of its last outcome. A host
    /// that is killed forgets its latest acknowledgements, and offers these fragments again. If it offers even older
    /// ones, it has to wait until the earlier lease on them has ended.</summary>
    private const int EarlierFragmentsMax = 64;

    private const int SideUploadsMax = 2;

    private readonly Lock _gate = new();
    private readonly Dictionary<Key, Shared> _turns = [];
    private readonly Dictionary<string, Shared> _uploads = new(StringComparer.Ordinal);
    private readonly Dictionary<Key, LinkedListNode<Remembered>> _outcomes = [];
    private readonly LinkedList<Remembered> _byAge = [];
    private long _bytes;

    /// <summary>Call it when a call begins, and dispose the result when its offer has ended.</summary>
    public Use Open(string host, Proposal proposal)
    {
        var key = new Key(host, proposal.Destination, proposal.Endpoint, proposal.Tenant, proposal.Partition);

        // On a slow link, side lanes must not use all upload slots of their host.
        var sender = proposal.IsSide ? $"{host} side" : host;
        var uploadsMax = proposal.IsSide ? SideUploadsMax : Calls.OfferLimits.UploadsMax;
        lock (_gate) return new Use(this, key, sender, Share(_turns, key, 1), Share(_uploads, sender, uploadsMax));
    }

    private static ByteGate Share<T>(Dictionary<T, Shared> all, T key, int countMax)
        where T : notnull
    {
        if (!all.TryGetValue(key, out var shared)) all[key] = shared = new Shared(new ByteGate(0, countMax));
        shared.Users++;
        return shared.Gate;
    }

    private static void Unshare<T>(Dictionary<T, Shared> all, T key)
        where T : notnull
    {
        if (--all[key].Users == 0) all.Remove(key);
    }

    private void Forget(LinkedListNode<Remembered> node)
    {
        _byAge.Remove(node);
        _outcomes.Remove(node.Value.Lane);
        _bytes -= node.Value.Bytes;
    }

    /// <summary>One call's reference to a host's lane. It orders the lane's offers, and remembers their
    /// outcomes.</summary>
    /// <param name="uploads">Limits concurrent uploads. A host has one such gate for its side lanes, and one for its
    /// other lanes.</param>
    internal sealed class Use(HostLanes lanes, Key key, string sender, ByteGate turn, ByteGate uploads) : IDisposable
    {
        private bool _hasTurn;

        public ByteGate Uploads => uploads;

        /// <summary>Waits until the lane's previous offer has ended. If that offer's call has broken, the offer ends at
        /// once, or as soon as its push in flight has ended.</summary>
        public async Task AwaitTurnAsync(CancellationToken cancel)
        {
            await turn.EnterAsync(0, cancel);
            _hasTurn = true;
        }

        /// <returns>The remembered outcome if the proposal begins with exactly the fragments that were finished last;
        /// otherwise null.</returns>
        public Outcome? Recall(Proposal proposal) =>
            Last is { } last
                && proposal.Fragments.Take(last.Finished.Length).Select(NameOf).SequenceEqual(last.Finished)
                ? Outcome.Parser.ParseFrom(last.Outcome) : null;

        /// <summary>Whether this writer has already finished all fragments of the proposal, so that no other writer has
        /// a reason to push them. Each fragment is looked up by itself, because a restarted host may group them into
        /// offers differently. Comparing with the highest finished id would be wrong: a backlog that is moved into the
        /// lane has lower ids.</summary>
        public bool HasFinished(Proposal proposal) =>
            Last is { } last && !proposal.Fragments.Select(NameOf).Except(last.Earlier.Concat(last.Finished)).Any();

        public void Remember(Proposal proposal, Outcome outcome)
        {
            if (outcome.Finished.Count == 0) return;
            FragmentName[] earlier = Last is { } last ? [.. last.Earlier, .. last.Finished] : [];
            if (earlier.Length > EarlierFragmentsMax) earlier = earlier[^EarlierFragmentsMax..];
            FragmentName[] finished = [.. proposal.Fragments.Take(outcome.Finished.Count).Select(NameOf)];
            var encoded = outcome.ToByteArray(); // encoded, it needs a tenth of the memory
            var bytes = OutcomeBytes + (earlier.Length + finished.Length) * FragmentBytes + encoded.Length;
            var remembered = new Remembered(key, earlier, finished, encoded, bytes);
            lock (lanes._gate)
            {
                if (lanes._outcomes.TryGetValue(key, out var former)) lanes.Forget(former);
                lanes._outcomes[key] = lanes._byAge.AddLast(remembered);
                for (lanes._bytes += bytes; lanes._bytes > WriterLimits.OutcomeBytesMax;)
                    lanes.Forget(lanes._byAge.First!);
            }
        }

        public void Dispose()
        {
            if (_hasTurn) turn.Exit(0);
            lock (lanes._gate)
            {
                Unshare(lanes._turns, key);
                Unshare(lanes._uploads, sender);
            }
        }

        private Remembered? Last
        {
            get
            {
                lock (lanes._gate) return lanes._outcomes.GetValueOrDefault(key)?.Value;
            }
        }

        // The name includes length and checksum, because a host whose spool was restored from a copy reuses ids.
        private static FragmentName NameOf(ProposedFragment fragment) =>
            new(fragment.Id, fragment.Length, fragment.Checksum);
    }

    internal readonly record struct Key(string Host, string Destination, string Endpoint, string Tenant, int Partition);

    private readonly record struct FragmentName(long Id, int Length, uint Checksum);

    private sealed record Remembered(
        Key Lane, FragmentName[] Earlier, FragmentName[] Finished, byte[] Outcome, int Bytes);

    private sealed class Shared(ByteGate gate)
    {
        public ByteGate Gate => gate;

        public int Users { get; set; }
    }
}
