using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Cluster;

namespace Weir.Node.Fleet.Cluster.Enrolment;

/// <summary>The address on which a writer listens, and the address that it advertises.</summary>
/// <param name="Listen">The gRPC listener for hosts and other writers.</param>
/// <param name="Host">The name or IP address by which other nodes reach the writer.</param>
/// <param name="Port">The advertised port. With port mapping, it differs from the port of
/// <paramref name="Listen"/>.</param>
/// <param name="ActorPort">The Akka port, which only other writers use.</param>
internal sealed record WriterAddress(IPEndPoint Listen, string Host, int Port, int ActorPort)
{
    /// <summary>The port after the admin endpoint's default port.</summary>
    public const int PortDefault = 12346;

    /// <summary>The default offset of the actor port from the listen port. It is not 1, because <c>weir
    /// serve-config</c> uses that port.</summary>
    public const int ActorPortAfter = 2;

    public string Advertised => $"{Host}:{Port}";

    /// <summary>The family of the listen address, or of this machine's main address if the writer listens on all
    /// addresses.</summary>
    public AddressFamily Family { get; init; } = AddressFamily.InterNetwork;

    /// <summary>Whether the address has exactly the form <c>host:port</c>.</summary>
    public static bool IsOne(string address) => address.LastIndexOf(':') is > 0 and var colon
        && Uri.CheckHostName(address[..colon]) != UriHostNameType.Unknown
        && (address[0] == '[' || address.IndexOf(':', StringComparison.Ordinal) == colon)
        && address[(colon + 1)..] is [>= '1' and <= '9', ..] port && ushort.TryParse(port, out _);

    /// <summary>Appends the port if the address has none.</summary>
    /// <exception cref="EnrolmentException">The address is invalid.</exception>
    public static string Complete(string address, int port) => IsOne(address) ? address
        : IsOne($"{address}:{port}") ? $"{address}:{port}"
        : throw new EnrolmentException($"{address} is not an address: use the form writer-1.example.com:{PortDefault}");

    /// <exception cref="EnrolmentException">The listen or advertise address is invalid.</exception>
    public static WriterAddress Of(StoredMembership settings)
    {
        var text = settings.ListenAddress.Length > 0 ? settings.ListenAddress : $":{PortDefault}";
        if (!ListenEndpoint.TryParse(text, IPAddress.Any, out var listen)
            || listen.Port is 0 or > ushort.MaxValue - ActorPortAfter)
            throw new EnrolmentException(
                $"--cluster.listen-addr {text} is not an address: use the form :{PortDefault}");
        var isAny = listen.Address.Equals(IPAddress.Any) || listen.Address.Equals(IPAddress.IPv6Any);
        var own = isAny ? ChooseOwn(ListOwn()) : listen.Address;
        if (isAny && own.AddressFamily == AddressFamily.InterNetworkV6) listen.Address = IPAddress.IPv6Any;
        var advertised = settings.AdvertiseAddress.Length > 0 ? Complete(settings.AdvertiseAddress, listen.Port)
            : new IPEndPoint(own, listen.Port).ToString();
        var colon = advertised.LastIndexOf(':');
        return new WriterAddress(
            listen, advertised[..colon], ushort.Parse(advertised[(colon + 1)..], null),
            settings.ActorPort > 0 ? settings.ActorPort : listen.Port + ActorPortAfter) { Family = own.AddressFamily };
    }

    /// <summary>Chooses the first address that other machines can reach, and prefers IPv4.</summary>
    public static IPAddress ChooseOwn(IEnumerable<IPAddress> own) => own
        .Where(one => !IPAddress.IsLoopback(one) && !one.IsIPv6LinkLocal)
        .OrderBy(one => one.AddressFamily != AddressFamily.InterNetwork).FirstOrDefault(IPAddress.Loopback);

    /// <summary>Lists this machine's addresses. Those of interfaces with a gateway come first.</summary>
    private static IEnumerable<IPAddress> ListOwn() => NetworkInterface.GetAllNetworkInterfaces()
        .Where(one => one.OperationalStatus is OperationalStatus.Up or OperationalStatus.Unknown)
        .Select(one => one.GetIPProperties()).OrderByDescending(one => one.GatewayAddresses.Count > 0)
        .SelectMany(one => one.UnicastAddresses.Select(unicast => unicast.Address));
}
