using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Routing.Configuration.Formatting;

/// <summary>A unified diff that compares the real text and shows the masked text, so a changed password appears as a
/// changed line.</summary>
internal static class ConfigurationDiff
{
    /// <summary>Follows a hunk in which a changed line looks unchanged.</summary>
    public const string HiddenChange = @"\ A hidden value has changed";

    private const int ContextLines = 3;

    /// <summary>Limits the comparison table to 8 MB. A larger changed region is shown as replaced entirely.</summary>
    private const long CellsMax = 4_000_000;

    /// <summary>Pairs the files by name.</summary>
    /// <returns>An empty string if no line differs.</returns>
    public static string Create(IEnumerable<SourceFile> before, IEnumerable<SourceFile> after)
    {
        var (old, next) = (before.ToDictionary(file => file.Name), after.ToDictionary(file => file.Name));
        return string.Concat(old.Keys.Union(next.Keys).Order(StringComparer.Ordinal)
            .SelectMany(name => Compare(old.GetValueOrDefault(name), next.GetValueOrDefault(name)))
            .Select(line => line + "\n"));
    }

    private static IEnumerable<string> Compare(SourceFile? before, SourceFile? after)
    {
        var oldText = Split(before?.Text);
        var nextText = Split(after?.Text);
        var edits = Align(oldText, nextText);
        var change = FindChange(0);
        if (change < 0) yield break;
        var (old, next) = (Mask(before), Mask(after));
        yield return $"--- {before?.Name ?? "/dev/null"}";
        yield return $"+++ {after?.Name ?? "/dev/null"}";
        while (change >= 0)
        {
            var (first, last) = (change, change);
            while ((change = FindChange(last + 1)) >= 0 && change - last <= 2 * ContextLines + 1) last = change;
            var hunk = edits[Math.Max(0, first - ContextLines)..Math.Min(edits.Count, last + 1 + ContextLines)];
            yield return $"@@ -{FormatRange(hunk[0].Old, hunk.Count(edit => edit.Sign != '+'))} "
                + $"+{FormatRange(hunk[0].Next, hunk.Count(edit => edit.Sign != '-'))} @@";
            foreach (var (sign, from, to) in hunk)
                yield return sign + (sign == '+' ? next.ElementAtOrDefault(to) : old.ElementAtOrDefault(from));
            var removed = hunk.Where(edit => edit.Sign == '-')
                .ToLookup(edit => old.ElementAtOrDefault(edit.Old), edit => oldText[edit.Old]);
            if (hunk.Exists(edit => edit.Sign == '+'
                && removed[next.ElementAtOrDefault(edit.Next)].Any(line => line != nextText[edit.Next])))
                yield return HiddenChange;
        }

        int FindChange(int from) => edits.FindIndex(from, edit => edit.Sign != ' ');
    }

    /// <summary>Finds the longest common subsequence between the common head and the common tail.</summary>
    private static List<(char Sign, int Old, int Next)> Align(string[] old, string[] next)
    {
        var head = old.AsSpan().CommonPrefixLength(next);
        var (rows, columns) = (old.Length - head, next.Length - head);
        while (rows > 0 && columns > 0 && old[head + rows - 1] == next[head + columns - 1])
            (rows, columns) = (rows - 1, columns - 1);
        var common = (long)rows * columns <= CellsMax ? new ushort[rows * columns] : null;
        for (var row = rows - 1; row >= 0 && common is not null; row--)
        {
            for (var column = columns - 1; column >= 0; column--)
            {
                common[row * columns + column] = (ushort)(old[head + row] == next[head + column]
                    ? Count(row + 1, column + 1) + 1 : Math.Max(Count(row + 1, column), Count(row, column + 1)));
            }
        }

        var edits = new List<(char, int, int)>();
        for (int from = 0, to = 0; from < old.Length || to < next.Length;)
        {
            var (row, column) = (from - head, to - head);
            if ((row < rows) == (column < columns) && old[from] == next[to]) edits.Add((' ', from++, to++));
            else if (row < rows && Count(row + 1, column) >= Count(row, column + 1)) edits.Add(('-', from++, to));
            else edits.Add(('+', from, to++));
        }
        return edits;

        int Count(int row, int column) => row < rows && column < columns ? common?[row * columns + column] ?? 0 : 0;
    }

    private static string FormatRange(int start, int count) => $"{(count == 0 ? start : start + 1)},{count}";

    private static string[] Mask(SourceFile? file) => Split(file is null ? null : RedactedText.Of(file));

    private static string[] Split(string? text) => string.IsNullOrEmpty(text) ? []
        : [.. (text.EndsWith('\n') ? text[..^1] : text).Split('\n').Select(line => line.TrimEnd('\r'))];
}
