using System.Globalization;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.Patterns;

/// <summary>Prints patterns and stages. Notes go to stderr, so stdout can be piped or pasted.</summary>
internal sealed class PatternPrinter(Screen screen, TextWriter errors, bool isJson)
{
    private const string Bars = "▁▂▃▄▅▆▇█";
    private const int SecondsPerDay = 86_400;

    /// <returns>The exit code.</returns>
    public int Print(PatternsAnswer answer)
    {
        if (isJson) screen.Output.WriteLine(JsonText.Write(answer));
        else if (answer.Lines == 0) errors.WriteLine("No lines match.");
        else PrintList(answer);
        return PrintNotes(answer.Basis, answer.Lines > 0 ? ExitCodes.Done : ExitCodes.Failed);
    }

    /// <returns>The exit code.</returns>
    public int Print(StageAnswer answer)
    {
        if (isJson) screen.Output.WriteLine(JsonText.Write(answer));
        else PrintStage(answer);
        return PrintNotes(answer.Basis, ExitCodes.Done);
    }

    /// <returns>The exit code.</returns>
    public int PrintUnknown(string id, PatternBasis basis)
    {
        errors.WriteLine(Readable.Line(
            $"weir: no pattern has the id {id}: use the same filter and options as for the list that showed it"));
        return PrintNotes(basis, ExitCodes.Failed);
    }

    private void PrintList(PatternsAnswer answer)
    {
        var hasTime = answer.Basis.Seconds > 0;
        string Row(string id, string share, string bytes, string lines, string rate, string rest) =>
            Readable.Line($"{id,-10}  {share,5}  {bytes,8}  {lines,9}  {(hasTime ? $"{rate,9}  " : "")}{rest}")
                .TrimEnd();
        screen.WriteLine(
            $"{Amount.Of(answer.Lines, "line")}, {Amount.Bytes(answer.Bytes)}{DescribePeriod(answer.Basis)}");
        screen.WriteLine();
        screen.WriteLine(
            Row("ID", "SHARE", "BYTES", "LINES", "LINES/S", hasTime ? "LEVEL     TREND" : "LEVEL"), Tone.Heading);
        foreach (var one in answer.Patterns)
        {
            screen.Output.WriteLine(Row(
                one.Id, Readable.Share(one.Share), Readable.Bytes(one.Bytes), Readable.Count(one.Lines),
                one.LinesPerSecond < 0.01 ? "<0.01" : one.LinesPerSecond.ToString("0.##", CultureInfo.InvariantCulture),
                $"{one.Level,-8}  {DrawTrend(one.Trend)} {one.Change}"));
            screen.Output.WriteLine(screen.Paint($"  {Readable.Line(one.Template)}", Tone.Heading));
            var example = Readable.Line(one.Services.Count == 0
                ? $"  example: {one.Example}" : $"  example ({string.Join(", ", one.Services)}): {one.Example}");
            screen.Output.WriteLine(TextTable.Shorten(example, screen.Width ?? int.MaxValue));
        }

        if (answer.Other is { Lines: > 0 } other)
        {
            screen.Output.WriteLine(Row(
                "other", Readable.Share(other.Share), Readable.Bytes(other.Bytes), Readable.Count(other.Lines),
                "", ""));
        }

        if (screen.Width is not null) errors.WriteLine("To get a stage for a pattern, add --drop ID or --sample ID.");
    }

    /// <summary>Prints the stage. Standard output is valid Alloy syntax, because all other text is in
    /// comments.</summary>
    private void PrintStage(StageAnswer answer)
    {
        void Comment(string text) => screen.Output.WriteLine($"// {Readable.Line(text)}");
        var (effect, seconds) = (answer.Effect, answer.Basis.Seconds);
        Comment($"Saves {Amount.Of(effect.SavedLines, "line")} and {Amount.Bytes(effect.SavedBytes)}, "
            + $"{Readable.Share((double)effect.SavedBytes / Math.Max(1, effect.Bytes))} of "
            + $"{Amount.Bytes(effect.Bytes)}{DescribePeriod(answer.Basis)}."
            + (seconds > 0
                ? $" About {Amount.Bytes(effect.SavedBytes / seconds * SecondsPerDay)} a day at this rate." : ""));
        foreach (var warning in answer.Warnings) Comment($"WARNING: {warning}");
        if (answer.Warnings.Count == 0) Comment("It matched no errors and no other pattern.");
        screen.Output.WriteLine(answer.Stage);
        foreach (var one in answer.AlsoMatches)
            errors.WriteLine(Readable.Line($"Also matches {Amount.Of(one.Lines, "line")} of {one.Id}: {one.Template}"));
        foreach (var place in answer.Places ?? []) errors.WriteLine(Readable.Line(place.Advice));
        if (answer.Places is null or [])
        {
            errors.WriteLine("Add the stage at the end of the last loki.process that these lines pass. If they pass "
                + "none, put one between their source and loki.write.");
        }

        errors.WriteLine(
            $"Nothing was changed. After you edit the configuration, run {screen.Suggest("weir reload")}.");
    }

    private int PrintNotes(PatternBasis basis, int exitCode) => PrintNotes(screen, errors, basis, exitCode);

    /// <returns>The given exit code, unless the result is partial.</returns>
    public static int PrintNotes(Screen screen, TextWriter errors, PatternBasis basis, int exitCode)
    {
        foreach (var note in basis.Notes)
            errors.WriteLine(Readable.Line(screen.Caller.AddToMessage(note, NoteCommands.All)));
        foreach (var missing in basis.Searched?.Missing ?? [])
            errors.WriteLine(Readable.Line($"weir: the result is partial: {missing}"));
        return basis.Searched is { IsPartial: true } ? ExitCodes.Undecided : exitCode;
    }

    private static string DescribePeriod(PatternBasis basis) => basis.Seconds == 0 ? ""
        : $" in {Amount.Time(TimeSpan.FromSeconds(basis.Seconds))}{(basis.IsEstimate ? " (estimate)" : "")}";

    public static string DrawTrend(long[] trend)
    {
        double[] pairs = [.. trend.Chunk(2).Select(pair => pair.Sum(count => Math.Max(0d, count)))];
        return string.Concat(
            pairs.Select(count => Bars[(int)Math.Ceiling(count / Math.Max(1, pairs.Max()) * (Bars.Length - 1))]));
    }
}
