using Weir.Protocol.Fragments;
using Weir.Routing.RabbitMq;

namespace Weir.Routing.Tests.RabbitMq;

public sealed class GivenUpFragmentsTests
{
    private const string Id = ShardFixture.Id;

    private readonly ShardNames _names = new("weir");
    private readonly GivenUpFragments _givenUp;

    public GivenUpFragmentsTests() => _givenUp = new GivenUpFragments(_names, shards: 4);

    [Fact]
    public void A_fragment_goes_back_where_it_was_and_says_that_it_may_have_been_sent()
    {
        var (queue, fields) = Return(_names.Shard(Id, 3), Fragment(parking: ""));

        Assert.Equal((_names.Shard(Id, 3), true), (queue, fields.IsResent));
    }

    [Fact]
    public void What_was_parked_goes_back_to_its_shard_for_its_endpoint_alone()
    {
        var (queue, fields) = Return(_names.Parked(Id, 3, "a", "acme"), Fragment(parking: "p"));

        var shard = ShardHash.ShardOf("n1", "acme", 0, 4);
        Assert.Equal((_names.Shard(Id, shard), "", "a"), (queue, fields.Parking, fields.Endpoint));
    }

    [Fact]
    public void A_note_goes_back_to_the_index_and_the_end_of_a_parking_nowhere()
    {
        var note = new ParkingNote(new LaneName("a", "acme"), "p", 2, 1, 1).Write("n1", new ShardId(Id, 3));

        Assert.Equal(_names.ParkedIndex(Id, 3), _givenUp.ReturnOf(_names.ParkedIndex(Id, 3), note)?.Queue);
        Assert.Null(_givenUp.ReturnOf(_names.Parked(Id, 3, 2), note));
    }

    [Fact]
    public void What_cannot_be_read_goes_back_as_it_is()
    {
        byte[] damaged = [1, 2, 3];

        var back = _givenUp.ReturnOf(_names.Shard(Id, 1), damaged);

        Assert.Equal(_names.Shard(Id, 1), back?.Queue);
        Assert.Equal(damaged, back?.Message.ToArray());
    }

    private (string Queue, FragmentFields Fields) Return(string queue, byte[] message)
    {
        var back = _givenUp.ReturnOf(queue, message);
        Assert.NotNull(back);
        Assert.True(FragmentMessage.TryRead(back.Value.Message, out var read, out _));
        return (back.Value.Queue, read.Fields);
    }

    private static byte[] Fragment(string parking) => FragmentMessage.Write(
        FragmentHeader.WithoutEntries(1),
        new FragmentFields
        {
            Node = "n1", Destination = Id, Tenant = "acme", Sequence = 7, Parking = parking, Endpoint = "a",
        },
        [1]);
}
