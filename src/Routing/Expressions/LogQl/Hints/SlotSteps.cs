using System.Text;

namespace Weir.Routing.Expressions.LogQl.Hints;

internal enum StepOutcome : byte
{
    Passed,
    Rejected,

    /// <summary>Only <see cref="LogPipeline"/> can evaluate this line exactly, for example because it has invalid UTF-8
    /// or a key with spaces around it.</summary>
    Undecided,
}

/// <summary>A stage of a query that works on <see cref="LabelSlots"/>.</summary>
internal delegate StepOutcome SlotStep(ReadOnlySpan<byte> line);

/// <summary>Compiles the stages of a query into <see cref="SlotStep"/> delegates. They give the results of
/// <see cref="LogPipeline"/>, but only for the labels in <see cref="LabelSlots"/>.</summary>
internal static class SlotSteps
{
    public static bool Supports(LogStage stage) => stage is LineFilterStage or LabelFilterStage or JsonLineStage
        or LogfmtLineStage or UnwrapStage or LabelListStage;

    /// <param name="slots">Must have the <see cref="UsedLabels"/> of the stage.</param>
    public static SlotStep Create(LogStage stage, LabelSlots slots) => stage switch
    {
        LineFilterStage filter => line => filter.Filter.IsMatch(line) ? StepOutcome.Passed : StepOutcome.Rejected,
        LabelFilterStage filter => CreateFilter(Compile(filter.Filter, slots)),
        JsonLineStage { Wanted.Count: 0 } => new JsonFieldStep(slots).Run,
        JsonLineStage json => new JsonPathStep(json, slots).Run,
        LogfmtLineStage logfmt => new LogfmtStep(logfmt, slots).Run,
        UnwrapStage unwrap => CreateUnwrap(slots.Find(unwrap.Label), unwrap.Unit, slots),
        LabelListStage list => CreateKeepOrDrop(list, slots),
        _ => throw new ArgumentOutOfRangeException(nameof(stage)),
    };

    private static SlotStep CreateFilter(Func<bool> isMatch) =>
        _ => isMatch() ? StepOutcome.Passed : StepOutcome.Rejected;

    private static SlotStep CreateUnwrap(int slot, NumberUnit unit, LabelSlots slots) => _ =>
    {
        if (!slots.IsSet(slot)) return StepOutcome.Rejected;
        var isNumber = LabelFilterEvaluation.TryReadUtf8(slots[slot], unit, out var number);
        slots.Remove(slot);
        if (isNumber) slots.Number = number;
        else slots.SetError(LogPipeline.SampleError);
        return StepOutcome.Passed;
    };

    private static SlotStep CreateKeepOrDrop(LabelListStage stage, LabelSlots slots)
    {
        Func<bool>[] isNamed = [.. slots.Names.Select(name => CompileIsNamed(stage, name, slots))];
        return _ =>
        {
            for (var slot = 0; slot < isNamed.Length; slot++)
                if (isNamed[slot]() != stage.IsKeep) slots.Remove(slot);
            return StepOutcome.Passed;
        };
    }

    private static Func<bool> CompileIsNamed(LabelListStage stage, string name, LabelSlots slots)
    {
        var isAlwaysNamed = stage.Names.Contains(name) || (stage.IsKeep && name == LogPipeline.ErrorLabel);
        Func<bool>[] matchers = [.. stage.Matchers.Where(one => one.Name == name).Select(one => Compile(one, slots))];
        return () => isAlwaysNamed || Array.Exists(matchers, static isMatch => isMatch());
    }

    private static Func<bool> Compile(LabelFilter filter, LabelSlots slots) => filter switch
    {
        BothFilter both => JoinBoth(Compile(both.Left, slots), Compile(both.Right, slots)),
        EitherFilter either => JoinEither(Compile(either.Left, slots), Compile(either.Right, slots)),
        TextFilter text => Compile(text.Matcher, slots),
        NumberFilter number => CompileNumber(number, slots.Find(number.Label), slots),
        AddressFilter address => CompileAddress(address, slots.Find(address.Label), slots),
        _ => () => false,
    };

    private static Func<bool> JoinBoth(Func<bool> left, Func<bool> right) => () => left() && right();

    private static Func<bool> JoinEither(Func<bool> left, Func<bool> right) => () => left() || right();

    private static Func<bool> Compile(LabelMatcher matcher, LabelSlots slots)
    {
        var slot = slots.Find(matcher.Name);
        var value = Encoding.UTF8.GetBytes(matcher.Value);
        return matcher.Kind switch
        {
            MatchKind.Equal => () => slots[slot].SequenceEqual(value),
            MatchKind.NotEqual => () => !slots[slot].SequenceEqual(value),
            MatchKind.Regex => () => matcher.Pattern!.IsMatch(slots[slot]),
            _ => () => !matcher.Pattern!.IsMatch(slots[slot]),
        };
    }

    private static Func<bool> CompileNumber(NumberFilter filter, int slot, LabelSlots slots) => () =>
        LabelFilterEvaluation.TryReadUtf8(slots[slot], filter.Unit, out var value)
        && BinaryOperators.Compare(filter.Comparison, value, filter.Value);

    private static Func<bool> CompileAddress(AddressFilter filter, int slot, LabelSlots slots) => () =>
        !slots[slot].IsEmpty && filter.Range.IsIn(slots[slot]) != filter.IsNegated;
}
