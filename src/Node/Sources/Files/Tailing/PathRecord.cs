using System.Globalization;
using Weir.Protocol.Batches;

namespace Weir.Node.Sources.Files.Tailing;

/// <summary>What the next start needs to know about a followed path if its files are gone by then.</summary>
/// <param name="Ends">By the sequence of a generation: the offset up to which it was seen to have data. An end that the
/// position has reached means nothing, so the record need not be cleared.</param>
/// <param name="OldFolder">As in <see cref="PathFolder.OldFolder"/>.</param>
/// <seealso href="docs/formats/file-positions.md"/>
internal sealed record PathRecord(IReadOnlyDictionary<long, long> Ends, string? OldFolder, Label[] Labels)
{
    private const string Version = "1";

    /// <summary>Records are kept apart from the component's positions, which keep their released format.</summary>
    public static string GetComponent(string component) => $"followed {component}";

    public static SourceKey GetKey(string component, string path, int slot) =>
        FileKeys.Of(GetComponent(component), path, slot, 0);

    /// <returns>Null if there is no record, or it has another version.</returns>
    public static PathRecord? Parse(SourcePosition? position)
    {
        if (position?.Context.Split(' ') is not [Version, var unread, var folder, .. var pairs]) return null;
        var ends = new Dictionary<long, long>();
        foreach (var pair in unread.Split(',', StringSplitOptions.RemoveEmptyEntries))
        {
            if (pair.Split(':') is not [var sequenceText, var endText]
                || !long.TryParse(sequenceText, CultureInfo.InvariantCulture, out var sequence)
                || !long.TryParse(endText, CultureInfo.InvariantCulture, out var end)) return null;
            ends[sequence] = end;
        }

        var labels = new List<Label>();
        foreach (var pair in pairs)
        {
            if (pair.Split('=') is not [{ Length: > 0 } name, var value]) return null;
            labels.Add(new Label(Uri.UnescapeDataString(name), Uri.UnescapeDataString(value)));
        }

        return new PathRecord(ends, folder.Length == 0 ? null : Uri.UnescapeDataString(folder), [.. labels]);
    }

    public string Format()
    {
        var ends = Ends.Select(end => string.Create(CultureInfo.InvariantCulture, $"{end.Key}:{end.Value}"));
        var labels = Labels.Select(label => $" {Uri.EscapeDataString(label.Name)}={Uri.EscapeDataString(label.Value)}");
        return $"{Version} {string.Join(',', ends)} {Uri.EscapeDataString(OldFolder ?? "")}{string.Concat(labels)}";
    }
}
