using System.Net.Sockets;
using Weir.Node.Platform.Linux;

namespace Weir.Node.Tests.Platform.Linux;

public sealed class QuietSocketStreamTests : IDisposable
{
    private readonly string _path = Path.Combine(Path.GetTempPath(), $"weir-{Guid.NewGuid():n}.sock");
    private readonly Socket _listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);

    public QuietSocketStreamTests()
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
        var pairs = new List<(QuietSocketStream Stream, Socket Other)>();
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

    private async Task<(QuietSocketStream Stream, Socket Other)> ConnectAsync()
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(_path));
        socket.Blocking = false;
        return (new QuietSocketStream(socket), await _listener.AcceptAsync());
    }
}
