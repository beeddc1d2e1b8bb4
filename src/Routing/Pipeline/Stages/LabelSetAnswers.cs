using Weir.Protocol.Batches;

namespace Weir.Routing.Pipeline.Stages;

/// <summary>Caches the result of a function that depends only on an entry's labels.</summary>
/// <remarks>Thread-safe. The cache has <see cref="PlacesMax"/> slots, and works like that of
/// <see cref="LabelTransitions"/>.</remarks>
internal sealed class LabelSetAnswers<T>(Func<LabelSet, T> ask)
{
    /// <summary>The maximum number of cached label sets.</summary>
    public const int PlacesMax = 1024;

    private readonly Place?[] _places = new Place?[PlacesMax];

    public T Of(LabelSet labels)
    {
        ref var place = ref _places[(int)labels.Hash & (PlacesMax - 1)];
        var known = Volatile.Read(ref place);
        if (known is not null && ReferenceEquals(known.Labels, labels)) return known.Answer;
        var answer = ask(labels);
        Volatile.Write(ref place, new Place(labels, answer));
        return answer;
    }

    private sealed record Place(LabelSet Labels, T Answer);
}
