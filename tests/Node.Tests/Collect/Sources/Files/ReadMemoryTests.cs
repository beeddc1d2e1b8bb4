using Weir.Routing.Foundation.Memory;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>Files reserve memory before they read.</summary>
public sealed class ReadMemoryTests
{
    private readonly SourceMemory _budget = new(heapBytes: 8 << 20);

    [Theory]
    [InlineData(1, 5000)]
    [InlineData(200, 1000)]
    [InlineData(4095, 50)]
    [InlineData(100_000, 3)]
    [InlineData(262_144, 2)]
    [Trait("Kind", "Slow")]
    public async Task A_backlog_larger_than_the_budget_arrives_whole_and_in_order(int length, int count)
    {
        await using var files = new FileSourceFixture();
        files.Host.Events.Memory = _budget;
        string[] names = [.. Enumerable.Range(0, 20).Select(file => $"{(char)('a' + file)}.log")];
        foreach (var name in names) files.Write(name, string.Join('\n', CreateLines(name)) + "\n");
        files.Receiver.Close();

        await files.StartAsync(names);
        // Only lines that need a reservation wait for other files.
        await files.Receiver.UntilAsync(() => files.Receiver.WaitingCount >= (length < 4096 ? 20 : 1), "reads");
        Assert.InRange(_budget.Bytes, 1, _budget.BytesMax / 2);
        files.Receiver.Reopen();
        await files.Receiver.UntilCountAsync(names.Length * count);
        await files.StopAsync();

        var received = files.Receiver.Texts.ToLookup(line => line[0]);
        Assert.All(names, name => Assert.Equal(CreateLines(name), received[name[0]]));
        Assert.Equal(0, _budget.Bytes);

        IEnumerable<string> CreateLines(string name) =>
            Enumerable.Range(0, count).Select(line => $"{name[0]}{line}".PadRight(length, '.')[..length]);
    }

    [Theory]
    [InlineData(false, 8192)]
    [InlineData(true, 128)]
    public async Task A_batch_of_short_lines_is_limited_by_its_entries(bool isBudgetUsedUp, int lines)
    {
        await using var files = new FileSourceFixture();
        files.Host.Events.Memory = _budget;
        new MemoryReservation(_budget.GetAccount(files.Host.Id)).TryResize(isBudgetUsedUp ? _budget.BytesMax : 0);
        files.Write("a.log", string.Concat(Enumerable.Repeat("x\n", 150_000)));
        files.Receiver.Hold();

        await files.StartAsync("a.log");
        await files.Receiver.UntilAsync(() => files.Receiver.HeldCount > 0, "a batch");
        files.Receiver.Release(1);

        Assert.Equal(lines, files.Receiver.Lines.Count);
    }
}
