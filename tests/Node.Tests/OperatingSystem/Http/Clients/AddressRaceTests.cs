using System.Net;
using System.Net.Sockets;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Support;

namespace Weir.Node.Tests.OperatingSystem.Http.Clients;

/// <summary>The attempts are scripted: no socket is opened.</summary>
public sealed class AddressRaceTests
{
    private static readonly IPAddress[] Addresses =
        [IPAddress.Parse("2001:db8::1"), IPAddress.Parse("2001:db8::2"), IPAddress.Parse("192.0.2.1")];

    private readonly ManualTime _time = new();
    private readonly List<IPAddress> _tried = [];

    [Fact]
    public async Task The_other_family_wins_when_the_first_address_is_silent_and_a_late_connection_is_closed()
    {
        using MemoryStream late = new(), quick = new();
        var race = RaceAsync(async (address, cancel) =>
        {
            if (address.AddressFamily == AddressFamily.InterNetwork) return quick;
            await Task.Delay(Timeout.Infinite, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return late;
        });
        Assert.Single(_tried);

        _time.Advance(AddressRace.AttemptDelay);

        Assert.Same(quick, await race);
        Assert.Equal([Addresses[0], Addresses[2]], _tried);
        Assert.Equal((true, false), (quick.CanRead, late.CanRead));
    }

    [Fact]
    public async Task A_slow_first_address_still_wins_when_the_others_fail()
    {
        var slow = new TaskCompletionSource<Stream>();
        var race = RaceAsync((address, _) =>
        {
            if (_tried.Count == Addresses.Length) slow.SetResult(Stream.Null);
            return address.Equals(Addresses[0]) ? slow.Task : FailAsync(SocketError.ConnectionRefused);
        });

        _time.Advance(AddressRace.AttemptDelay);

        Assert.Same(Stream.Null, await race);
    }

    [Fact]
    public async Task A_failure_starts_the_next_attempt_at_once_and_a_refusal_is_reported()
    {
        var fault = await Assert.ThrowsAsync<SocketException>(() => RaceAsync((address, _) =>
            FailAsync(address.Equals(Addresses[2]) ? SocketError.ConnectionRefused : SocketError.NetworkUnreachable)));

        Assert.Equal((SocketError.ConnectionRefused, 3), (fault.SocketErrorCode, _tried.Count));
    }

    private static Task<Stream> FailAsync(SocketError error) =>
        Task.FromException<Stream>(new SocketException((int)error));

    private Task<Stream> RaceAsync(Func<IPAddress, CancellationToken, Task<Stream>> connect) =>
        AddressRace.RunAsync(Addresses, (address, cancel) =>
        {
            _tried.Add(address);
            return connect(address, cancel);
        }, _time, default).WaitAsync(Signals.Patience);
}
