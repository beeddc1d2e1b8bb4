using System.Globalization;
using System.Net.Sockets;
using System.Text;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>Reports the service's state to systemd with <c>sd_notify</c>. Without systemd, it does nothing.</summary>
/// <remarks>https://www.freedesktop.org/software/systemd/man/latest/sd_notify.html</remarks>
internal sealed class ServiceManager(Func<string, string?> variable, TimeProvider time)
{
    private readonly string? _path = variable("NOTIFY_SOCKET");

    /// <summary>Whether systemd runs this process as a service that reports its state.</summary>
    public bool IsPresent => !string.IsNullOrEmpty(_path);

    /// <summary>Makes the URL of the API the unit's status text, where commands look for it.</summary>
    public void PublishAddress(Uri address) => Send($"STATUS={address}");

    public void Ready() => Send("READY=1");

    public void Stopping() => Send("STOPPING=1");

    /// <summary>Pings systemd's watchdog twice as often as the unit's <c>WatchdogSec</c> requires. Returns at once if
    /// the unit has no watchdog.</summary>
    public async Task KeepAliveAsync(CancellationToken stop)
    {
        if (_path is null || !long.TryParse(variable("WATCHDOG_USEC"), CultureInfo.InvariantCulture, out var limit)
            || limit <= 0) return;
        using var timer = new PeriodicTimer(TimeSpan.FromMicroseconds(limit / 2), time);
        while (await timer.WaitForNextTickAsync(stop)) Send("WATCHDOG=1");
    }

    private void Send(string state)
    {
        if (string.IsNullOrEmpty(_path)) return;
        using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        try
        {
            // "@" stands for the zero byte of an abstract address.
            socket.SendTo(Encoding.UTF8.GetBytes(state), new UnixDomainSocketEndPoint(
                _path[0] == '@' ? $"\0{_path[1..]}" : _path));
        }
        catch (SocketException)
        {
            // Ignore the failure: systemd may be restarting, and expects no notification meanwhile.
        }
    }
}
