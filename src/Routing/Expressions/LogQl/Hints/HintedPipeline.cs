using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Loki;

namespace Weir.Routing.Expressions.LogQl.Hints;

/// <summary>Gives the results of <see cref="LogPipeline"/>, but extracts only the fields that the query and its caller
/// use. Loki calls this parser hints.</summary>
/// <remarks>The stages at the start of the query run on <see cref="LabelSlots"/> and allocate nothing, as long as they
/// are filters, <c>json</c>, <c>logfmt</c>, <c>unwrap</c>, <c>keep</c> or <c>drop</c>. <see cref="LogPipeline"/>
/// continues from the first other stage. In two cases it runs all stages again from the start: for a line that is
/// <see cref="StepOutcome.Undecided"/>, and for a line that passes if the caller or a template needs all labels. Not
/// thread-safe. The results for a line are valid until the next line.</remarks>
internal sealed class HintedPipeline
{
    private readonly LogPipeline _general;
    private readonly LabelSlots _slots;
    private readonly SlotStep[] _steps;
    private readonly Coverage _coverage;
    private readonly int[] _wantedSlots;
    private readonly List<Label> _metadata = [];
    private readonly Dictionary<string, string> _labels = new(StringComparer.Ordinal);
    private bool _isInSlots;

    /// <param name="wanted">The labels that the caller reads from a line that passes, or null for all labels.</param>
    public HintedPipeline(LogQuery query, IReadOnlyList<string>? wanted)
    {
        var stages = query.Stages.TakeWhile(SlotSteps.Supports).ToList();
        var used = wanted is null ? null : UsedLabels.Find(query.Stages)?.Concat(wanted);
        _coverage = used is null ? Coverage.Rejections
            : stages.Count < query.Stages.Count ? Coverage.LeadingStages : Coverage.AllStages;
        if (used is null)
            stages = stages[..(stages.FindLastIndex(stage => stage is LabelFilterStage or UnwrapStage) + 1)];
        var slots = new LabelSlots(used ?? UsedLabels.Find(stages)!);
        _slots = slots;
        _steps = [.. stages.Select(stage => SlotSteps.Create(stage, slots))];
        _wantedSlots = [.. (wanted ?? []).Select(slots.Find)];
        _general = new LogPipeline(query);
    }

    /// <summary>How much of the query is evaluated on <see cref="LabelSlots"/>, without
    /// <see cref="LogPipeline"/>.</summary>
    private enum Coverage : byte { Rejections, LeadingStages, AllStages }

    /// <summary>Labels after the stages. Only the wanted ones are reliable.</summary>
    public IReadOnlyDictionary<string, string> Labels => _isInSlots ? DecodeLabels() : _general.Labels;

    /// <inheritdoc cref="LogPipeline.Number"/>
    public double Number => _isInSlots ? _slots.Number : _general.Number;

    /// <inheritdoc cref="LogPipeline.Timestamp"/>
    public long Timestamp { get; set; }

    /// <summary>Whether a label of this name can affect a result.</summary>
    public bool MayUse(string name) => _coverage == Coverage.Rejections || _slots.Find(name) >= 0;

    /// <inheritdoc cref="LogPipeline.LineOf"/>
    public ReadOnlySpan<byte> LineOf(ReadOnlySpan<byte> line) => _isInSlots ? line : _general.LineOf(line);

    /// <param name="decoded">Additional metadata, which is already decoded and has valid names. It is applied
    /// first.</param>
    /// <param name="metadata">The line's structured metadata, encoded for <see cref="MetadataReader"/>.</param>
    /// <returns>False when a filter rejects the line.</returns>
    public bool Run(LabelSet stream, ReadOnlySpan<Label> decoded, ReadOnlySpan<byte> metadata, ReadOnlySpan<byte> line)
    {
        var hasWork = _steps.Length > 0 || _coverage == Coverage.AllStages;
        var outcome = hasWork && _slots.TryBegin(stream, decoded, metadata)
            ? StepOutcome.Passed : StepOutcome.Undecided;
        for (var i = 0; i < _steps.Length && outcome == StepOutcome.Passed; i++) outcome = _steps[i](line);
        if (outcome == StepOutcome.Rejected) return false;
        _isInSlots = outcome == StepOutcome.Passed && _coverage == Coverage.AllStages;
        if (_isInSlots) return true;

        _general.Timestamp = Timestamp;
        _general.Begin(stream, DecodeMetadata(decoded, metadata));
        if (outcome == StepOutcome.Undecided || _coverage == Coverage.Rejections) return _general.RunFrom(0, line);
        _general.Number = _slots.Number;
        for (var slot = 0; slot < _slots.Names.Count; slot++)
            _general.SetLabel(_slots.Names[slot], _slots.GetText(slot));
        return _general.RunFrom(_steps.Length, line);
    }

    /// <summary>Writes a key for the wanted labels of the current line. Two lines get the same key only if those labels
    /// have the same values. Allocates nothing.</summary>
    /// <returns>The length of the key. 0 if the key does not fit, or if <see cref="LogPipeline"/> has evaluated the
    /// line; use <see cref="Labels"/> then.</returns>
    public int WriteIdentity(Span<char> target)
    {
        if (!_isInSlots) return 0;
        var length = 0;
        foreach (var slot in _wantedSlots)
        {
            var value = _slots[slot];
            if (length + 1 + value.Length > Math.Min(target.Length, char.MaxValue)) return 0;
            target[length++] = _slots.IsSet(slot) ? (char)value.Length : char.MaxValue;
            foreach (var unit in value) target[length++] = (char)unit;
        }

        return length;
    }

    private Dictionary<string, string> DecodeLabels()
    {
        _labels.Clear();
        foreach (var slot in _wantedSlots)
            if (_slots.GetText(slot) is { } text) _labels[_slots.Names[slot]] = text;
        return _labels;
    }

    private List<Label> DecodeMetadata(ReadOnlySpan<Label> decoded, ReadOnlySpan<byte> metadata)
    {
        _metadata.Clear();
        _metadata.AddRange(decoded);
        for (var pairs = new MetadataReader(metadata); pairs.Read();)
        {
            _metadata.Add(new Label(
                LineFields.NameOf(Encoding.UTF8.GetString(pairs.Name)), Encoding.UTF8.GetString(pairs.Value)));
        }

        return _metadata;
    }
}
