using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Weir.Node.Platform.Http.Server;
using Weir.Protocol.Cluster;

namespace Weir.Node.Cluster.Enrolment;

/// <summary>Where a writer listens, and what it tells others.</summary>
/// <param name="Listen">For hosts and other writers: gRPC.</param>
/// <param name="Host">The name or address by which they reach it.</param>
/// <param name="Port">Likewise; another one than that of <paramref name="Listen"/> behind a mapped port.</param>
/// <param name="ActorPort">For other writers alone: Akka.</param>
internal sealed record WriterAddress(IPEndPoint Listen, string Host, int Port, int ActorPort)
{
    /// <summary>The next after that of the admin endpoint.</summary>
    public const int PortDefault = 12346;

    /// <summary>Not the next one, which is that of <c>weir serve-config</c>.</summary>
    public const int ActorPortAfter = 2;

    public string Advertised => $"{Host}:{Port}";

    /// <summary>Of the address that it listens on, or of this machine's main address if it listens on all.</summary>
    public AddressFamily Family { get; init; } = AddressFamily.InterNetwork;

    /// <summary>Whether it is <c>host:port</c>, and nothing else.</summary>
    public static bool IsOne(string address) => address.LastIndexOf(':') is > 0 and var colon
        && Uri.CheckHostName(address[..colon]) != UriHostNameType.Unknown
        && (address[0] == '[' || address.IndexOf(':', StringComparison.Ordinal) == colon)
        && address[(colon + 1)..] is [>= '1' and <= '9', ..] port && ushort.TryParse(port, out _);

    /// <summary>Adds the port where an address has none.</summary>
    /// <exception cref="EnrolmentException">It is no address.</exception>
    public static string Complete(string address, int port) => IsOne(address) ? address
        : IsOne($"{address}:{port}") ? $"{address}:{port}"
        : throw new EnrolmentException($"{address} is not an address: use the form writer-1.example.com:{PortDefault}");

    /// <exception cref="EnrolmentException">A setting is no address.</exception>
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

    /// <summary>The addresses of the interface with the default route come first.</summary>
    private static IEnumerable<IPAddress> ListOwn() => NetworkInterface.GetAllNetworkInterfaces()
        .Where(one => one.OperationalStatus is OperationalStatus.Up or OperationalStatus.Unknown)
        .Select(one => one.GetIPProperties()).OrderByDescending(one => one.GatewayAddresses.Count > 0)
        .SelectMany(one => one.UnicastAddresses.Select(unicast => unicast.Address));
}
