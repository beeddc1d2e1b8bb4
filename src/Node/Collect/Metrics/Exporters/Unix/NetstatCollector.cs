using System.Text;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects network protocol counters from <c>/proc/net/netstat</c>, <c>snmp</c> and <c>snmp6</c>.</summary>
internal sealed class NetstatCollector : ICollector
{
    private const int FieldBytesMax = 256;

    private readonly HostPaths _host;
    private readonly NamedFamilies _families;
    private readonly byte[] _field = new byte[FieldBytesMax];

    public NetstatCollector(HostPaths host, NetstatOptions options)
    {
        var filter = new NameFilter(options.Fields, "");
        _host = host;
        _families = new NamedFamilies(field => filter.Takes(field) ? Create(field) : null);
    }

    public bool Collect(HostFiles files, FamilyPage page)
    {
        var isThere = files.TryReadLines($"{_host.Net}/netstat", out var lines);
        AddPairs(lines, page);
        isThere &= files.TryReadLines($"{_host.Net}/snmp", out lines);
        AddPairs(lines, page);
        // The snmp6 file is missing if IPv6 is disabled.
        if (files.TryReadLines($"{_host.Net}/snmp6", out lines)) AddVersion6(lines, page);
        return isThere;
    }

    private static Family Create(string field) => Family.Untyped(
        $"node_netstat_{field}", $"Statistic {field.Replace("_", "", StringComparison.Ordinal)}.");

    /// <summary>Parses <c>netstat</c> or <c>snmp</c>. Each protocol has a line of field names followed by a line of
    /// values, and both start with the protocol's name.</summary>
    private void AddPairs(TextFields lines, FamilyPage page)
    {
        while (lines.TryTakeLine(out var names))
        {
            var protocol = names.TakeUntil((byte)':');
            if (!lines.TryTakeLine(out var values) || !values.TakeUntil((byte)':').SequenceEqual(protocol))
                throw new InvalidDataException($"values of {Encoding.UTF8.GetString(protocol)} are missing");
            for (var name = names.Take(); !name.IsEmpty; name = names.Take())
            {
                var value = values.TakeNumber();
                if (Find(protocol, name) is { } family) page.Add(family, value);
            }
        }
    }

    /// <summary>Parses <c>snmp6</c>, which has one field per line. <c>Udp6InErrors</c> is the field InErrors of
    /// Udp6.</summary>
    private void AddVersion6(TextFields lines, FamilyPage page)
    {
        while (lines.TryTakeLine(out var line))
        {
            var name = line.Take();
            var end = name.IndexOf((byte)'6') + 1;
            if (end > 0 && Find(name[..end], name[end..]) is { } family) page.Add(family, line.TakeNumber());
        }
    }

    private Family? Find(ReadOnlySpan<byte> protocol, ReadOnlySpan<byte> name)
    {
        if (protocol.Length + 1 + name.Length > FieldBytesMax) return null;
        protocol.CopyTo(_field);
        _field[protocol.Length] = (byte)'_';
        name.CopyTo(_field.AsSpan(protocol.Length + 1));
        return _families.Of(_field.AsSpan(0, protocol.Length + 1 + name.Length));
    }
}
