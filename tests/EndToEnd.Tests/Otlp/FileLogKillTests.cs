using System.Text;
using Weir.EndToEnd.Tests.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Otlp;

/// <summary>The log of a pod through nodes that are killed, while it is written and rotated.</summary>
public sealed class FileLogKillTests(ITestOutputHelper output) : OtlpTrial
{
    private const int PartsEach = 3000;

    private static readonly int Kills = Environment.GetEnvironmentVariable("WEIR_LONG") == "1" ? 20 : 5;

    private int _parts;
    private int _lines;
    private string _rest = "";

    private string LogPath => Path.Combine(Folder, "pods", "shop_cart-0_49cc7c1f", "app", "0.log");

    private string Configuration => $$"""
        otelcol.storage.file "s" { }
        otelcol.receiver.filelog "pods" {
          include            = ["{{Folder}}/pods/*/*/*.log"]
          start_at           = "beginning"
          force_flush_period = "0s"
          storage            = otelcol.storage.file.s.handler
          operators          = [{ type = "container" }]
          output { logs = {{Outputs}} }
        }
        {{Exporters}}
        """;

    [Fact]
    public async Task Kills_in_the_middle_of_lines_lose_and_double_nothing()
    {
        var seed = Environment.TickCount;
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        Directory.CreateDirectory(Path.GetDirectoryName(LogPath)!);
        // OTLP cannot be asked, so a push that a kill interrupts is repeated. Here none gets through until the end.
        Sink.Mood = () => SinkMood.Fail;
        for (var kill = 0; kill < Kills; kill++)
        {
            await using var node = Start(Configuration);
            Write(random, rotates: kill == 2);
            await Eventually.SeeAsync(
                "records", () => node.MetricAsync("otelcol_receiver_accepted_log_records_total"), count => count > 0);
            await Task.Delay(random.Next(300)); // before a commit, or after it
            // A file is followed out of the pattern only if some run has stored its position.
            if (kill == 1)
                await Eventually.SeeAsync("a commit", () => node.MetricAsync("weir_spool_fragments"), n => n > 0);
            Write(random, rotates: false);
            await node.KillAsync();
        }

        await File.AppendAllTextAsync(LogPath, _rest + Part(0, isLast: true) + Part(1, isLast: true));
        await using var last = Start(Configuration);
        await last.AddressAsync(); // until then, the sink may still get to a push of the node before
        Sink.Mood = () => SinkMood.Accept;
        await Eventually.SeeAsync("all parts", () => Task.FromResult(Arrived().Distinct().Count()),
            count => count == 2 * _parts);
        var (read, delivered) = await last.BalanceAsync();

        Assert.Equal(2 * _parts, Arrived().Count());
        Assert.Equal(Sink.Arrivals.Count(), delivered);
        output.WriteLine($"{_parts} parts of {_lines} lines in {read} records");
        // On a slow machine the two open lines of a run may wait too long, and go without their ends.
        Assert.InRange(read, _lines, _lines + 2 * Kills);
    }

    private IEnumerable<(string Lane, string Part)> Arrived() =>
        from arrival in Sink.Arrivals
        from part in arrival.Id.Split(',', StringSplitOptions.RemoveEmptyEntries)
        select (arrival.Lane, part);

    /// <summary>Ends with a line of <c>stdout</c> that lacks a part, a whole one of <c>stderr</c> behind it, and half
    /// a line of the file.</summary>
    private void Write(Random random, bool rotates)
    {
        File.AppendAllText(LogPath, _rest);
        if (rotates) File.Move(LogPath, LogPath + ".20240413-075937");
        var text = new StringBuilder();
        for (var i = 0; i < PartsEach; i++) text.Append(Part(random.Next(2), isLast: random.Next(3) > 0));
        text.Append(Part(0, isLast: false)).Append(Part(1, isLast: true));
        var torn = Part(0, isLast: false);
        var half = random.Next(1, torn.Length);
        File.AppendAllText(LogPath, text + torn[..half]);
        _rest = torn[half..];
    }

    private string Part(int stream, bool isLast)
    {
        if (isLast) _lines++;
        return $"2024-04-13T07:59:37.5Z {(stream == 0 ? "stdout" : "stderr")} {(isLast ? 'F' : 'P')} {_parts++},\n";
    }
}
