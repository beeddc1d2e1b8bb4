using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Committing;

/// <summary>Holds the acknowledgements and dead letters of finished pushes until the spool has stored them.</summary>
internal sealed class PendingAcknowledgements
{
    private readonly List<Acknowledgement> _taken = [];

    /// <summary>Dead letters, with the fragments that are finished once the letters are stored.</summary>
    private readonly List<(IReadOnlyList<Acknowledgement> Acknowledged, IReadOnlyList<DeadLetter> Letters)> _refused =
        [];

    public bool IsEmpty => _taken.Count + _refused.Count == 0;

    public bool HasLetters => _refused.Count > 0;

    /// <summary>The next smallest transaction that can be committed alone: first all acknowledgements without dead
    /// letters, then each rejected push separately. Null if nothing is left.</summary>
    public SpoolTransaction? First => _taken.Count > 0 ? new SpoolTransaction { Acknowledged = _taken }
        : _refused is [var (acknowledged, letters), ..]
            ? new SpoolTransaction { Acknowledged = acknowledged, DeadLetters = letters } : null;

    public void Add(IReadOnlyList<Acknowledgement> acknowledged, IReadOnlyList<DeadLetter> letters)
    {
        if (letters.Count > 0) _refused.Add((acknowledged, letters));
        else _taken.AddRange(acknowledged);
    }

    public void MoveTo(PendingAcknowledgements other)
    {
        other._taken.AddRange(_taken);
        other._refused.AddRange(_refused);
        Clear();
    }

    public SpoolTransaction AddTo(SpoolTransaction transaction) => _refused.Count == 0
        ? transaction with { Acknowledged = _taken }
        : transaction with
        {
            Acknowledged = [.. _taken, .. _refused.SelectMany(refusal => refusal.Acknowledged)],
            DeadLetters = [.. _refused.SelectMany(refusal => refusal.Letters)],
        };

    public void RemoveFirst()
    {
        if (_taken.Count > 0) _taken.Clear();
        else _refused.RemoveAt(0);
    }

    public void Clear()
    {
        _taken.Clear();
        _refused.Clear();
    }
}
