using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Cluster.Writers;

/// <summary>The progress of an offer's fragments on a writer, and how much of it their host has stored. Thread-safe.
/// </summary>
internal sealed class OfferProgress(Proposal proposal)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<long, FragmentName> _names =
        proposal.Fragments.ToDictionary(fragment => fragment.Id, one => new FragmentName(one.Id, one.Checksum));
    private readonly Dictionary<FragmentName, FragmentProgress> _fragments =
        ProgressRecord.Read(proposal.Progress.ToByteArray());
    private readonly Dictionary<FragmentName, FragmentProgress> _unreported = [];
    private bool _awaitsAnswer;

    /// <summary>Set when the host should hear from the writer before the next regular heartbeat.</summary>
    public Signal Due { get; } = new();

    /// <summary>Set when the host has answered a heartbeat, which confirms that it has stored the progress.</summary>
    public Signal Answered { get; } = new();

    public bool IsStored
    {
        get
        {
            lock (_gate) return _unreported.Count == 0 && !_awaitsAnswer;
        }
    }

    public FragmentProgress? Find(Fragment fragment)
    {
        lock (_gate) return _fragments.GetValueOrDefault(_names[fragment.Id]);
    }

    public void Note(Fragment fragment, FragmentProgress progress)
    {
        lock (_gate)
        {
            var name = _names[fragment.Id];
            if (_fragments.GetValueOrDefault(name)?.Ranges.SequenceEqual(progress.Ranges) == true) return;
            _fragments[name] = progress;
            if (proposal.KeepsProgress) _unreported[name] = progress;
        }
    }

    /// <summary>Takes the changes for the next message to the host.</summary>
    public ByteString TakeChanges()
    {
        lock (_gate)
        {
            if (_unreported.Count == 0) return ByteString.Empty;
            var record = ProgressRecord.Write(_unreported);
            _unreported.Clear();
            _awaitsAnswer = true;
            return UnsafeByteOperations.UnsafeWrap(record);
        }
    }

    public void NoteAnswer()
    {
        lock (_gate) _awaitsAnswer = false;
        Answered.Set();
    }
}
