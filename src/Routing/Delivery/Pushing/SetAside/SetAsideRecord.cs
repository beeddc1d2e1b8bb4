using System.Globalization;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.SetAside;

/// <summary>Stores the name of a set-aside series in the spool. It is encoded as a <see cref="SourcePosition"/> of the
/// destination component.</summary>
/// <seealso href="docs/formats/spool.md"/>
internal static class SetAsideRecord
{
    private const string Prefix = "set-aside";

    /// <param name="owner">The lane that leaves the series out.</param>
    public static SourcePosition Create(LaneKey owner, SetAsideStream series)
    {
        var (destination, endpoint, tenant, partition) = series.Key;
        var key = string.Create(CultureInfo.InvariantCulture,
            $"{Prefix} {partition} {Uri.EscapeDataString(endpoint)} {Uri.EscapeDataString(tenant)}");
        if (owner != series.Key.Origin) key += string.Create(CultureInfo.InvariantCulture, $" {owner.Partition}");
        return new SourcePosition(new SourceKey(destination, key), partition, series.Stream!);
    }

    /// <returns>The recorded series, grouped by the lane that leaves them out.</returns>
    public static IEnumerable<IGrouping<LaneKey, SetAsideStream>> ReadAll(IEnumerable<SourcePosition> positions) =>
        positions.Where(row => Read(row) is not null).GroupBy(ReadOwner, row => Read(row)!);

    private static LaneKey ReadOwner(SourcePosition row)
    {
        var origin = Read(row)!.Key.Origin;
        return row.Source.Key.Split(' ') is [_, _, _, _, var owner]
            && int.TryParse(owner, CultureInfo.InvariantCulture, out var partition)
            ? origin with { Partition = partition } : origin;
    }

    private static SetAsideStream? Read(SourcePosition row)
    {
        if (row.Offset >= 0 || row.Source.Key.Split(' ') is not [Prefix, _, var endpoint, var tenant, ..]) return null;
        var lane = new LaneKey(
            row.Source.Component, Uri.UnescapeDataString(endpoint), Uri.UnescapeDataString(tenant), (int)row.Offset);
        return new SetAsideStream(lane, row.Context, Lane: null);
    }
}
