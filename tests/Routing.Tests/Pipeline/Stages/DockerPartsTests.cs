using System.Text.Json;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Routing.Tests.Pipeline.Stages;

/// <summary>Lines that Docker has stored as several records.</summary>
public sealed class DockerPartsTests
{
    private static readonly string Part = new('x', DockerStage.PartBytes);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_mask_sees_a_secret_that_Docker_has_cut(bool parsesAnyJson)
    {
        var rig = new StageRig(
            new DockerOptions { ParsesAnyJson = parsesAnyJson },
            new ReplaceOptions { Expression = @"password=(\w+)", Replace = "***" });
        var records = Store($"{Part[12..]}password=hunter22 done\n");

        Assert.Empty(rig.Lines(records[0]));
        Assert.Equal(0, rig.Pipeline.EarliestHeld);
        Assert.Equal([$"{Part[12..]}password=*** done\n"], rig.Lines(records[1]));
        Assert.False(rig.Pipeline.HoldsLines);
    }

    [Fact]
    public void Each_stream_is_joined_by_itself_and_output_has_the_whole_line()
    {
        var rig = new StageRig(new DockerOptions(), new OutputOptions { Source = "output" });
        var records = Store(Part + Part + "end\n");

        var lines = rig.Lines(records[0], Store("error\n", "stderr")[0], records[1], records[2]);

        Assert.Equal(["error\n", Part + Part + "end\n"], lines);
    }

    [Theory]
    [InlineData(DockerStage.LineBytesMax, 1)]
    [InlineData(DockerStage.LineBytesMax + 1, 2)]
    [InlineData(1_000_000, 5)]
    public void A_joined_line_stays_below_Lokis_default_limit(int bytes, int parts)
    {
        var rig = new StageRig(new DockerOptions(), new OutputOptions { Source = "output" });
        var line = new string('x', bytes - 1) + "\n";

        var lines = rig.Lines(Store(line));

        Assert.Equal((parts, line), (lines.Length, string.Concat(lines)));
        Assert.All(lines, part => Assert.InRange(part.Length, 1, 240 * 1024));
    }

    [Fact]
    public void Records_that_nothing_continues_are_not_held()
    {
        var rig = new StageRig(new DockerOptions());

        var lines = rig.Lines(Store("prompt> ")[0], Store(Part[1..] + "\n")[0], $$"""{"log":"{{Part}}"}""");

        Assert.Equal(["prompt> ", Part[1..] + "\n", Part], lines);
    }

    [Fact]
    public void An_unfinished_line_is_sent_after_a_silence()
    {
        var rig = new StageRig(new DockerOptions());
        rig.Lines(Store(Part));

        var released = rig.Run(new LogBatch(), StageRig.Now + UnixNanoseconds.Of(PartialLineStage.IdleTimeMax));

        Assert.Equal([Part], StageRig.Lines(released));
    }

    private static string[] Store(string line, string stream = "stdout") =>
    [
        .. line.Chunk(DockerStage.PartBytes).Select(part =>
            JsonSerializer.Serialize(new { log = new string(part), stream, time = "2024-01-02T03:04:05Z" })),
    ];
}
