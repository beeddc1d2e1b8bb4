using System.Net;
using System.Net.Sockets;
using Weir.Node.OperatingSystem.Sockets;
using Weir.Routing.Foundation.Loops;
using Weir.Support;

namespace Weir.Node.Tests.OperatingSystem.Sockets;

public sealed class PacedSocketStreamTests : IDisposable
{
    private readonly ManualTime _time = new();
    private readonly string _path = Path.Combine(Path.GetTempPath(), $"weir-{Guid.NewGuid():n}.sock");
    private readonly Socket _listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);

    public PacedSocketStreamTests()
    {
        _listener.Bind(new UnixDomainSocketEndPoint(_path));
        _listener.Listen();
    }

    public void Dispose()
    {
        _listener.Dispose();
        File.Delete(_path);
    }

    [Fact]
    public async Task What_comes_is_read_then_and_later_and_so_is_the_end()
    {
        var (stream, other) = await ConnectAsync();
        await using (stream)
        {
            var buffer = new byte[16];
            for (var i = 0; i < 100; i++)
            {
                var reading = stream.ReadAsync(buffer);
                Assert.False(reading.IsCompleted);
                other.Send([(byte)i, 1]);
                Assert.Equal(2, await reading);
                Assert.Equal(i, buffer[0]);
                other.Send([3]);
                Assert.Equal(0, await stream.ReadAsync(Memory<byte>.Empty)); // waits and takes nothing
                Assert.Equal(1, await stream.ReadAsync(buffer));
            }

            var last = stream.ReadAsync(buffer);
            other.Dispose();
            Assert.Equal(0, await last);
        }
    }

    [Fact]
    public async Task More_than_the_socket_holds_is_written_as_it_is_read()
    {
        var (stream, other) = await ConnectAsync();
        await using (stream)
        using (other)
        {
            var sent = new byte[3_000_000];
            new Random(1).NextBytes(sent);
            var writing = stream.WriteAsync(sent);
            var received = new byte[sent.Length];
            await using var reader = new NetworkStream(other);
            await reader.ReadExactlyAsync(received);
            await writing;

            Assert.Equal(sent, received);
        }
    }

    [Fact]
    public async Task Who_waits_learns_that_the_stream_is_closed_and_that_he_is_called_off()
    {
        var (stream, other) = await ConnectAsync();
        using (other)
        {
            using var stop = new CancellationTokenSource();
            var calledOff = stream.ReadAsync(new byte[1], stop.Token);
            await stop.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await calledOff);

            var waiting = stream.ReadAsync(new byte[1]);
            await stream.DisposeAsync();
            await Assert.ThrowsAsync<IOException>(async () => await waiting);
            await Assert.ThrowsAsync<IOException>(() => stream.ReadAsync(new byte[1]).AsTask());
        }
    }

    [Fact]
    public async Task A_hundred_streams_wait_at_once_and_each_gets_its_own()
    {
        var pairs = new List<(PacedSocketStream Stream, Socket Other)>();
        for (var i = 0; i < 100; i++) pairs.Add(await ConnectAsync());
        var buffers = pairs.Select(_ => new byte[8]).ToList();
        var reads = pairs.Select((pair, i) => pair.Stream.ReadAsync(buffers[i]).AsTask()).ToList();
        for (var i = 0; i < pairs.Count; i += 2) pairs[i].Other.Send([(byte)i]);

        Assert.All(await Task.WhenAll(reads.Where((_, i) => i % 2 == 0)), read => Assert.Equal(1, read));
        Assert.Equal(Enumerable.Range(0, 100).Where(i => i % 2 == 0), buffers.Where((_, i) => i % 2 == 0)
            .Select(buffer => (int)buffer[0]));
        Assert.DoesNotContain(reads.Where((_, i) => i % 2 == 1), read => read.IsCompleted);
        foreach (var (stream, other) in pairs)
        {
            await stream.DisposeAsync();
            other.Dispose();
        }

        foreach (var read in reads.Where((_, i) => i % 2 == 1)) await Assert.ThrowsAsync<IOException>(() => read);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Single_lines_wait_for_the_tick_and_after_a_quiet_time_no_timer_runs(bool isTcp)
    {
        var (stream, other) = await ConnectPausedAsync(isTcp);
        await using (stream)
        using (other)
        {
            var reading = BeginPause(stream);
            other.Send([1]);
            await Task.WhenAny(reading, Task.Delay(50));
            other.Send([2]);
            _time.AdvanceToNext();
            Assert.Equal(2, await reading);

            _time.Advance(ReadPace.QuietTime);
            var first = stream.ReadAsync(new byte[16]).AsTask();
            Assert.Null(_time.NextDue);
            other.Send([3]);
            Assert.Equal(1, await first.WaitAsync(Signals.Patience));
        }
    }

    [Fact]
    public async Task A_burst_over_tcp_ends_a_pause_even_if_the_senders_buffer_is_small()
    {
        var (stream, other) = await ConnectPausedAsync(isTcp: true);
        await using (stream)
        using (other)
        {
            other.SendBufferSize = 4096;
            var sent = new byte[2_000_000];
            var reading = BeginPause(stream, 2 * PacedSocketStream.TcpFullBytes);
            var sending = other.SendAsync(sent);

            await stream.ReadExactlyAsync(new byte[sent.Length - await reading]).AsTask().WaitAsync(Signals.Patience);
            Assert.Equal(sent.Length, await sending);
        }
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    public async Task A_close_or_a_reset_ends_a_pause_and_the_data_before_it_is_read(bool isTcp, bool isReset)
    {
        var (stream, other) = await ConnectPausedAsync(isTcp);
        await using (stream)
        {
            var reading = BeginPause(stream);
            other.Send([1, 2, 3]);
            if (isReset) other.LingerState = new LingerOption(enable: true, seconds: 0);
            other.Dispose();

            Assert.Equal(3, await reading);
            var end = stream.ReadAsync(Memory<byte>.Empty).AsTask();
            if (isReset) await Assert.ThrowsAsync<IOException>(() => end);
            else Assert.Equal(0, await end);
        }
    }

    [Fact]
    public async Task A_close_also_ends_a_pause_that_follows_another()
    {
        var (stream, other) = await ConnectPausedAsync(isTcp: false);
        await using (stream)
        {
            var first = BeginPause(stream);
            other.Send([1]);
            _time.AdvanceToNext();
            Assert.Equal(1, await first);

            var second = BeginPause(stream);
            other.Dispose();

            Assert.Equal(0, await second);
        }
    }

    [Fact]
    public async Task A_request_ends_a_pause()
    {
        var (stream, other) = await ConnectPausedAsync(isTcp: true);
        await using (stream)
        using (other)
        {
            var reading = BeginPause(stream);

            await stream.WriteAsync(new byte[100]);
            other.Send([1]);

            Assert.Equal(1, await reading);
        }
    }

    [Fact]
    public async Task A_refused_connection_is_reported_as_such()
    {
        using var closed = CreateTcpSocket();
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));

        var failure = await Assert.ThrowsAsync<SocketException>(() => ConnectTcpAsync(closed.LocalEndPoint!));

        Assert.Equal(SocketError.ConnectionRefused, failure.SocketErrorCode);
    }

    private static Socket CreateTcpSocket() =>
        new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };

    private async Task<(PacedSocketStream Stream, Socket Other)> ConnectAsync()
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(_path));
        return (new PacedSocketStream(socket, ReadTick.For(_time)), await _listener.AcceptAsync());
    }

    private Task<PacedSocketStream> ConnectTcpAsync(EndPoint target) => PacedSocketStream.ConnectAsync(
        CreateTcpSocket(), (IPEndPoint)target, ReadTick.For(_time), CancellationToken.None);

    /// <returns>A connection on which the next read that finds no data pauses.</returns>
    private async Task<(PacedSocketStream Stream, Socket Other)> ConnectPausedAsync(bool isTcp)
    {
        using var listener = CreateTcpSocket();
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        var (stream, other) = isTcp
            ? (await ConnectTcpAsync(listener.LocalEndPoint!), await listener.AcceptAsync())
            : await ConnectAsync();
        for (var i = 0; i < 5; i++)
        {
            var reading = stream.ReadAsync(new byte[1]);
            _time.Advance(Pauses.LineGap);
            other.Send([1]);
            Assert.Equal(1, await reading);
        }

        return (stream, other);
    }

    private Task<int> BeginPause(PacedSocketStream stream, int bytes = 16)
    {
        var reading = stream.ReadAsync(new byte[bytes]).AsTask();
        Assert.True(_time.IsPausing());
        return reading.WaitAsync(Signals.Patience);
    }
}
