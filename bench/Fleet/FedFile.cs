using System.Text;
using Weir.Bench.Rate;
using Weir.Bench.Throughput;

namespace Weir.Bench.Fleet;

/// <summary>One file, which any number of hosts read: so the benchmark writes each line once.</summary>
internal sealed class FedFile(Setup setup, string name) : IAsyncDisposable
{
    /// <summary>Without the newline.</summary>
    public const int LineBytes = 226;

    /// <summary>A burst repeats so many lines: far more than a fragment, so they compress no better.</summary>
    private const int BlockLines = 20_000;

    private readonly FileSources _file = new(setup.CreateFolder(name), 1, name);
    private readonly byte[] _block = CreateBlock();

    /// <summary>Written so far.</summary>
    public long Lines { get; private set; }

    /// <summary>The component that reads it.</summary>
    public string Source => _file.Configuration("loki.write.bench.receiver");

    /// <summary>The same, for a tenant with the file's name.</summary>
    public string SourceOfTenant => _file.Configuration($"loki.process.{name}.receiver") + $$"""
        loki.process "{{name}}" {
        	forward_to = [loki.write.bench.receiver]

        	stage.tenant {
        		value = "{{name}}"
        	}
        }

        """;

    /// <summary>Writes lines at once. Their times are not those of the writing.</summary>
    public void Burst(int lines)
    {
        for (var left = lines; left > 0; left -= BlockLines)
            _file.Write(0, _block.AsSpan(0, Math.Min(left, BlockLines) * (LineBytes + 1)));
        Lines += lines;
    }

    /// <summary>Writes lines at a steady rate. Each says when it was written.</summary>
    public async Task FeedAsync(int linesPerSecond, TimeSpan duration)
    {
        var feed = new Feed(new Load(name, 1, linesPerSecond), _file);
        await feed.RunAsync(duration);
        Lines += feed.Lines;
    }

    public ValueTask DisposeAsync() => _file.DisposeAsync();

    private static byte[] CreateBlock()
    {
        var lines = new LogLines(LineBytes, seed: 20260101);
        return Encoding.UTF8.GetBytes(string.Concat(Enumerable.Range(0, BlockLines).Select(i => lines.Next(i) + "\n")));
    }
}
