using System.Text.RegularExpressions;
using Weir.Node.Tests.Faults;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.Node.Tests.Collect.Sources.Reloads;

/// <summary>Applies random valid edits to a node while every kind of listener and two files receive lines.</summary>
/// <remarks>That a port stays open is shown by its socket's inode, and by senders that are never refused.</remarks>
[Trait("Kind", "Slow")]
public sealed partial class RandomReloadTests(ITestOutputHelper output) : FaultTrial
{
    private const int Reloads = 12;

    private static readonly InputKind[] Kinds =
    [
        InputKind.SyslogUdp, InputKind.SyslogUdp, InputKind.SyslogTcp, InputKind.SyslogTcp, InputKind.Gelf,
        InputKind.Gelf, InputKind.Api, InputKind.Api, InputKind.Heroku, InputKind.Firehose, InputKind.Faro,
        InputKind.OtlpGrpc, InputKind.OtlpHttp, InputKind.File, InputKind.File,
    ];

    private readonly List<Traffic> _traffic = [];

    public static TheoryData<int> Seeds => [.. Enumerable.Range(0, Fuzz.Seeds(usual: 2, longRun: 50))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Edits_lose_nothing_repeat_nothing_and_close_no_port(int seed)
    {
        var random = new Random(seed);
        _traffic.AddRange(Kinds.Select((kind, id) =>
            new Traffic(id, new Input(kind, LoopbackPort.Pick(), Path.Combine(Folder.FullName, $"{id}.log")))));
        foreach (var file in _traffic.Where(traffic => traffic.Input.Kind == InputKind.File))
            await file.Input.SendAsync("line_first");
        var configuration = new EditedConfiguration(_traffic.Select(traffic => traffic.Input), random);
        await StartAsync(configuration.Render());
        foreach (var traffic in _traffic) await traffic.StartAsync();

        for (var i = 0; i < Reloads; i++)
        {
            // Some reloads follow each other before the listeners have started.
            if (random.Next(4) > 0) await WaitForTrafficAsync();
            // An idle source has no batch with which it would notice the change.
            var idle = _traffic.FindAll(_ => random.Next(5) == 0);
            foreach (var traffic in _traffic) traffic.IsPaused = idle.Contains(traffic);
            await EditAsync(configuration, edits: random.Next(1, 4));
        }

        await WaitForTrafficAsync();
        foreach (var traffic in _traffic) await traffic.StopAsync();
        await AssertSameSocketsAsync();
        await AssertDeliveredAsync();
    }

    public override async Task DisposeAsync()
    {
        await Task.WhenAll(_traffic.Select(traffic => traffic.StopAsync()))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        foreach (var traffic in _traffic) traffic.Input.Dispose();
        foreach (var line in Log.Lines) output.WriteLine(line);
        await base.DisposeAsync();
    }

    [GeneratedRegex(@"line_[A-Za-z]+_\d+_\d+")]
    private static partial Regex SentLine();

    private async Task EditAsync(EditedConfiguration configuration, int edits)
    {
        var owners = _traffic.ToDictionary(traffic => traffic, traffic => configuration.FindOwner(traffic.Input));
        var names = Enumerable.Range(0, edits).Select(_ => configuration.Edit()).ToList();
        var moved = _traffic.FindAll(traffic => configuration.FindOwner(traffic.Input) != owners[traffic]);
        output.WriteLine($"{string.Join(", ", names)} at {string.Join(' ', _traffic.Select(one => one.Sent))}; "
            + $"moved: {string.Join(' ', moved.Select(one => _traffic.IndexOf(one)))}");
        foreach (var traffic in moved)
        {
            traffic.HasMoved = true;
            traffic.IsRemoved = configuration.FindOwner(traffic.Input) is null;
            if (traffic.IsRemoved) await traffic.StopAsync();
        }

        await ReloadAsync(configuration.Render());

        foreach (var traffic in moved)
        {
            if (owners[traffic] is null) await traffic.StartAsync();
            if (traffic.IsRemoved)
                await Signals.PollAsync("a removed port to close", () => traffic.Input.FindSocket() is null);
        }

        await AssertSameSocketsAsync();
    }

    private Task WaitForTrafficAsync()
    {
        var before = _traffic.ToDictionary(traffic => traffic, traffic => traffic.Sent);
        return Signals.PollAsync("more lines to be sent",
            () => _traffic.TrueForAll(
                traffic => traffic.IsStopped || traffic.IsPaused || traffic.Sent > before[traffic] + 1));
    }

    private async Task AssertSameSocketsAsync()
    {
        foreach (var traffic in _traffic.Where(traffic => traffic is { IsRemoved: false, Socket: not null }))
            Assert.True(traffic.Socket == await traffic.Input.GetSocketAsync(), $"{traffic.Input.Kind} was closed");
    }

    private async Task AssertDeliveredAsync()
    {
        List<string> lost = [];
        try
        {
            await UntilAsync("all lines", () =>
            {
                var arrived = CountArrived();
                lost = [.. _traffic.SelectMany(traffic => traffic.FindLost(arrived))];
                return lost.Count == 0;
            });
        }
        finally
        {
            output.WriteLine($"lost: {lost.Count} {string.Join(' ', lost.Take(20))}");
        }

        await StayHealthyAsync(TimeSpan.FromSeconds(10));
        await StopAsync();
        var all = CountArrived();
        Assert.Empty(_traffic.SelectMany(traffic => traffic.FindRepeated(all)));
        Assert.DoesNotContain(Log.Lines, line => line.Contains("listener.", StringComparison.Ordinal));
    }

    private ILookup<string, string> CountArrived() =>
        Lines.SelectMany(line => SentLine().Matches(line)).Select(match => match.Value).ToLookup(line => line);
}
