using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.Json;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Pipeline.Stages;

/// <summary><c>stage.split_json</c> creates an entry for each element of a JSON array.</summary>
[BlockName("stage.split_json")]
public sealed record SplitJsonOptions : IStageOptions, IValidated
{
    /// <summary>The maximum number of elements, because each becomes an entry in memory. Longer arrays pass
    /// unchanged.</summary>
    public const int ElementsMax = 65_536;

    /// <summary>Extracted value to read. When it is not set, the line.</summary>
    [Argument("source")]
    public string? Source { get; init; }

    public void Validate(OptionProblems problems) => StagePatterns.CheckSource(Source, problems);

    public Stage Compile(StageCompiler compiler) => new SplitJsonStage(
        Source is null ? -1 : compiler.Slots.Add(Source), compiler.Dropped("empty_json_array"),
        compiler.Failed("split_json", "malformed"));
}

/// <summary>Turns each element of a JSON array into an entry, with the element's exact bytes and the time, labels,
/// metadata and extracted values of the original. An empty array is dropped. Other input passes unchanged.</summary>
internal sealed class SplitJsonStage(int source, DropCounter dropped, Metric failed) : Stage
{
    public override void Apply(StageBatch batch)
    {
        var (empty, malformed) = (0, 0);
        batch.StartOutput();
        foreach (var entry in batch.Live)
        {
            var isArray = batch.TryInput(entry, source, out var input)
                && batch.Text(input).TrimStart(" \t\r\n"u8) is [(byte)'[', ..];
            if (isArray && TryCount(batch.Text(input), out var count))
            {
                if (count == 0) empty++;
                else Split(batch, entry, input);
                continue;
            }

            if (isArray) malformed++;
            batch.Emit(entry);
        }

        batch.FinishOutput();
        batch.CountDropped(empty, dropped);
        if (malformed > 0) failed.Add(malformed);
    }

    /// <summary>Validates a whole array, and counts its elements.</summary>
    private static bool TryCount(ReadOnlySpan<byte> text, out int count)
    {
        count = 0;
        var elements = new JsonScanner(text, []);
        while (elements.TryElement(count == 0, out _))
            if (++count > SplitJsonOptions.ElementsMax) return false;
        return elements.EndsArray();
    }

    private static void Split(StageBatch batch, int entry, ExtractedValue input)
    {
        var at = 0;
        for (var isFirst = true;; isFirst = false)
        {
            var elements = new JsonScanner(batch.Text(input), []) { Offset = at };
            if (!elements.TryElement(isFirst, out var element)) return;
            at = elements.Offset;
            // The token of a string does not include its quotes.
            var quotes = element.Kind == JsonTokenKind.String ? 1 : 0;
            var made = batch.Copy(entry);
            ref var target = ref batch.Lines[made];
            target.LineStart = input.Start + element.Start - quotes;
            target.LineLength = element.Length + 2 * quotes;
            batch.Emit(made);
        }
    }
}
