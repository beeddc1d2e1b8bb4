using System.Text;
using System.Text.Unicode;
using Weir.Routing.Expressions.Json;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Expressions.LogQl.Hints;

/// <summary>Runs <c>| logfmt</c>, with or without arguments. Extracts only the pairs that are tracked in
/// <see cref="LabelSlots"/>.</summary>
internal sealed class LogfmtStep
{
    private readonly LogfmtLineStage _stage;
    private readonly LabelSlots _slots;

    /// <summary>The fields that the stage's arguments name; null if the stage has no arguments.</summary>
    private readonly Field[]? _fields;

    /// <summary>A trie of the logfmt keys to extract: those in the stage's arguments or, if there are none, all tracked
    /// label names.</summary>
    private readonly NameTree _keys;

    public LogfmtStep(LogfmtLineStage stage, LabelSlots slots)
    {
        _stage = stage;
        _slots = slots;
        string[] keys = [.. stage.Wanted.Select(one => one.Value).Distinct(StringComparer.Ordinal)];
        _keys = keys.Length == 0 ? slots.Tree : NameTree.Build(keys);
        _fields = keys.Length == 0 ? null :
        [
            .. stage.Wanted.Where(one => slots.Find(one.Key) >= 0).Select(one =>
                new Field(slots.Find(one.Key), Array.IndexOf(keys, one.Value), Encoding.UTF8.GetBytes(one.Value))),
        ];
    }

    public StepOutcome Run(ReadOnlySpan<byte> line)
    {
        foreach (var field in _fields.AsSpan())
            if (!_slots.IsGiven(field.Slot)) _slots.Set(field.Slot, [], isEscaped: false);
        var pairs = new LogfmtScanner(line);
        do
        {
            while (pairs.TryNext(out var pair))
                if (!TryTake(line, pair)) return StepOutcome.Undecided;
        }
        while (!_stage.IsStrict && pairs.TrySkipWord());
        if (_stage.IsStrict && pairs.IsMalformed) _slots.SetError(LogPipeline.LogfmtError);
        return StepOutcome.Passed;
    }

    private bool TryTake(ReadOnlySpan<byte> line, LogfmtPair pair)
    {
        if (_fields is null && _keys.Excludes(line[pair.KeyStart])) return true;
        var key = line.Slice(pair.KeyStart, pair.KeyLength);
        if (!NameTree.CanFollow(key)) return false;
        var index = _keys.FollowFirst(key)?.Index ?? -1;
        if (_fields is null)
        {
            var slot = _slots.GetTarget(index);
            var isSkipped = slot < 0 || _slots.IsSet(slot) || (pair.ValueLength == 0 && !_stage.KeepsEmpty);
            return isSkipped || TrySet(slot, line, pair);
        }

        foreach (var field in _fields)
        {
            var isNamed = field.KeyIndex == index || key.SequenceEqual(field.Key);
            if (isNamed && !TrySet(_slots.GetTarget(field.Slot), line, pair)) return false;
        }

        return true;
    }

    private bool TrySet(int slot, ReadOnlySpan<byte> line, LogfmtPair pair)
    {
        var value = line.Slice(pair.ValueStart, pair.ValueLength);
        if (!(pair.IsEscaped ? JsonLiteral.IsUnicode(value) : Utf8.IsValid(value))) return false;
        _slots.Set(slot, value, pair.IsEscaped);
        return true;
    }

    /// <param name="KeyIndex">The key's index in the trie, which matches keys by the label name that they would
    /// become.</param>
    /// <param name="Key">The key as UTF-8, for matching it exactly as it is written.</param>
    private sealed record Field(int Slot, int KeyIndex, byte[] Key);
}
