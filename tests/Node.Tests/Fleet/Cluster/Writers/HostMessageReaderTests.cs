using System.Buffers;
using Google.Protobuf;
using Weir.Node.Fleet.Cluster.Writers;
using Weir.Protocol.Cluster;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.Cluster.Writers;

public sealed class HostMessageReaderTests
{
    [Fact]
    public void It_reads_and_refuses_what_the_generated_parser_does() => Fuzz.Run(5_000, random =>
    {
        // Of two messages in a row, the last one counts.
        byte[] bytes = [.. Enumerable.Range(0, random.Next(3)).SelectMany(_ => Choose(random).ToByteArray())];
        if (random.Next(2) == 0) bytes = Fuzz.Damage(random, bytes);

        Assert.Equal(
            OrNull(() => HostMessage.Parser.ParseFrom(bytes.AsSpan())),
            OrNull(() => HostMessageReader.Parse(new ReadOnlySequence<byte>(bytes)).Message));
    });

    [Fact]
    public void A_chunk_leaves_no_garbage_of_its_size()
    {
        var bytes = new HostMessage { Chunk = ByteString.CopyFrom(new byte[64 * 1024]) }.ToByteArray();
        var length = 0;

        var allocated = Allocations.CountBytes(() =>
        {
            var received = HostMessageReader.Parse(new ReadOnlySequence<byte>(bytes));
            length = received.Message.Chunk.Length;
            ArrayPool<byte>.Shared.Return(received.Rented!);
        });

        Assert.InRange(allocated, 0, 1024);
        Assert.Equal(64 * 1024, length);
    }

    private static HostMessage Choose(Random random) => random.Next(4) switch
    {
        0 => new HostMessage { IsAlive = true },
        1 => new HostMessage { Proposal = new Proposal { Protocol = 1, Tenant = "acme" } },
        _ => new HostMessage { Chunk = ByteString.CopyFrom(Fuzz.Bytes(random, 300)) },
    };

    private static HostMessage? OrNull(Func<HostMessage> parse)
    {
        try
        {
            return parse();
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
