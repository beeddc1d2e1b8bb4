using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Weir.Node.Collect.Sources.Syslog;

/// <summary>A message's sender, as label values.</summary>
/// <param name="Address">The IP address as UTF-8 text.</param>
/// <param name="Hostname">The host name in UTF-8. Empty if the address has no name, or no rule uses it.</param>
internal sealed record SyslogPeer(byte[] Address, byte[] Hostname);

/// <summary>Resolves the host names of senders.</summary>
/// <param name="lookUp">Returns an address's host name, or "" if it has none.</param>
internal sealed class SyslogPeers(Func<IPAddress, CancellationToken, Task<string>> lookUp)
{
    private static readonly TimeSpan LookUpTimeout = TimeSpan.FromSeconds(2);

    public static SyslogPeers OfSystem(TimeProvider time) => new(async (address, cancel) =>
    {
        try
        {
            return (await Dns.GetHostEntryAsync(address).WaitAsync(LookUpTimeout, time, cancel)).HostName;
        }
        catch (Exception unknown) when (unknown is SocketException or TimeoutException)
        {
            return "";
        }
    });

    /// <param name="isNamed">Whether to look up the host name, which can take up to two seconds.</param>
    public async ValueTask<SyslogPeer> FindAsync(IPAddress address, bool isNamed, CancellationToken cancel)
    {
        if (address.IsIPv4MappedToIPv6) address = address.MapToIPv4();
        var name = isNamed ? await lookUp(address, cancel) : "";
        return new SyslogPeer(Encoding.UTF8.GetBytes(address.ToString()), Encoding.UTF8.GetBytes(name));
    }
}
