using System.Buffers;
using System.Text;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Pipeline.Stages;

/// <summary><c>stage.luhn</c> redacts numbers with a valid check digit, such as those of payment cards.</summary>
[BlockName("stage.luhn")]
public sealed record LuhnOptions : IStageOptions, IValidated
{
    private const string DefaultReplacement = "**REDACTED**";

    // The number of digits of the shortest payment card numbers.
    private const int DefaultLengthMin = 13;

    /// <summary>Text that replaces the number.</summary>
    [Argument("replacement")]
    public string Replacement { get; init; } = DefaultReplacement;

    /// <summary>Extracted value to read. When it is not set, the line is read. If the value is a string, it replaces
    /// the line, even when nothing in it was redacted.</summary>
    [Argument("source")]
    public string? Source { get; init; }

    /// <summary>Minimum number of digits.</summary>
    [Argument("min_length")]
    public int LengthMin { get; init; } = DefaultLengthMin;

    /// <summary>Characters that may appear between the digits.</summary>
    [Argument("delimiters")]
    public string Delimiters { get; init; } = "";

    /// <summary>
    /// Numbers that this regular expression matches completely are not redacted, for example ids that look like card
    /// numbers.
    /// </summary>
    [Argument("skip_regex")]
    public string SkipRegex { get; init; } = "";

    public void Validate(OptionProblems problems)
    {
        StagePatterns.CheckSource(Source, problems);
        StagePatterns.Check("skip_regex", SkipRegex, problems);
    }

    public Stage Compile(StageCompiler compiler) => new LuhnStage(
        Source is null ? -1 : compiler.Slots.Add(Source),
        Encoding.UTF8.GetBytes(Replacement.Length == 0 ? DefaultReplacement : Replacement),
        new LuhnFinder(LengthMin < 1 ? DefaultLengthMin : LengthMin, Delimiters),
        SkipRegex.Length == 0 ? null : GoRegex.Compile(SkipRegex));
}

/// <summary>Redacts the numbers that pass the Luhn check. If the source is not a string, the line is left
/// unchanged.</summary>
internal sealed class LuhnStage(int source, byte[] replacement, LuhnFinder finder, GoRegex? skips) : Stage
{
    // Each number takes three offsets: its start, its end, and the start of the delimiter that is kept.
    private const int PlacesEach = 3;

    public override void Apply(StageBatch batch)
    {
        var found = ArrayPool<int>.Shared.Rent(64);
        var bounds = skips is null ? [] : ArrayPool<int>.Shared.Rent(skips.BoundsEach);
        foreach (var entry in batch.Live)
        {
            if (!batch.TryInput(entry, source, out var input) || input.Kind != ExtractedKind.String) continue;
            var count = Find(batch.Text(input), bounds, ref found);
            if (count > 0) input = Redact(batch, input, found.AsSpan(0, count));
            ref var target = ref batch.Lines[entry];
            target.LineStart = input.Start;
            target.LineLength = input.Length;
        }

        ArrayPool<int>.Shared.Return(found);
        if (skips is not null) ArrayPool<int>.Shared.Return(bounds);
    }

    /// <summary>Finds the numbers to redact, except those that a match of <c>skip_regex</c> covers
    /// completely.</summary>
    private int Find(ReadOnlySpan<byte> text, int[] bounds, ref int[] found)
    {
        var (count, at) = (0, 0);
        if (!finder.TryFind(text, ref at, out var number)) return 0;
        if (skips is null)
        {
            do Add(number, ref count, ref found);
            while (finder.TryFind(text, ref at, out number));
            return count;
        }

        var match = bounds.AsSpan(0, skips.BoundsEach);
        using var search = skips.Search(text);
        var isMatch = search.TryNext(match);
        do
        {
            while (isMatch && match[1] <= number.Start) isMatch = search.TryNext(match);
            var isSkipped = isMatch && match[0] <= number.Start && number.DigitsEnd <= match[1];
            if (!isSkipped) Add(number, ref count, ref found);
        }
        while (finder.TryFind(text, ref at, out number));

        return count;
    }

    private static void Add(LuhnNumber number, ref int count, ref int[] found)
    {
        if (found.Length < count + PlacesEach)
        {
            var grown = ArrayPool<int>.Shared.Rent(found.Length * 2);
            found.AsSpan(0, count).CopyTo(grown);
            ArrayPool<int>.Shared.Return(found);
            found = grown;
        }

        (found[count], found[count + 1], found[count + 2]) = (number.Start, number.End, number.KeptFrom);
        count += PlacesEach;
    }

    private ExtractedValue Redact(StageBatch batch, ExtractedValue input, ReadOnlySpan<int> found)
    {
        var lines = batch.Lines;
        var start = lines.BytesUsed;
        var kept = 0;
        for (var i = 0; i < found.Length; i += PlacesEach)
        {
            lines.Append(batch.Text(input)[kept..found[i]]);
            lines.Append(replacement);
            lines.Append(batch.Text(input)[found[i + 2]..found[i + 1]]);
            kept = found[i + 1];
        }

        lines.Append(batch.Text(input)[kept..]);
        return ExtractedValue.Text(start, lines.BytesUsed - start);
    }
}

/// <param name="Start">The offset of the first digit.</param>
/// <param name="DigitsEnd">The offset after the last digit.</param>
/// <param name="End">The offset after the last digit and any delimiters that follow it.</param>
/// <param name="KeptFrom">The text from this offset to <paramref name="End"/> is kept. Of several delimiters after a
/// number, only the last is kept, as in Alloy.</param>
internal readonly record struct LuhnNumber(int Start, int DigitsEnd, int End, int KeptFrom);

/// <summary>Finds numbers whose check digit is right.</summary>
internal sealed class LuhnFinder(int lengthMin, string delimiters)
{
    private readonly Rune[] _delimiters = [.. delimiters.EnumerateRunes()];

    /// <summary>Finds the next number with a valid check digit.</summary>
    /// <param name="at">The offset at which the search starts. It is advanced to where the next search should
    /// start.</param>
    public bool TryFind(ReadOnlySpan<byte> text, ref int at, out LuhnNumber number)
    {
        number = default;
        while (at < text.Length)
        {
            Decode(text[at..], out var rune, out var length);
            if (Rune.IsDigit(rune))
            {
                if (TryNumber(text, ref at, out number)) return true;
            }
            else at += length;
        }

        return false;
    }

    private bool TryNumber(ReadOnlySpan<byte> text, ref int at, out LuhnNumber number)
    {
        var check = new LuhnCheck();
        var start = at;
        var digitsEnd = at;
        var keptFrom = -1;
        while (at < text.Length)
        {
            Decode(text[at..], out var rune, out var length);
            if (Rune.IsDigit(rune))
            {
                check.Take(rune, length);
                digitsEnd = at + length;
                keptFrom = -1;
            }
            else if (_delimiters.AsSpan().Contains(rune)) keptFrom = at;
            else break;
            at += length;
        }

        number = new LuhnNumber(start, digitsEnd, at, keptFrom < 0 ? at : keptFrom);
        return check.Bytes >= lengthMin && check.IsRight;
    }

    private static void Decode(ReadOnlySpan<byte> text, out Rune rune, out int length)
    {
        if (text[0] < 0x80) (rune, length) = (new Rune(text[0]), 1);
        else if (Rune.DecodeFromUtf8(text, out rune, out length) != OperationStatus.Done) length = 1;
    }

    /// <summary>Computes the Luhn checksum from left to right. The algorithm doubles every second digit from the right,
    /// so both possible sums are kept, and swapped at each digit.</summary>
    private struct LuhnCheck
    {
        private ulong _value;
        private int _sum;
        private int _otherSum;
        private bool _isTooLong;

        /// <summary>The length of the digits in bytes, which is how Alloy measures a number.</summary>
        public int Bytes { get; private set; }

        /// <summary>Whether the check digit is valid. False also for numbers that exceed a signed 64-bit integer, and
        /// for non-ASCII digits.</summary>
        public readonly bool IsRight => !_isTooLong && _value <= long.MaxValue && _sum % 10 == 0;

        public void Take(Rune rune, int length)
        {
            Bytes += length;
            var digit = rune.Value - '0';
            if (digit is < 0 or > 9 || _value > (ulong.MaxValue - 9) / 10)
            {
                _isTooLong = true;
                return;
            }

            _value = _value * 10 + (ulong)digit;
            var doubled = digit * 2 > 9 ? digit * 2 - 9 : digit * 2;
            (_sum, _otherSum) = (_otherSum + digit, _sum + doubled);
        }
    }
}
