using System.Net.Sockets;
using System.Text;
using Weir.Node.OperatingSystem.Linux;
using Weir.Support;

namespace Weir.Node.Tests.OperatingSystem.Linux;

/// <summary>What systemd hears from the service.</summary>
public sealed class ServiceManagerTests : IDisposable
{
    private readonly string _path = $"weir-notify-{Guid.NewGuid():N}";
    private readonly Socket _systemd = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);

    public ServiceManagerTests() => _systemd.Bind(new UnixDomainSocketEndPoint($"\0{_path}"));

    public void Dispose() => _systemd.Dispose();

    [Fact]
    public void It_hears_when_the_node_is_ready_and_when_it_stops()
    {
        var manager = new ServiceManager(name => name == "NOTIFY_SOCKET" ? $"@{_path}" : null, TimeProvider.System);

        manager.Ready();
        manager.Stopping();

        Assert.Equal(["READY=1", "STOPPING=1"], [Hear(), Hear()]);
    }

    [Fact]
    public async Task It_hears_a_sign_of_life_twice_in_the_time_that_it_allows()
    {
        var time = new ManualTime();
        var manager = new ServiceManager(
            name => name switch { "NOTIFY_SOCKET" => $"@{_path}", "WATCHDOG_USEC" => "60000000", _ => null }, time);
        using var stop = new CancellationTokenSource();
        var alive = manager.KeepAliveAsync(stop.Token);

        time.Advance(TimeSpan.FromSeconds(30));

        Assert.Equal("WATCHDOG=1", Hear());
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => alive);
    }

    [Fact]
    public void Without_systemd_nothing_is_sent_and_nothing_waits()
    {
        // All is there but the variable that names the socket.
        var manager = new ServiceManager(
            name => name switch { "NOTIFY_SOCKET" => null, "WATCHDOG_USEC" => "60000000", _ => $"@{_path}" },
            new ManualTime());

        manager.Ready();
        var alive = manager.KeepAliveAsync(CancellationToken.None);
        manager.Stopping();

        Assert.True(alive.IsCompletedSuccessfully);
        Assert.Equal(0, _systemd.Available);
    }

    private string Hear()
    {
        var buffer = new byte[64];
        _systemd.ReceiveTimeout = 10_000;
        return Encoding.UTF8.GetString(buffer, 0, _systemd.Receive(buffer));
    }
}
