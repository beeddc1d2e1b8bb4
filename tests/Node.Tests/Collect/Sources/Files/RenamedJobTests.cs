using Weir.Support.Sources;

namespace Weir.Node.Tests.Collect.Sources.Files;

public sealed class RenamedJobTests
{
    [Theory]
    [InlineData(true, false, "present")]
    [InlineData(true, true, "past present")]
    [InlineData(false, false, "past present")]
    public async Task A_job_inherits_positions_only_from_a_job_that_no_longer_exists(
        bool isPromtail, bool formerExists, string expected)
    {
        await using var files = new FileSourceFixture();
        if (isPromtail) files.Options = files.Options with { LegacyPositionsFile = files.PathOf("positions.yaml") };
        await files.ReadAndKillAsync("past\n");
        var former = files.Host.Id;

        files.Write("a.log", "present\n");
        files.Host = new SourceHost("loki.source.file.shop");
        if (formerExists) files.Host.Components.Add(former);
        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("present");

        Assert.Equal(expected, string.Join(' ', files.Receiver.Texts));
    }

    [Fact]
    public async Task A_job_that_gets_its_first_name_back_sends_nothing_twice()
    {
        await using var files = new FileSourceFixture();
        files.Options = files.Options with { LegacyPositionsFile = files.PathOf("positions.yaml") };

        foreach (var (job, line) in new[] { ("system", "1"), ("shop", "2"), ("system", "3") })
        {
            files.Write("a.log", line + "\n");
            files.Host = new SourceHost($"loki.source.file.{job}");
            await files.StartAsync("a.log");
            await files.Receiver.UntilLineAsync(line);
            await files.StopAsync();

            Assert.Equal(line, Assert.Single(await files.KillAsync()).Line);
        }
    }
}
