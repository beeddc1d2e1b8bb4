using System.Globalization;
using System.Text;
using Weir.Node.Collect.Sources;
using Weir.Protocol.Batches;

namespace Weir.Node.Application.Switching.Takeover;

/// <summary>Writes the positions files of Promtail and Alloy.</summary>
internal static class PositionsText
{
    private const string Nothing = "positions: {}\n";

    /// <summary>Renders Promtail's positions file. If a path has several readers, the lowest offset is used, so that no
    /// line is skipped.</summary>
    /// <param name="before">Promtail's previous positions. Its entries for sources that this node does not read are
    /// kept.</param>
    /// <param name="jobs">See <see cref="JournalJobs"/>.</param>
    public static string OfPromtail(
        IEnumerable<SourcePosition> positions, LegacyPositions? before = null,
        IReadOnlyDictionary<string, string>? jobs = null)
    {
        var values = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var name in ForeignPosition.Newest(positions, jobs).GroupBy(one => one.Name, one => one.Value))
            values[name.Key] = name.MinBy(Number)!;
        foreach (var (name, value) in before?.Entries ?? []) values.TryAdd(name, value);
        return Compose(values.Select(one => $"  {Quote(one.Key)}: {Quote(one.Value)}\n"));
    }

    /// <summary>Renders Alloy's positions file for one component.</summary>
    /// <param name="positions">The positions of the component.</param>
    /// <param name="labels">The labels of the component's current targets, by <see cref="ForeignPosition.Reader"/>. The
    /// position of a file or container that is not among these targets is omitted. A journal's position needs no
    /// labels.</param>
    public static string OfAlloy(IEnumerable<SourcePosition> positions, IReadOnlyDictionary<string, string> labels) =>
        Compose(
            from one in ForeignPosition.Newest(positions)
            let isJournal = one.Reader.Length == 0
            where isJournal || labels.ContainsKey(one.Reader)
            let name = isJournal ? ForeignPosition.CursorPrefix + one.Source.Component : one.Name
            orderby name, one.Reader
            select $"  ? path: {Quote(name)}\n    labels: {Quote(isJournal ? "" : labels[one.Reader])}\n"
                + $"  : {Quote(one.Value)}\n");

    private static string Compose(IEnumerable<string> entries)
    {
        var text = new StringBuilder().AppendJoin("", entries);
        return text.Length == 0 ? Nothing : $"positions:\n{text}";
    }

    /// <summary>Parses an offset. Returns 0 for a journal cursor, which needs no ordering because each name has only
    /// one.</summary>
    private static long Number(string value) => long.TryParse(value, CultureInfo.InvariantCulture, out var n) ? n : 0;

    /// <summary>Escapes no more than YAML needs: Go's parser rejects JSON's escaped surrogate pairs.</summary>
    private static string Quote(string text) => $"\"{string.Concat(text.Select(Escape))}\"";

    private static string Escape(char letter) =>
        letter is '"' or '\\' or '\u2028' or '\u2029' or >= '\uFFFE' || char.IsControl(letter)
            ? $"\\u{(int)letter:X4}" : letter.ToString();
}
