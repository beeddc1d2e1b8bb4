using Weir.Node.OperatingSystem.Linux;
using Weir.Support;

namespace Weir.Node.Tests.OperatingSystem.Linux;

public sealed class FileWatchesTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weir-watches-").FullName;
    private readonly FileWatches _watches = new(new RecordingLog());

    public void Dispose()
    {
        _watches.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Thousands_of_written_files_take_turns_and_a_new_name_waits_for_none_of_them()
    {
        var names = Enumerable.Range(0, 2 * FileWatches.ToldAtOnceMax).Select(number => $"{number}").ToList();
        var told = new HashSet<string>();
        var (allTold, renamed) = (new TaskCompletionSource(), new TaskCompletionSource<int>());
        Watch("renamed", _ => renamed.TrySetResult(told.Count));
        // On the thread that tells, so that all are written between two of its rounds.
        Watch("first", _ => names.ForEach(Write));
        foreach (var name in names)
        {
            Watch(name, _ =>
            {
                if (told.Count == 0) File.Move(PathOf("renamed"), PathOf("other"));
                told.Add(name);
                if (told.Count == names.Count) allTold.TrySetResult();
                else Write(name); // it must not go before those that wait
            });
        }

        Write("first");

        await allTold.Task.WaitAsync(Signals.Patience);
        // The close of "first" can be read after its write, and then takes one turn of the round.
        var before = await renamed.Task.WaitAsync(Signals.Patience);
        Assert.InRange(before, FileWatches.ToldAtOnceMax - 1, FileWatches.ToldAtOnceMax);
    }

    [Fact]
    public async Task The_watch_of_a_folder_is_reused_until_the_folder_is_replaced()
    {
        var folder = Directory.CreateDirectory(PathOf("logs")).FullName;
        var appeared = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var first = Renew(null);
        Assert.Same(first, Renew(first));

        Directory.Move(folder, PathOf("old"));
        Directory.CreateDirectory(folder);
        Assert.NotSame(first, Renew(first));
        first!.Dispose();
        Write("logs/a.log");

        await appeared.Task.WaitAsync(Signals.Patience);

        IDisposable? Renew(IDisposable? before) =>
            _watches.TryWatch(folder, "a.log", _ => appeared.TrySetResult(), before);
    }

    private string PathOf(string name) => Path.Combine(_folder, name);

    private void Write(string name) => File.AppendAllText(PathOf(name), "x");

    private void Watch(string name, Action<FileChange> changed)
    {
        File.Create(PathOf(name)).Dispose();
        using var file = File.OpenHandle(PathOf(name)); // read-only, as in a tail: a writer's close is an event
        Assert.NotNull(_watches.TryWatch(file, change =>
        {
            changed(change);
            return true;
        }));
    }
}
