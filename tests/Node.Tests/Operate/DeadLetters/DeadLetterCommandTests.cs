using System.Text;
using Weir.Node.Fleet.Cluster;
using Weir.Node.Operate.DeadLetters;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Node.Tests.Fleet.Cluster;
using Weir.Node.Tests.Fleet.RabbitMq;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.RabbitMq;
using Weir.Support;

namespace Weir.Node.Tests.Operate.DeadLetters;

public sealed class DeadLetterCommandTests : OperatorTrial
{
    [Theory]
    [InlineData(DropReason.Unconfirmed, "n", true)]
    [InlineData(DropReason.Unconfirmed, "y", false)]
    [InlineData(DropReason.Unconfirmed, null, false)]
    [InlineData(DropReason.IngesterError, "n", false)]
    public async Task Only_a_resend_that_can_duplicate_asks_a_person(string reason, string? typed, bool isDeclined)
    {
        var stored = new StoredDeadLetter(1, Letter());
        var letter = DeadLetterAnswer.Of("node", stored) with { Reason = reason, Entries = 1 };
        using var person = typed is null ? null : new StringReader(typed);

        var refusal = await Record.ExceptionAsync(
            () => DeadLettersCommand.WarnOfDuplicatesAsync([letter], person, TextWriter.Null, default));

        Assert.Equal(isDeclined, refusal is not null);
    }

    [Fact]
    public void Letters_with_several_causes_are_summed_up_by_code()
    {
        var old = DeadLetterAnswer.Of("node", new(1, Letter())) with { Detail = "timestamp too old", Entries = 3 };
        var limited = old with { Reason = DropReason.StreamLimitReached };

        DeadLettersCommand.PrintCauses([limited, old, limited], Screen.Of(Output));

        Assert.Matches(@"rejected.stream_limit: 6 .*\nrejected.too_old: 3 ", Output.ToString());
    }

    [Fact]
    public async Task Dead_letters_beyond_a_page_are_listed_and_sent_again()
    {
        const int Count = 2 * DeadLetterRoutes.LettersMax + 7;
        await using var rig = await ClusterRig.StartAsync();
        await rig.ApplyAsync(("loki", new ScriptedPushClient()));
        await rig.Spool.CommitAsync(
            new SpoolTransaction { DeadLetters = [.. Enumerable.Repeat(Letter(), Count)] }, default);

        var listed = await RunAsync(rig, "deadletters");
        var rows = Output.ToString().TrimEnd().Split('\n').Length - 1;
        var resent = await RunAsync(rig, "deadletters", "resend", "--all");

        Assert.Equal((0, Count, 0), (listed, rows, resent));
        Assert.Contains($"\"resent\": {Count}", Output.ToString(), StringComparison.Ordinal);
        Assert.Empty(rig.Spool.DeadLetters);
    }

    [Fact]
    public async Task Dead_letters_are_discarded_by_id_or_all_wherever_they_are()
    {
        var broker = new MemoryBroker(TimeProvider.System, new Random(1));
        var (names, client) = (new ShardNames("weir"), broker.Connect("a"));
        await using var rig = await ClusterRig.StartAsync("a", new ClusterLinks
        {
            Letters = destinations => new ClusterDeadLetters(client, names, 1, destinations, TimeProvider.System),
        });
        await rig.ApplyAsync(("loki", new ScriptedPushClient()));
        await rig.UntilAsync("/api/v1/destinations", all => all.GetArrayLength() > 0);
        await rig.Spool.CommitAsync(
            new SpoolTransaction { DeadLetters = [.. Enumerable.Repeat(Letter(), 3)] }, default);
        var queue = names.DeadLetters(ClusterRig.Destination);
        await client.DeclareAsync(queue, QueueUse.DeadLetters, default);
        for (var number = 1; number <= 3; number++)
            await client.PublishAsync(queue, BrokerLetters.Refused(number), default);
        var letters = new ClusterDeadLetters(client, names, 1, () => [ClusterRig.Destination], TimeProvider.System);
        var one = (await letters.ListAsync(0, 3, default)).Letters[1].Id;

        var ofSpool = await RunAsync(rig, "deadletters", "discard", "2");
        var left = rig.Spool.DeadLetters.Select(letter => letter.Id).ToList();
        var ofBroker = await RunAsync(rig, "deadletters", "discard", $"{one}", "--node", "@broker");
        var kept = broker.Messages(queue).Count;
        var all = await RunAsync(rig, "deadletters", "discard", "--all");
        var none = await RunAsync(rig, "deadletters", "discard", "1");
        var unclear = await RunAsync(rig, "deadletters", "discard");

        Assert.Equal((0, 0, 2, 0, 1), (ofSpool, ofBroker, kept, all, none));
        Assert.NotEqual(0, unclear);
        Assert.Equal([1L, 3L], left);
        Assert.Contains("\"discarded\": 4", Output.ToString(), StringComparison.Ordinal);
        Assert.Empty(rig.Spool.DeadLetters);
        Assert.Empty(broker.Messages(queue));
    }

    [Fact]
    public async Task Dead_letters_of_the_broker_are_all_listed_and_sent_again()
    {
        const int Count = 700;
        var broker = new MemoryBroker(TimeProvider.System, new Random(1));
        var (names, client) = (new ShardNames("weir"), broker.Connect("a"));
        await using var rig = await ClusterRig.StartAsync("a", new ClusterLinks
        {
            Letters = destinations => new ClusterDeadLetters(client, names, 1, destinations, TimeProvider.System),
        });
        await rig.ApplyAsync(("loki", new ScriptedPushClient()));
        await rig.UntilAsync("/api/v1/destinations", all => all.GetArrayLength() > 0);
        await client.DeclareAsync(names.DeadLetters(ClusterRig.Destination), QueueUse.DeadLetters, default);
        for (var id = 1; id <= Count; id++)
            await client.PublishAsync(names.DeadLetters(ClusterRig.Destination), BrokerLetters.Refused(id), default);

        var listed = await RunAsync(rig, "deadletters", "--node", "@broker");
        var rows = Output.ToString().TrimEnd().Split('\n').Length - 1;
        var resent = await RunAsync(rig, "deadletters", "resend", "--all");

        Assert.Equal((0, Count, 0, ""), (listed, rows, resent, Errors.ToString()));
        Assert.Contains($"\"resent\": {Count}", Output.ToString(), StringComparison.Ordinal);
        Assert.Equal(Count, broker.Messages(names.Shard(ClusterRig.Destination, 0)).Count);
    }

    [Fact]
    public async Task Dead_letters_that_cannot_be_asked_for_are_named()
    {
        await using var rig = await ClusterRig.StartAsync("a", new ClusterLinks
        {
            Letters = _ => new ClusterDeadLetters(
                new MemoryBroker(TimeProvider.System, new Random(1)).Connect("a"), new ShardNames("weir"), 1,
                () => throw new IOException("the broker is away"), TimeProvider.System),
        });

        var code = await RunAsync(rig, "deadletters");

        Assert.Equal(0, code);
        Assert.Equal("weir: the list is incomplete: @broker: the broker is away\n", Errors.ToString());
    }

    [Fact]
    public async Task Dead_letters_of_several_nodes_are_listed_and_sent_again_where_they_are()
    {
        var network = new NodeNetwork();
        await using var a = await ClusterRig.StartAsync("a", new ClusterLinks(network.Join("a")));
        await using var b = await ClusterRig.StartAsync("b", new ClusterLinks(network.Join("b")));
        await a.UntilAsync("/api/v1/nodes", nodes => nodes.GetArrayLength() == 2);
        foreach (var rig in new[] { a, b })
        {
            await rig.ApplyAsync(("loki", Always(260)));
            await rig.SendAsync("", "1");
            await rig.UntilAsync("/api/v1/deadletters", letters =>
                letters.EnumerateArray().Any(letter => letter.GetProperty("node").GetString() ==
                    rig.Part.Participation.Self.Id));
            await rig.ApplyAsync(("loki", new ScriptedPushClient()));
        }

        var listed = await RunAsync(a, "deadletters");
        var ambiguous = await RunAsync(a, "deadletters", "resend", "1");
        var one = await RunAsync(a, "deadletters", "resend", "1", "--node", "b");
        var all = await RunAsync(a, "deadletters", "resend", "--all");
        var none = await RunAsync(a, "deadletters", "resend", "7");

        Assert.Equal((0, 1, 0, 0, 1), (listed, ambiguous, one, all, none));
        Assert.Matches($@"(?m)^1 +{Host}@a .* 260 +\S+:", Output.ToString());
        Assert.Matches($@"(?m)^1 +{Host}@b .* 260 +\S+:", Output.ToString());
        Assert.Contains(
            $"several nodes have a dead letter 1: specify --node {Host}@a or --node {Host}@b",
            Errors.ToString(), StringComparison.Ordinal);
        Assert.Contains("none of these dead letters was found", Errors.ToString(), StringComparison.Ordinal);
        Assert.Empty(a.Spool.DeadLetters);
        Assert.Empty(b.Spool.DeadLetters);
    }

    [Fact]
    public async Task A_letter_of_several_pages_is_shown_whole()
    {
        await using var rig = await ClusterRig.StartAsync();
        await rig.Delivery.ApplyAsync(ClusterRig.Destination, new DestinationSettings
        {
            Endpoints = [DeliveryFixture.Endpoint(Always(260))],
            ExternalLabels = [new Label("long", new string('x', 1000))], // each entry of an answer repeats them
        });
        string[] lines = [.. Enumerable.Range(0, 2500).Select(number => $"{number}")];
        await rig.SendAsync("", lines);
        await rig.UntilAsync("/api/v1/deadletters", letters => letters.GetArrayLength() > 0);
        var first = await rig.GetAsync("/api/v1/deadletters/1");

        var code = await RunAsync(rig, "deadletters", "show", "1");

        var shown = JsonText.Read<DeadLetterContent>(Encoding.UTF8.GetBytes(Output.ToString()));
        Assert.True(first.GetProperty("omitted").GetInt32() > 0);
        Assert.Equal((0, 0), (code, shown.Omitted));
        Assert.Equal(lines, shown.Entries.Select(entry => entry.Line));
    }

    private static DeadLetter Letter() => new(
        new LaneKey(ClusterRig.Destination, "loki", "acme", 0), default, new byte[1], "test", 400, "bad",
        DateTimeOffset.UnixEpoch);
}
