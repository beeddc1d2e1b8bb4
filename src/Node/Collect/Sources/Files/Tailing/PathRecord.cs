using System.Globalization;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Protocol.Batches;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>What the next start needs to know about a followed path if its files are gone by then.</summary>
/// <param name="Ends">For each generation's sequence number, the offset up to which it was seen to have data. An end
/// that the position has reached is ignored, so the record need not be cleared.</param>
/// <param name="OldFolder">As in <see cref="PathFolder.OldFolder"/>.</param>
/// <seealso href="docs/formats/file-positions.md"/>
internal sealed record PathRecord(IReadOnlyDictionary<long, long> Ends, string? OldFolder, Label[] Labels)
{
    private const string Version = "1";
    private const string VersionWithSightings = "2";

    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;

    /// <summary>Content checksums for the generations in <see cref="Ends"/> whose position is still at offset
    /// 0.</summary>
    public IReadOnlyDictionary<long, Sighting>? Sightings { get; init; }

    /// <summary>Returns the pseudo-component under which path records are stored. They are kept apart from the
    /// component's positions, so that the format of those stays compatible.</summary>
    public static string GetComponent(string component) => $"followed {component}";

    public static SourceKey GetKey(string component, string path, int slot) =>
        FileKeys.Of(GetComponent(component), path, slot, 0);

    /// <returns>Null if there is no record, or it has another version.</returns>
    public static PathRecord? Parse(SourcePosition? position)
    {
        if (position?.Context.Split(' ')
            is not [Version or VersionWithSightings, var unread, var folder, .. var pairs]) return null;
        Dictionary<long, Sighting>? sightings = null;
        var ends = new Dictionary<long, long>();
        foreach (var pair in unread.Split(',', StringSplitOptions.RemoveEmptyEntries))
        {
            if (pair.Split(':') is not [var sequenceText, var endText, .. var seen]
                || !long.TryParse(sequenceText, Invariant, out var sequence)
                || !long.TryParse(endText, Invariant, out var end)) return null;
            ends[sequence] = end;
            if (seen is not [var offsetText, var sumText]) continue;
            if (!long.TryParse(offsetText, Invariant, out var offset) || offset <= 0
                || !uint.TryParse(sumText, Invariant, out var sum)) return null;
            (sightings ??= [])[sequence] = new(offset, new((int)Math.Min(offset, FilePlace.TailBytesMax), sum));
        }

        var labels = new List<Label>();
        foreach (var pair in pairs)
        {
            if (pair.Split('=') is not [{ Length: > 0 } name, var value]) return null;
            labels.Add(new Label(Uri.UnescapeDataString(name), Uri.UnescapeDataString(value)));
        }

        var oldFolder = folder.Length == 0 ? null : Uri.UnescapeDataString(folder);
        return new PathRecord(ends, oldFolder, [.. labels]) { Sightings = sightings };
    }

    /// <summary>Returns the saved checksum of a generation's unread content. If the record has none, as in version 1,
    /// the result has only the size.</summary>
    public Sighting GetSighting(long sequence) =>
        Sightings?.GetValueOrDefault(sequence) ?? new Sighting(Ends[sequence], default);

    public string Format()
    {
        var version = Sightings?.Count > 0 ? VersionWithSightings : Version;
        var ends = Ends.Select(end => Sightings?.GetValueOrDefault(end.Key) is { } seen
            ? string.Create(Invariant, $"{end.Key}:{end.Value}:{seen.Offset}:{seen.Tail.Crc}")
            : string.Create(Invariant, $"{end.Key}:{end.Value}"));
        var labels = Labels.Select(label => $" {Uri.EscapeDataString(label.Name)}={Uri.EscapeDataString(label.Value)}");
        return $"{version} {string.Join(',', ends)} {Uri.EscapeDataString(OldFolder ?? "")}{string.Concat(labels)}";
    }
}
