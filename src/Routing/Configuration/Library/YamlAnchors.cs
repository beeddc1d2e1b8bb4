using YamlDotNet.Core;

namespace Weir.Routing.Configuration.Library;

internal enum AliasOutcome
{
    Followed,
    UnknownAnchor,
    TooLarge,
    TooDeep,
}

/// <summary>The anchors of one YAML document. Limits the size and depth that aliases add: an alias costs a few bytes,
/// but the code that uses the document visits everything that it refers to.</summary>
/// <param name="depthMax">The maximum nesting of lists and maps, after expanding aliases.</param>
internal sealed class YamlAnchors<T>(int depthMax)
{
    /// <summary>The maximum number of values that aliases may add: ten for each tenant of the largest
    /// <c>tenants_file</c>.</summary>
    public const int ExpansionMax = 1_000_000;

    /// <summary>This many characters of text count as one value, so aliases add at most 64 million
    /// characters.</summary>
    private const int CharactersPerValue = 64;

    private readonly Dictionary<AnchorName, (T Value, long Size, int Height)> _anchors = [];
    private long _size; // the document's expanded size so far, in characters
    private long _expansion;
    private int _deepest; // the deepest nesting within the value that is being read

    public string TooLarge { get; } = $"aliases expand to more than {ExpansionMax} values";

    /// <summary>Starts a value that is not an alias.</summary>
    /// <returns>The argument for <see cref="End"/>.</returns>
    public (long Size, int Deepest, int Depth) Begin(int depth)
    {
        var start = (_size, _deepest, depth);
        _size += CharactersPerValue;
        _deepest = depth;
        return start;
    }

    /// <summary>Counts the text of a key or a scalar.</summary>
    public void AddText(string text) => _size += text.Length;

    public void End((long Size, int Deepest, int Depth) start, AnchorName anchor, T value)
    {
        if (!anchor.IsEmpty) _anchors[anchor] = (value, _size - start.Size, _deepest - start.Depth);
        _deepest = Math.Max(_deepest, start.Deepest);
    }

    /// <param name="value">Set if the alias is followed.</param>
    public AliasOutcome Follow(AnchorName alias, int depth, out T value)
    {
        var isKnown = _anchors.TryGetValue(alias, out var known);
        value = known.Value;
        if (!isKnown) return AliasOutcome.UnknownAnchor;
        _size += known.Size;
        _expansion += known.Size;
        _deepest = Math.Max(_deepest, depth + known.Height);
        return _expansion > (long)ExpansionMax * CharactersPerValue ? AliasOutcome.TooLarge
            : _deepest > depthMax ? AliasOutcome.TooDeep : AliasOutcome.Followed;
    }
}
