using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources;

/// <summary>A listen address, <c>host:port</c>. An empty host means all addresses.</summary>
internal sealed record ListenAddress(string Host, int Port)
{
    /// <param name="text">A host may be a name, an IPv4 address or an IPv6 address in brackets.</param>
    public static bool TryParse(string text, [NotNullWhen(true)] out ListenAddress? address)
    {
        address = null;
        var colon = text.LastIndexOf(':');
        if (colon < 0 || !ushort.TryParse(text[(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture,
            out var port)) return false;
        var host = text[..colon];
        if (host.StartsWith('[') && host.EndsWith(']')) host = host[1..^1];
        else if (host.Contains(':', StringComparison.Ordinal)) return false;
        address = new ListenAddress(host, port);
        return true;
    }

    /// <exception cref="SocketException">The host name cannot be resolved.</exception>
    public async Task<IPEndPoint> ResolveAsync(CancellationToken cancel)
    {
        if (Host.Length == 0) return new IPEndPoint(IPAddress.IPv6Any, Port);
        if (IPAddress.TryParse(Host, out var address)) return new IPEndPoint(address, Port);
        var addresses = await Dns.GetHostAddressesAsync(Host, cancel);
        // Prefer IPv4 if the name has both kinds of address, as most programs do.
        var chosen = Array.Find(addresses, one => one.AddressFamily == AddressFamily.InterNetwork) ?? addresses[0];
        return new IPEndPoint(chosen, Port);
    }

    /// <summary>Takes over the socket that systemd holds for this address, or binds one.</summary>
    /// <exception cref="SocketException">The address is in use, or does not belong to this host.</exception>
    /// <exception cref="ComponentException">The port is in use by a socket that systemd holds for a different IP
    /// address.</exception>
    public static Socket Bind(
        IPEndPoint endpoint, SocketType type, ProtocolType protocol, HandedSockets? systemd = null)
    {
        systemd ??= HandedSockets.OfProcess;
        if (systemd.Find(endpoint, type) is { } handed) return handed;
        try
        {
            return BindFirst(ListCandidates(endpoint, Socket.OSSupportsIPv6), type, protocol);
        }
        catch (SocketException failed)
        {
            if (failed.SocketErrorCode != SocketError.AddressAlreadyInUse
                || systemd.FindOther(endpoint, type) is not { } other) throw;
            var setting = type == SocketType.Stream ? "ListenStream" : "ListenDatagram";
            throw new ComponentException(ListenerFaults.SocketMismatch.Create(endpoint.ToString())
                .With("other", other.ToString()).With("setting", setting));
        }
    }

    /// <summary>Lists the addresses to try for a configured one. As in Go, both wildcards mean all addresses of both
    /// families. <c>0.0.0.0</c> still gets IPv4 if another socket has the port for IPv6.</summary>
    internal static IPEndPoint[] ListCandidates(IPEndPoint configured, bool hasIPv6)
    {
        var isIPv4Wildcard = configured.Address.Equals(IPAddress.Any);
        if (!isIPv4Wildcard && !configured.Address.Equals(IPAddress.IPv6Any)) return [configured];
        if (!hasIPv6) return [new IPEndPoint(IPAddress.Any, configured.Port)];
        return isIPv4Wildcard ? [new IPEndPoint(IPAddress.IPv6Any, configured.Port), configured] : [configured];
    }

    public override string ToString() =>
        Host.Contains(':', StringComparison.Ordinal) && !Host.StartsWith('[') ? $"[{Host}]:{Port}" : $"{Host}:{Port}";

    private static Socket BindFirst(ReadOnlySpan<IPEndPoint> candidates, SocketType type, ProtocolType protocol)
    {
        var address = candidates[0];
        var socket = new Socket(address.AddressFamily, type, protocol);
        try
        {
            if (address.Address.Equals(IPAddress.IPv6Any)) socket.DualMode = true;
            socket.Bind(address);
            // The kernel queues connections from now on, so the port is open before its listener accepts them.
            if (type == SocketType.Stream) socket.Listen();
            return socket;
        }
        catch (SocketException)
        {
            socket.Dispose();
            if (candidates.Length == 1) throw;
            return BindFirst(candidates[1..], type, protocol);
        }
    }
}
