using System.Globalization;
using System.Net;
using System.Text;
using Weir.Routing.Expressions.GeoIp;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary><c>IsInCIDR</c>: whether an address is in one of some networks.</summary>
internal static class OttlNetworks
{
    private const int MappedBits = 96; // the prefix length of an IPv4-mapped IPv6 address

    public static OttlFunction Function => OttlFunction.Of<string, IPNetwork[]>(
        OttlParameter.Text("target"), new OttlParameter("networks", ReadAll), (text, networks) =>
            AddressOf(text) is { } address && Array.Exists(networks, network => network.Contains(address)));

    private static object ReadAll(object? value)
    {
        if (value is not List<object?> list) return OttlValues.Expected("a list", value);
        var networks = list.ConvertAll(Read);
        return networks.Contains(null) ? new OttlFault("expected a network such as \"10.0.0.0/8\"")
            : networks.Select(network => network!.Value).ToArray();
    }

    private static IPNetwork? Read(object? value)
    {
        if ((value as string)?.Split('/') is not [var first, var second] || AddressOf(first) is not { } address
            || !int.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out var bits)) return null;
        var bytes = address.GetAddressBytes();
        if (bytes.Length < IpAddressText.BytesMax && first.Contains(':', StringComparison.Ordinal)) bits -= MappedBits;
        if (bits < 0 || bits > bytes.Length * 8) return null;
        for (var bit = bits; bit < bytes.Length * 8; bit++) bytes[bit / 8] &= (byte)~(0x80 >> (bit % 8));
        return new IPNetwork(new IPAddress(bytes), bits);
    }

    private static IPAddress? AddressOf(string text)
    {
        Span<byte> address = stackalloc byte[IpAddressText.BytesMax];
        return IpAddressText.TryParse(Encoding.UTF8.GetBytes(text), address, out var length)
            ? new IPAddress(address[..length]) : null;
    }
}
