namespace Weir.Node.Tests.Collect.Sources.Files;

public sealed class FaultedTailTests
{
    [Fact]
    public async Task A_poisoned_line_restarts_its_own_tail_alone_and_no_line_is_lost_or_doubled()
    {
        await using var files = new FileSourceFixture();
        files.Write("a.log", "a1\n");
        files.Write("b.log", "b1\n");
        files.Receiver.FaultsOnceAt = "b2";
        await files.StartAsync("a.log", "b.log");
        await files.Receiver.UntilCountAsync(2);
        var before = files.Host.Supervisor.Status.Children;

        files.Write("b.log", "b2\nb3\n");
        await files.Receiver.UntilLineAsync("b3");
        // The source is not supervised here: had the fault reached it, nothing would come any more.
        files.Write("a.log", "a2\n");
        files.Write("b.log", "b4\n");
        await files.UntilDurableAsync("a.log", 6);
        await files.UntilDurableAsync("b.log", 12);

        var after = files.Host.Supervisor.Status.Children;
        Assert.Equal(["a1", "a2", "b1", "b2", "b3", "b4"], files.Receiver.Texts.Order(StringComparer.Ordinal));
        Assert.Equal([files.PathOf("a.log"), files.PathOf("b.log")], after.Select(tail => tail.Name));
        Assert.Equal([0, 1], after.Select(tail => tail.Restarts));
        Assert.Equal(before[0], after[0] with { Children = before[0].Children });
        Assert.Equal("InvalidDataException: poisoned", after[1].LastFault?.Cause);
    }
}
