namespace Weir.Node.Tests.Sources.Files;

/// <summary>Random writers, rotators, look-alikes, links, restarts and I/O delays: the log's lines come once and in
/// order, and no others.</summary>
public sealed class FolderModelTests
{
    /// <summary>Folders that are played side by side; WEIR_LONG=1 makes it a long run.</summary>
    private static readonly int Seeds = Environment.GetEnvironmentVariable("WEIR_LONG") == "1" ? 400 : 24;

    private const int Rounds = 20;

    [Fact]
    public Task Each_line_of_the_log_comes_once_and_none_of_its_neighbours() => Parallel.ForAsync(
        0, Seeds, new ParallelOptions { MaxDegreeOfParallelism = 8 }, (seed, _) => new ValueTask(PlayAsync(seed)));

    /// <summary>Stalls some calls for about as long as a step of the model takes, so that steps overtake the
    /// source between any two of its calls.</summary>
    private static Action CreateDelay(Random random) => () =>
    {
        lock (random)
            if (random.Next(40) == 0) Monitor.Wait(random, random.Next(1, 12));
    };

    private static async Task PlayAsync(int seed)
    {
        var random = new Random(seed);
        await using var files = new FileSourceFixture(inotify: seed % 3 == 0);
        files.Timings = files.Timings with { RenamedQuiet = TimeSpan.FromMinutes(random.Next(2) * 5) };
        if (seed % 2 == 1) files.FileSystem.Delay = CreateDelay(new Random(seed));
        var model = new FolderModel(files, random);
        var durable = new List<string>();
        await files.StartAsync(model.Target);
        await CatchUpAsync();

        for (var round = 0; round < Rounds; round++)
        {
            var isDown = random.Next(3) == 0;
            model.Steps.Add(isDown ? "\ndown:" : "\nup:");
            if (isDown)
            {
                await files.StopAsync();
                durable.AddRange((await files.KillAsync()).Select(line => line.Line));
            }

            var steps = 1 + random.Next(3);
            var startsAfter = random.Next(2) == 0 ? steps - 1 : random.Next(steps); // the other steps overtake it
            for (var step = 0; step < steps; step++)
            {
                model.Step(isRead: step == 0);
                if (!isDown || step != startsAfter) continue;
                model.Steps.Add("start");
                await files.StartAsync(model.Target);
            }

            await CatchUpAsync();
        }

        async Task CatchUpAsync()
        {
            var what = $"seed {seed}, {model.Target}: {string.Join(' ', model.Steps)}";
            await files.Receiver.UntilAsync(() => Arrived().Contains(model.Lines[^1]), what);
            var arrived = Arrived().ToList();
            var same = model.Lines.Zip(arrived).TakeWhile(pair => pair.First == pair.Second).Count();
            Assert.True(same == model.Lines.Count && same == arrived.Count,
                $"{what}\n{arrived.Count} of {model.Lines.Count} lines; line {same} is "
                + $"\"{arrived.ElementAtOrDefault(same)}\", not \"{model.Lines.ElementAtOrDefault(same)}\"");
        }

        IEnumerable<string> Arrived() => durable.Concat(files.Receiver.Texts);
    }
}
