using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Pipeline.Stages;

/// <summary><c>stage.structured_metadata</c> moves extracted values and labels to structured metadata.</summary>
[BlockName("stage.structured_metadata")]
public sealed record StructuredMetadataOptions : IStageOptions, IValidated
{
    /// <summary>Maps each name in the structured metadata to the name of the extracted value or label that it is set
    /// from. If the second name is empty, the first is used.</summary>
    [Argument("values")]
    public IReadOnlyDictionary<string, string?> Values { get; init; } = new Dictionary<string, string?>();

    /// <summary>Selects all extracted values and labels whose names match this regular expression.</summary>
    [Argument("regex")]
    public string Regex { get; init; } = "";

    /// <summary>Decides what happens when a label and an extracted value have the same name but different values. If
    /// true, the extracted value becomes the metadata and the label stays, as in Promtail. Otherwise the label becomes
    /// the metadata and is removed, as in Alloy.</summary>
    [Argument("keep_differing_labels")]
    public bool KeepDifferingLabels { get; init; }

    public void Validate(OptionProblems problems)
    {
        if (Values.ContainsKey("")) problems.Add("values", "has an empty name", "specify a name");
        StagePatterns.Check("regex", Regex, problems);
        if (KeepDifferingLabels && Regex.Length > 0)
            problems.Add("regex", "is mutually exclusive with keep_differing_labels", "specify the sources in values");
    }

    public Stage Compile(StageCompiler compiler)
    {
        var sources = Values.OrderBy(pair => pair.Key, StringComparer.Ordinal)
            .Select(pair => new MetadataSource(pair.Key, string.IsNullOrEmpty(pair.Value) ? pair.Key : pair.Value))
            .ToArray();
        var slots = Array.ConvertAll(
            sources, source => (Encoding.UTF8.GetBytes(source.Name), compiler.Slots.Add(source.Source)));
        var regex = Regex.Length == 0 ? null : GoRegex.Compile(Regex);
        return KeepDifferingLabels
            ? new DifferingMetadataStage(slots, Array.ConvertAll(sources, source => MovesOf([source], null)))
            : new StructuredMetadataStage(slots, regex, MovesOf(sources, regex));

        LabelSetAnswers<LabelMove> MovesOf(MetadataSource[] taken, GoRegex? matching) =>
            new(new LabelMoves(compiler.Labels, taken, matching).Of);
    }
}

/// <summary>Moves extracted values and labels to structured metadata. A new value replaces the entry's existing pair of
/// that name, and a label wins over an extracted value. Moved labels are removed from the label set. Values without
/// text or with invalid UTF-8 are skipped.</summary>
internal sealed class StructuredMetadataStage(
    (byte[] Name, int Slot)[] sources, GoRegex? regex, LabelSetAnswers<LabelMove> moves) : Stage
{
    public override void Apply(StageBatch batch)
    {
        foreach (var entry in batch.Live)
        {
            var metadata = new MetadataAppender(batch, entry);
            foreach (var (name, slot) in sources) metadata.TrySet(name, batch.Get(entry, slot));
            if (regex is not null) TakeMatching(batch, entry, metadata);
            var moved = moves.Of(batch.Lines[entry].Labels);
            foreach (var (name, value) in moved.Taken) metadata.Set(name, value);
            batch.Lines[entry].Labels = moved.Left;
        }
    }

    private void TakeMatching(StageBatch batch, int entry, MetadataAppender metadata)
    {
        // The labels that the entry arrived with count as extracted values, until a stage extracts another value of
        // that name.
        foreach (var (name, value) in moves.Of(batch.OriginOf(entry)).Matching) metadata.Set(name, value);
        for (var slot = 0; slot < batch.Slots.Count; slot++)
        {
            var name = batch.Slots.Utf8Of(slot);
            if (regex!.IsMatch(name)) metadata.TrySet(name, batch.Get(entry, slot));
        }

        var cursor = 0;
        while (batch.NextNamed(entry, ref cursor, out var named))
        {
            if (regex!.IsMatch(batch.Lines.Bytes.Slice(named.NameStart, named.NameLength)))
                metadata.TrySet(named.NameStart, named.NameLength, named.Value);
        }
    }
}

/// <summary>Promtail's variant of the stage: an extracted value wins over a label, and the label is removed only if its
/// value equals the value that was stored.</summary>
/// <param name="moves">For each element of <paramref name="sources"/>, a cache of the label that it moves out of a
/// label set.</param>
internal sealed class DifferingMetadataStage(
    (byte[] Name, int Slot)[] sources, LabelSetAnswers<LabelMove>[] moves) : Stage
{
    public override void Apply(StageBatch batch)
    {
        foreach (var entry in batch.Live)
        {
            var metadata = new MetadataAppender(batch, entry);
            var labels = batch.Lines[entry].Labels;
            var left = labels;
            for (var i = 0; i < sources.Length; i++)
            {
                var value = batch.Get(entry, sources[i].Slot);
                var isTaken = metadata.TrySet(sources[i].Name, value);
                if (moves[i].Of(labels).Taken is not [var label]) continue;
                if (!isTaken) metadata.Set(label.Name, label.Value);
                if (!isTaken || batch.Text(value).SequenceEqual(label.Value)) left = moves[i].Of(left).Left;
            }

            batch.Lines[entry].Labels = left;
        }
    }
}

/// <param name="Name">The name in the structured metadata.</param>
/// <param name="Source">The name of the extracted value or label.</param>
internal readonly record struct MetadataSource(string Name, string Source);

/// <summary>Determines which labels of a set become structured metadata, and which remain. Thread-safe.</summary>
internal sealed class LabelMoves(LabelSets sets, MetadataSource[] sources, GoRegex? regex)
{
    public LabelMove Of(LabelSet from)
    {
        List<string> moved = [];
        List<(byte[] Name, byte[] Value)> taken = [], rest = [], matching = [];
        foreach (var label in from.Labels)
        {
            byte[]? value = null;
            var isSource = false;
            foreach (var source in sources)
            {
                if (source.Source != label.Name) continue;
                isSource = true;
                taken.Add((Encoding.UTF8.GetBytes(source.Name), value ??= Encoding.UTF8.GetBytes(label.Value)));
            }

            var isMatch = regex?.IsMatch(label.Name) == true;
            if (isMatch) matching.Add((Encoding.UTF8.GetBytes(label.Name), Encoding.UTF8.GetBytes(label.Value)));
            if (isMatch && !isSource) rest.Add(matching[^1]);
            if (isMatch || isSource) moved.Add(label.Name);
        }

        return new LabelMove(sets.Keep(from, name => !moved.Contains(name)), [.. taken, .. rest], [.. matching]);
    }
}

/// <param name="Left">The label set without the moved labels.</param>
/// <param name="Taken">The moved labels in UTF-8: first those that the sources name, then those that the regex
/// matches.</param>
/// <param name="Matching">All labels that the regex matches, in UTF-8.</param>
internal sealed record LabelMove(
    LabelSet Left, (byte[] Name, byte[] Value)[] Taken, (byte[] Name, byte[] Value)[] Matching);
