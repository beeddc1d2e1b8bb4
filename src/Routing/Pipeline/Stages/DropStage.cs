using System.Text;
using Weir.Protocol.Collections;
using Weir.Protocol.Time;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Pipeline.Stages;

/// <summary><c>stage.drop</c> drops and counts lines that meet all given conditions.</summary>
[BlockName("stage.drop")]
public sealed record DropOptions : IStageOptions, IValidated
{
    /// <summary>Reason in the metric that counts dropped lines.</summary>
    [Argument("drop_counter_reason")]
    public string Reason { get; init; } = "drop_stage";

    /// <summary>Names of the extracted values to test, separated by commas. When it is empty, the line is tested.
    /// Without <c>value</c> and <c>expression</c>, the condition is that all of these values exist.</summary>
    [Argument("source")]
    public string Source { get; init; } = "";

    /// <summary>Text that the values of <c>source</c>, joined with <c>separator</c>, have to equal.</summary>
    [Argument("value")]
    public string Value { get; init; } = "";

    /// <summary>Text with which the values are joined when <c>source</c> names several.</summary>
    [Argument("separator")]
    public string Separator { get; init; } = ";";

    /// <summary>Regular expression that the values of <c>source</c>, joined with <c>separator</c>, have to match.
    /// Without <c>source</c>, the line has to match.</summary>
    [Argument("expression")]
    public string Expression { get; init; } = "";

    /// <summary>The entry has to be older than this.</summary>
    [Argument("older_than")]
    public TimeSpan OlderThan { get; init; }

    /// <summary>The line has to be longer than this.</summary>
    [Argument("longer_than")]
    public ByteSize LongerThan { get; init; }

    public void Validate(OptionProblems problems)
    {
        if (Source.Length == 0 && Expression.Length == 0 && OlderThan == TimeSpan.Zero && LongerThan.Bytes == 0)
        {
            problems.AddToBlock("has no condition",
                "set at least one of source, expression, older_than and longer_than");
        }

        if (Value.Length > 0 && Expression.Length > 0)
            problems.Add("value", "conflicts with expression", "keep one of the two");
        if (Value.Length > 0 && Source.Length == 0)
            problems.Add("value", "requires a source", "specify the extracted value to compare: source = \"…\"");
        StagePatterns.WarnOfTemplate("expression", Expression, problems);
        StagePatterns.Check("expression", Expression, problems);
    }

    public Stage Compile(StageCompiler compiler) => new DropStage(
        [.. Source.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(compiler.Slots.Add)],
        Encoding.UTF8.GetBytes(Separator.Length == 0 ? ";" : Separator),
        Value.Length == 0 ? null : Encoding.UTF8.GetBytes(Value),
        Expression.Length == 0 ? null : GoRegex.Compile(Expression),
        UnixNanoseconds.Of(OlderThan),
        LongerThan.Bytes,
        compiler.Dropped(Reason.Length == 0 ? "drop_stage" : Reason));
}

/// <param name="sources">The slots of the extracted values to test. Empty to test the line.</param>
/// <param name="value">The value that the sources must equal. Null if there is no such condition.</param>
/// <param name="olderThan">Nanoseconds; 0 for no such condition.</param>
/// <param name="longerThan">Bytes; 0 for no such condition.</param>
internal sealed class DropStage(
    int[] sources, byte[] separator, byte[]? value, GoRegex? expression, long olderThan, long longerThan,
    DropCounter dropped) : Stage
{
    public override void Apply(StageBatch batch)
    {
        var live = batch.Live;
        var kept = 0;
        foreach (var entry in live)
            if (!Drops(batch, entry)) live[kept++] = entry;
        batch.Truncate(kept, dropped);
    }

    private bool Drops(StageBatch batch, int entry)
    {
        ref readonly var at = ref batch.Lines[entry];
        if (longerThan > 0 && at.LineLength <= longerThan) return false;
        if (olderThan > 0 && at.Timestamp >= batch.Now - olderThan) return false;
        if (sources.Length == 0) return expression is null || expression.IsMatch(batch.Lines.Line(at));
        if (expression is null && value is null) return HasAll(batch, entry);
        if (sources.Length > 1) return MatchesJoined(batch, entry);
        var only = batch.Get(entry, sources[0]);
        // A missing source counts as an empty string. A source that exists without text never matches.
        return only.HasText ? Matches(batch.Text(only)) : !only.Exists && Matches([]);
    }

    private bool HasAll(StageBatch batch, int entry)
    {
        foreach (var slot in sources)
            if (!batch.Get(entry, slot).Exists) return false;
        return true;
    }

    private bool MatchesJoined(StageBatch batch, int entry)
    {
        var length = 0;
        foreach (var slot in sources)
        {
            var part = batch.Get(entry, slot);
            if (part.Exists && !part.HasText) return false;
            length += part.Length + separator.Length;
        }

        var joined = BufferPool.Rent(length);
        var written = 0;
        var first = true;
        foreach (var slot in sources)
        {
            var part = batch.Get(entry, slot);
            if (!part.HasText) continue;
            if (!first)
            {
                separator.CopyTo(joined, written);
                written += separator.Length;
            }

            first = false;
            batch.Text(part).CopyTo(joined.AsSpan(written));
            written += part.Length;
        }

        var matches = Matches(joined.AsSpan(0, written));
        BufferPool.Return(joined);
        return matches;
    }

    private bool Matches(ReadOnlySpan<byte> text) =>
        value is null ? expression!.IsMatch(text) : text.SequenceEqual(value);
}
