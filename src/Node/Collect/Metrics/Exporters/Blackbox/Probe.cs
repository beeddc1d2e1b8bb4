using System.Net;
using System.Net.Sockets;
using Weir.Protocol.Checksums;

namespace Weir.Node.Collect.Metrics.Exporters.Blackbox;

/// <summary>One probe of one target, with its metrics and its failure reason.</summary>
/// <param name="target">The target's address, as configured.</param>
internal sealed class Probe(string target, FamilyPage page, TimeProvider time)
{
    private static readonly Family LookupTime = Family.Gauge(
        "probe_dns_lookup_time_seconds", "Returns the time taken for probe dns lookup in seconds");

    private static readonly Family Protocol = Family.Gauge(
        "probe_ip_protocol", "Specifies whether probe ip protocol is IP4 or IP6");

    private static readonly Family AddressHash = Family.Gauge("probe_ip_addr_hash",
        "Specifies the hash of IP address. It's useful to detect if the IP address changes.");

    private static readonly Family DueToPattern = Family.Gauge(
        "probe_failed_due_to_regex", "Indicates if probe failed due to regex");

    public string Target => target;

    public FamilyPage Page => page;

    /// <summary>Why the probe failed, or "" if it has not failed.</summary>
    public string Problem { get; private set; } = "";

    /// <summary>The earliest expiry among the server's certificates, or null if it presented none.</summary>
    public DateTimeOffset? ExpiresAt { get; set; }

    /// <summary>The total validity period of the certificate that expires first.</summary>
    public TimeSpan Lifetime { get; set; }

    public long Now => time.GetTimestamp();

    public double SecondsSince(long start) => time.GetElapsedTime(start).TotalSeconds;

    /// <returns>Always false, so that a prober can return the result.</returns>
    public bool Fail(string problem)
    {
        Problem = problem;
        return false;
    }

    /// <summary>Records whether the response failed a regular expression check.</summary>
    /// <param name="problem">The failure reason, or "" if the checks passed.</param>
    /// <returns>Whether the checks passed.</returns>
    public bool PassesPatterns(string problem)
    {
        page.Add(DueToPattern, problem.Length > 0 ? 1 : 0);
        return problem.Length == 0 || Fail(problem);
    }

    /// <summary>Resolves a host, and chooses the address to probe.</summary>
    /// <returns>The address and the duration of the lookup. If there is no address, it is null, and the probe has
    /// failed.</returns>
    public async ValueTask<(IPAddress? Address, double Seconds)> ResolveAsync(
        string host, ProbeRoute route, CancellationToken cancel)
    {
        var started = Now;
        IPAddress? chosen = null;
        try
        {
            var all = await Dns.GetHostAddressesAsync(host.Trim('[', ']'), cancel);
            var preferred = route.Preferred == ProbeProtocol.Ip4
                ? AddressFamily.InterNetwork : AddressFamily.InterNetworkV6;
            chosen = all.FirstOrDefault(address => address.AddressFamily == preferred);
            if (chosen is null && route.FallsBack) chosen = all.FirstOrDefault();
            if (chosen is null) Fail($"{host} has no address for the preferred IP protocol");
        }
        catch (SocketException fault)
        {
            Fail($"{host}: {fault.Message}");
        }

        var seconds = SecondsSince(started);
        page.Add(LookupTime, seconds);
        page.Add(Protocol, chosen is null ? 0 : chosen.AddressFamily == AddressFamily.InterNetwork ? 4 : 6);
        page.Add(AddressHash, chosen is null ? 0 : HashOf(chosen));
        return (chosen, seconds);
    }

    /// <summary>Opens a connection, from the module's source address if it has one.</summary>
    /// <exception cref="SocketException">The connection failed.</exception>
    public static async ValueTask<Socket> ConnectAsync(
        IPEndPoint to, ProbeRoute route, ProtocolType protocol, CancellationToken cancel)
    {
        var isStream = protocol == ProtocolType.Tcp;
        var socket = new Socket(to.AddressFamily, isStream ? SocketType.Stream : SocketType.Dgram, protocol);
        var isOpen = false;
        try
        {
            if (IPAddress.TryParse(route.Source, out var source)) socket.Bind(new IPEndPoint(source, 0));
            await socket.ConnectAsync(to, cancel);
            isOpen = true;
            return socket;
        }
        finally
        {
            if (!isOpen) socket.Dispose();
        }
    }

    /// <summary>Computes the 32-bit FNV-1a hash of an IP address in its 16-byte form, which is how Go stores
    /// addresses.</summary>
    private static uint HashOf(IPAddress address) => Fnv1a.Add32(Fnv1a.Start32, address.MapToIPv6().GetAddressBytes());
}
