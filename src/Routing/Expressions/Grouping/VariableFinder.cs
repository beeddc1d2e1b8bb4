using System.Numerics;
using System.Runtime.InteropServices;

namespace Weir.Routing.Expressions.Grouping;

/// <summary>The positions of keywords that are really variables, as a bit set. It applies to templates whose remaining
/// keywords hash to <c>Key</c>.</summary>
internal readonly record struct Variables(ulong Key, ulong Positions);

/// <summary>Finds keywords that are in fact variables, such as user names: many patterns differ only in them.</summary>
internal sealed class VariableFinder
{
    /// <summary>A URL path with more than 1/20 of the lines of its group is not merged, so that a busy path such as a
    /// health check keeps its own pattern.</summary>
    private const int BusyPathDivisor = 20;

    /// <summary>A keyword counts as rare, and so as a likely variable, if another keyword of the same template occurs
    /// in at least this many times as many templates.</summary>
    private const int RareFactor = 16;

    /// <summary>The fewest similar patterns that are needed to merge them when the evidence is weak: they differ in a
    /// URL path segment or in several keywords, or share only one ordinary keyword.</summary>
    private const int ManyVariants = 16;

    // Approximate counts by hash. They avoid allocating a list for each of the many candidate groups with a single
    // member.
    private readonly ushort[] _counts = new ushort[1 << 18];

    /// <summary>Lists groups of patterns that differ only in variables. Groups with the fewest variables come first,
    /// and among those the largest. The caller merges each group before it takes the next.</summary>
    public IEnumerable<(Variables Variables, List<Pattern> Members)> Find(Dictionary<ulong, Pattern> patterns)
    {
        List<Candidate> candidates = [.. patterns.Values.Select(pattern => new Candidate(pattern))];
        MarkRareWords(candidates);
        Array.Clear(_counts);
        foreach (var candidate in candidates)
            foreach (var variables in candidate.ListVariables()) CountOf(variables.Key, variables.Positions)++;
        var groups = new Dictionary<Variables, List<Candidate>>();
        foreach (var candidate in candidates)
        {
            foreach (var variables in candidate.ListVariables())
            {
                if (CountOf(variables.Key, variables.Positions) + 1 >= candidate.GetVariantsMin(variables.Positions)
                    || patterns.ContainsKey(variables.Key))
                    (CollectionsMarshal.GetValueRefOrAddDefault(groups, variables, out _) ??= []).Add(candidate);
            }
        }

        // Try the groups that differ in only one word first, because their merged pattern keeps more literal text.
        foreach (var (variables, group) in groups.OrderBy(one => BitOperations.PopCount(one.Key.Positions))
            .ThenByDescending(one => one.Value.Count).ThenBy(one => one.Key.Key).ThenBy(one => one.Key.Positions))
        {
            var lines = group.Sum(one => (double)one.Pattern.Lines);
            group.RemoveAll(one => patterns.GetValueOrDefault(one.Pattern.Key) != one.Pattern
                || ((one.Paths & variables.Positions) != 0 && one.Pattern.Lines > lines / BusyPathDivisor));
            var parent = patterns.GetValueOrDefault(variables.Key);
            var variants = group.Count + (parent is null ? 0 : 1);
            if (group.Count > 0 && variants < group[0].GetVariantsMin(variables.Positions))
                group.RemoveAll(one => parent is null || !one.FillsWildcard(parent, variables.Positions));
            if (group.Count > 0) yield return (variables, group.ConvertAll(one => one.Pattern));
        }
    }

    /// <summary>Finds the keywords that never become variables, so that errors stay apart: levels, HTTP methods and
    /// status codes.</summary>
    /// <returns>The positions of those keywords, and the positions of URL path segments, as bit sets.</returns>
    public static (ulong Fixed, ulong Paths) ClassifyKeywords(ReadOnlySpan<byte> template)
    {
        var (bit, kept, paths) = (1UL, 0UL, 0UL);
        for (Template.TakePart(ref template); !template.IsEmpty; Template.TakePart(ref template), bit <<= 1)
        {
            var word = Template.TakePart(ref template);
            if (word is [(byte)'/', ..]) paths |= bit;
            else if (word.IsEmpty || Vocabulary.Find(word) == WordKind.Level || TextMasker.IsCode(word)
                || Vocabulary.IsMethod(word)) kept |= bit;
        }

        return (kept, paths);
    }

    private void MarkRareWords(List<Candidate> candidates)
    {
        ref ushort CountAt(ulong[] words, int i) => ref CountOf(words[i], (ulong)(words.Length << 8 | i));
        Array.Clear(_counts);
        foreach (var one in candidates)
            for (var i = 0; i < one.Words.Length; i++) CountAt(one.Words, i)++;
        foreach (var one in candidates)
        {
            var most = 0;
            for (var i = 0; i < one.Words.Length; i++) most = Math.Max(most, CountAt(one.Words, i));
            for (var i = 0; i < one.Words.Length; i++)
                if (CountAt(one.Words, i) * RareFactor <= most) one.Rare |= (1UL << i) & ~one.Fixed;
        }
    }

    private ref ushort CountOf(ulong hash, ulong salt) =>
        ref _counts[unchecked((hash ^ salt) * 0x9E3779B97F4A7C15) >> 46];

    private sealed class Candidate
    {
        public Candidate(Pattern pattern)
        {
            Pattern = pattern;
            Words = Template.HashKeywords(pattern.Template, stackalloc ulong[Template.KeywordsMax]).ToArray();
            (Fixed, Paths) = ClassifyKeywords(pattern.Template);
        }

        public Pattern Pattern { get; }

        public ulong[] Words { get; }

        public ulong Fixed { get; }

        public ulong Paths { get; }

        public ulong Rare { get; set; }

        public IEnumerable<Variables> ListVariables()
        {
            for (var i = 0; i < Words.Length; i++)
                if ((Fixed >> i & 1) == 0) yield return new(Template.GetKey(Words, 1UL << i), 1UL << i);
            if (BitOperations.PopCount(Rare) > 1 && BitOperations.PopCount(Rare & ~Paths) <= CountRemaining(Rare))
                yield return new(Template.GetKey(Words, Rare), Rare);
        }

        /// <summary>Returns how many patterns must differ only at these keyword positions to be merged. The fewer
        /// keywords they share, the likelier it is that they are different messages.</summary>
        public int GetVariantsMin(ulong positions) => CountRemaining(positions) switch
        {
            _ when (positions & ~Paths) == 0 => ManyVariants,
            0 => 500,
            _ when !BitOperations.IsPow2(positions) => ManyVariants,
            1 => ManyVariants,
            2 => 8,
            _ => 4,
        };

        /// <summary>Whether the word is exactly where a busier pattern has a one-word wildcard. This happens with an id
        /// that has no digit.</summary>
        public bool FillsWildcard(Pattern parent, ulong position)
        {
            if (!BitOperations.IsPow2(position) || (position & Paths) != 0 || CountRemaining(position) < 2
                || parent.Lines < Pattern.Lines) return false;
            ReadOnlySpan<byte> own = Pattern.Template, other = parent.Template;
            for (var part = 0; part < 2 * BitOperations.TrailingZeroCount(position); part++)
            {
                Template.TakePart(ref own);
                Template.TakePart(ref other);
            }

            var before = Template.TakePart(ref own);
            Template.TakePart(ref own);
            byte[] masked = [.. before, Template.AnyWord, .. Template.TakePart(ref own)];
            return Template.TakePart(ref other).SequenceEqual(masked);
        }

        private int CountRemaining(ulong positions) => Words.Length - BitOperations.PopCount(positions | Fixed | Paths);
    }
}
