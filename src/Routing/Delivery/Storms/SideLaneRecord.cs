using System.Globalization;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Storms;

/// <summary>Stores the side lane of a stream as a position of its destination.</summary>
/// <seealso href="docs/formats/spool.md"/>
internal sealed record SideLaneRecord(string Destination, string Tenant, int Side, MeteredStream Stream)
{
    private const string Prefix = "side-lane 1 ";

    public SourcePosition ToPosition()
    {
        List<string> words = [Tenant];
        foreach (var (name, value) in Stream.Labels.Labels) words.AddRange([name, value]);
        return new SourcePosition(
            new SourceKey(Destination, Prefix + string.Join(' ', words.Select(Uri.EscapeDataString))), 0,
            string.Create(CultureInfo.InvariantCulture, $"{Side} {Stream.Source}"));
    }

    /// <returns>Null if the position is not a valid side lane record.</returns>
    public static SideLaneRecord? Read(SourcePosition row, LabelSets sets)
    {
        if (!row.Source.Key.StartsWith(Prefix, StringComparison.Ordinal)) return null;
        if (row.Context.Split(' ', 2) is not [var number, var source]) return null;
        if (!int.TryParse(number, CultureInfo.InvariantCulture, out var side)) return null;
        if (side is < 1 or > PartitionNumber.SidesMax) return null;

        var words = Array.ConvertAll(row.Source.Key[Prefix.Length..].Split(' '), Uri.UnescapeDataString);
        var labels = new Label[(words.Length - 1) / 2];
        for (var i = 0; i < labels.Length; i++) labels[i] = new Label(words[2 * i + 1], words[2 * i + 2]);
        return new SideLaneRecord(row.Source.Component, words[0], side, new MeteredStream(sets.Of(labels), source));
    }
}
