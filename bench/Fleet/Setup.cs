using System.Diagnostics;
using Weir.Bench.Throughput;

namespace Weir.Bench.Fleet;

/// <summary>What a scenario runs with.</summary>
/// <param name="Weir">The program. A native build finds the writer's build beside it.</param>
/// <param name="Folder">Removed after the run.</param>
internal sealed record Setup(string Weir, string Folder, string[] Arguments)
{
    /// <summary>A lane that was refused for long waits up to five minutes for its next attempt.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(6);

    public string? FindOption(string name) =>
        Array.IndexOf(Arguments, name) is var at and >= 0 ? Arguments.ElementAtOrDefault(at + 1) ?? "" : null;

    public int GetNumber(string name, int otherwise) => FindOption(name) is not { } text ? otherwise
        : int.TryParse(text, out var number) && number > 0 ? number
        : throw new ArgumentException($"{name} takes a number above 0");

    public TimeSpan GetSeconds(string name, int otherwise) => TimeSpan.FromSeconds(GetNumber(name, otherwise));

    public string CreateFolder(string name) => Directory.CreateDirectory(Path.Combine(Folder, name)).FullName;

    /// <summary>Runs a command of Weir to its end.</summary>
    /// <returns>What it has printed.</returns>
    public async Task<string> CallAsync(params string[] arguments)
    {
        using var command = Process.Start(new ProcessStartInfo(Weir, arguments) { RedirectStandardOutput = true })!;
        var output = await command.StandardOutput.ReadToEndAsync();
        await command.WaitForExitAsync();
        return command.ExitCode == 0 ? output : throw new InvalidDataException(
            $"weir {string.Join(' ', arguments)} has ended with {command.ExitCode}: {output}");
    }

    /// <summary>Returns when so many lines have arrived, and no more.</summary>
    public static async Task AwaitLinesAsync(Sink sink, long lines)
    {
        await AwaitAsync(() => Task.FromResult(sink.Entries >= lines), () => $"{sink.Entries} of {lines} lines");
        if (sink.Entries > lines) throw new InvalidDataException($"{sink.Entries} lines have arrived, not {lines}");
    }

    /// <param name="describe">How far it has come.</param>
    public static async Task AwaitAsync(Func<Task<bool>> isDone, Func<string> describe)
    {
        for (var started = Stopwatch.GetTimestamp(); !await isDone(); await Task.Delay(TimeSpan.FromMilliseconds(20)))
        {
            if (Stopwatch.GetElapsedTime(started) > WaitMax)
                throw new TimeoutException($"after {WaitMax.TotalSeconds} s there are {describe()}");
        }
    }
}
