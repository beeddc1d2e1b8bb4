using Weir.Support;

namespace Weir.Node.Tests.Faults;

public sealed class LateClockTests : FaultTrial
{
    [Fact]
    [Provokes("source.timestamps_behind")]
    [Trait("Kind", "Wording")]
    [Trait("Kind", "Slow")]
    public async Task A_wrong_time_zone_is_named_and_a_backfill_is_not()
    {
        var written = 0;
        var backfill = Time.GetUtcNow().AddDays(-3);
        Step = TimeSpan.FromSeconds(1);
        EachStep = async () =>
        {
            await File.AppendAllLinesAsync($"{Folder}/all.log",
            [
                $"sw1 {Time.GetUtcNow().AddHours(-5).ToUnixTimeSeconds()}",
                $"sw2 {Time.GetUtcNow().ToUnixTimeSeconds()}",
                $"sw3 {backfill.AddMinutes(written++).ToUnixTimeSeconds()}",
            ]);
            await Task.Delay(50); // paces the load, so that lines are read before the clock skips
        };
        await EachStep();
        await StartAsync($$"""
            loki.source.file "all" {
              targets    = [{ __path__ = "{{Folder}}/all.log" }]
              forward_to = [loki.process.dated.receiver]
            }
            loki.process "dated" {
              stage.regex { expression = "(?P<host>.*) (?P<time>.*)" }
              stage.labels { values = { host = "" } }
              stage.label_drop { values = ["filename"] }
              stage.timestamp {
                source = "time"
                format = "Unix"
              }
              forward_to = [loki.write.out.receiver]
            }
            """);

        await UntilAsync("the note", async () => await HasNoteAsync() && written > 30);

        Assert.Contains("""{host="sw1"} are 5 h behind""", Output.ToString());
        Assert.DoesNotMatch(@"\bsw[23]\b", Output.ToString());
        Assert.Equal(0, await CheckAsync());
        EachStep = () => Task.CompletedTask;
        Step = TimeSpan.FromMinutes(1);
        await UntilAsync("the end of the note", async () => !await HasNoteAsync());
    }

    private async Task<bool> HasNoteAsync()
    {
        await AskAsync("status");
        return Output.ToString().Contains("[source.timestamps_behind]", StringComparison.Ordinal);
    }
}
