using Google.Protobuf;
using Weir.Protocol.Checksums;
using Weir.Protocol.Cluster;
using Weir.Protocol.Fragments;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Tests.RabbitMq;

namespace Weir.Routing.Tests.Cluster.Offers;

/// <summary>A host that does not keep to the protocol, beside good ones whose lines share its pushes.</summary>
public sealed class HostileHostTests
{
    private static readonly Caller Hostile = new() { Id = "hostile", Name = "hostile" };

    private readonly ScriptedPushClient _endpoint = new();
    private readonly OfferFleet _fleet = new(seed: 1, hosts: 4, writers: 1) { GatherMs = 400 };
    private readonly FragmentMessage _good;

    public HostileHostTests()
    {
        _fleet.Connect = _ => [DeliveryFixture.Endpoint(_endpoint)];
        Assert.True(FragmentMessage.TryRead(new SentFragment("hostile", "", 1, 20).Message(), out _good!, out _));
    }

    public static TheoryData<string, byte[]> Damaged => new()
    {
        // A copy of 4 bytes from 8 bytes back: in a joined push, those of the host before it.
        { "not a self-contained Snappy block", [4, 0b0000_0001, 8] },
        // A stream that says it has 100 bytes: in a joined push, those of the host after it.
        { "not a complete request", [4, 3 << 2, 0x0a, 100, 0x0a, 0] },
        { "the declared length", [9, 3 << 2, 0x0a, 2, 0x0a, 0] },
    };

    [Theory]
    [MemberData(nameof(Damaged))]
    public void A_fragment_that_would_reach_into_another_goes_back_as_a_dead_letter(string fault, byte[] block)
    {
        var proposal = Propose(block);
        proposal.Fragments[0].Contents = new Contents { UncompressedLength = 4, Entries = 1 };

        var said = PlayBesideGoodHosts(call => ConverseAsync(call, proposal, block));

        var letter = Assert.Single(said.Outcome.Letters);
        Assert.Equal(DropReason.Damaged, letter.Reason);
        Assert.Contains(fault, letter.Detail);
        Assert.Equal(1, _fleet.Writers[0].Count("damaged"));
    }

    [Theory]
    [InlineData("newer_protocol")]
    [InlineData("too_large")]
    [InlineData("malformed")]
    [InlineData("checksum")]
    [InlineData("no_demand")]
    public void What_no_host_may_send_is_refused_with_a_remedy_and_counted(string reason)
    {
        var (proposal, bytes) = (Propose(_good.Payload.ToArray()), _good.Payload.ToArray());
        if (reason == "newer_protocol") proposal.Protocol++;
        if (reason == "too_large") proposal.Fragments[0].Contents.UncompressedLength = int.MaxValue;
        if (reason == "malformed") proposal.Fragments[0].Length = -1;
        if (reason == "checksum") bytes[^1]++;
        if (reason == "no_demand") bytes = [.. bytes, .. bytes];

        var said = PlayBesideGoodHosts(call => ConverseAsync(call, proposal, bytes));

        Assert.Equal(reason, said.Refusal.Reason);
        Assert.Contains("; ", said.Refusal.Text);
        Assert.Equal(1, _fleet.Writers[0].Count(reason));
    }

    [Fact]
    public void Bytes_without_a_proposal_are_refused()
    {
        var said = PlayBesideGoodHosts(async call =>
        {
            await call.SendAsync(new HostMessage { Chunk = ByteString.CopyFrom(_good.Payload.Span) }, default);
            return await call.ReceiveAsync(default);
        });

        Assert.Equal("no_demand", said.Refusal.Reason);
    }

    [Fact]
    public void A_host_cannot_send_in_the_name_of_another()
    {
        var proposal = Propose(_good.Payload.ToArray());
        proposal.RelayedFor = _fleet.Hosts[0].Caller;
        _fleet.Revoked.Add(Hostile.Id);

        var said = PlayBesideGoodHosts(call => ConverseAsync(call, proposal, _good.Payload.ToArray()));

        Assert.Equal("revoked", said.Refusal.Reason);
    }

    [Fact]
    public void A_host_that_proposes_much_and_never_sends_holds_a_few_demands_for_some_seconds()
    {
        PlayBesideGoodHosts(async first =>
        {
            for (var tenant = 0; tenant < 50; tenant++)
            {
                var proposal = Propose(_good.Payload.ToArray());
                proposal.Tenant = $"t{tenant}";
                await _fleet.Network.Open(Hostile, "writer0").SendAsync(
                    new HostMessage { Proposal = proposal }, default);
            }

            await _fleet.WaitAsync(5);
            Assert.Equal(
                OfferLimits.UploadsMax * _good.Payload.Length, _fleet.Writers[0].Intake.Context.Budget.BytesHeld);
            await _fleet.WaitAsync(120);
            return new WriterMessage();
        });

        Assert.Equal(51, _fleet.Writers[0].Count("silent"));
    }

    [Fact]
    public void Random_damage_to_a_proposal_or_its_bytes_harms_no_other_host()
    {
        PlayBesideGoodHosts(async _ =>
        {
            for (var seed = 0; seed < 300; seed++)
            {
                var random = new Random(seed);
                var bytes = Fuzz.Damage(random, _good.Payload.ToArray());
                var proposal = Propose(bytes);
                (proposal.Tenant, proposal.Fragments[0].Id) = ("hostile", seed);
                try
                {
                    if (seed % 2 == 0)
                        proposal = Proposal.Parser.ParseFrom(Fuzz.Damage(random, proposal.ToByteArray()));
                    using var call = _fleet.Network.Open(Hostile, "writer0");
                    await ConverseAsync(call, proposal, bytes);
                }
                catch (Exception refused) when (refused is InvalidProtocolBufferException or CallException)
                {
                    // gRPC would have ended the call, or the writer has.
                }
            }

            return new WriterMessage();
        });
    }

    private Proposal Propose(byte[] block) => new()
    {
        Protocol = OfferLimits.Protocol, Destination = _fleet.Destination, Endpoint = _fleet.Directory[0].Name,
        Fragments =
        {
            new ProposedFragment
            {
                Id = 1, Length = block.Length, Checksum = Crc32C.Of(block),
                Contents = FragmentFacts.Of(_good.Header).ToContents(),
            },
        },
    };

    private static async Task<WriterMessage> ConverseAsync(
        ICall<HostMessage, WriterMessage> call, Proposal proposal, byte[] bytes)
    {
        await call.SendAsync(new HostMessage { Proposal = proposal }, default);
        while (true)
        {
            var said = await call.ReceiveAsync(default);
            if (said.Demands) await call.SendAsync(new HostMessage { Chunk = ByteString.CopyFrom(bytes) }, default);
            else if (said.Heartbeat) await call.SendAsync(new HostMessage { IsAlive = true }, default);
            else if (!said.Waits) return said;
        }
    }

    /// <summary>The good hosts do not notice: their lines arrive at once, and the writer is left with
    /// nothing.</summary>
    private WriterMessage PlayBesideGoodHosts(Func<ICall<HostMessage, WriterMessage>, Task<WriterMessage>> hostile)
    {
        WriterMessage? said = null;
        _fleet.Play(async () =>
        {
            foreach (var host in _fleet.Hosts) host.Write(2);
            await _fleet.WaitAsync(0.1);
            var call = _fleet.Network.Open(Hostile, "writer0");
            var acting = hostile(call);
            Assert.InRange((await _fleet.DeliveredAsync()).TotalSeconds, 0, 1);
            said = await acting;
            call.Dispose();
            await _fleet.WaitAsync(20);
        });

        Assert.Equal(
            from host in _fleet.Hosts from line in Enumerable.Range(0, 2) select $"{host.Id}:{line}",
            _endpoint.Pushes.SelectMany(push => push.Entries).Where(entry => entry.Stream.StartsWith("{host="))
                .Select(entry => entry.Line).Order());
        Assert.Equal(0, _fleet.Writers[0].Intake.Context.Budget.BytesHeld);
        return said!;
    }
}
