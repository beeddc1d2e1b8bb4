using Weir.Protocol.Batches;

namespace Weir.Routing.Pipeline.Stages;

/// <summary>Caches the result of a function that depends only on an entry's labels.</summary>
/// <remarks>Thread-safe without a lock: each slot is empty or holds an immutable answer. A hash selects a pair of
/// slots. With a single slot, two of 24 streams would collide in one of four pipelines, and replace each other's answer
/// on every line.</remarks>
internal sealed class LabelSetAnswers<T>(Func<LabelSet, T> ask)
{
    /// <summary>The maximum number of cached label sets.</summary>
    public const int PlacesMax = 1024;

    private readonly Place?[] _places = new Place?[PlacesMax];

    public T Of(LabelSet labels)
    {
        var slot = (int)labels.Hash & (PlacesMax - 2);
        var newer = Volatile.Read(ref _places[slot]);
        if (newer is not null && ReferenceEquals(newer.Labels, labels)) return newer.Answer;
        var older = Volatile.Read(ref _places[slot + 1]);
        if (older is not null && ReferenceEquals(older.Labels, labels)) return older.Answer;

        var answer = ask(labels);
        if (!labels.IsListed) return answer; // the same object is unlikely to come again
        Volatile.Write(ref _places[slot + 1], newer);
        Volatile.Write(ref _places[slot], new Place(labels, answer));
        return answer;
    }

    private sealed record Place(LabelSet Labels, T Answer);
}
