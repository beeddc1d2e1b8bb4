using System.Globalization;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Writers;

/// <summary>Stores the name of a set-aside series as a position of its destination.</summary>
/// <seealso href="docs/formats/spool.md"/>
internal static class SetAsideRecord
{
    private const string Prefix = "set-aside";

    public static SourcePosition Create(SetAsideStream series)
    {
        var (destination, endpoint, tenant, partition) = series.Key;
        var key = string.Create(CultureInfo.InvariantCulture,
            $"{Prefix} {partition} {Uri.EscapeDataString(endpoint)} {Uri.EscapeDataString(tenant)}");
        return new SourcePosition(new SourceKey(destination, key), partition, series.Stream!);
    }

    /// <returns>The recorded series, grouped by their ordinary lane.</returns>
    public static IEnumerable<IGrouping<LaneKey, SetAsideStream>> ReadAll(IEnumerable<SourcePosition> positions) =>
        positions.Select(Read).OfType<SetAsideStream>().GroupBy(series => series.Key.Origin);

    private static SetAsideStream? Read(SourcePosition row)
    {
        if (row.Offset >= 0 || row.Source.Key.Split(' ') is not [Prefix, _, var endpoint, var tenant]) return null;
        var lane = new LaneKey(
            row.Source.Component, Uri.UnescapeDataString(endpoint), Uri.UnescapeDataString(tenant), (int)row.Offset);
        return new SetAsideStream(lane, row.Context, Lane: null);
    }
}
