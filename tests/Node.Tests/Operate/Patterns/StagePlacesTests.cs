using Weir.Node.Operate.Patterns;
using Weir.Node.Operate.Search;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.Tests.Faults;
using Weir.Routing.Expressions.Grouping;

namespace Weir.Node.Tests.Operate.Patterns;

public sealed class StagePlacesTests : FaultTrial
{
    private static readonly string[] Jobs = ["system", "direct", "chained"];

    private static readonly string[] AllPlaces =
    [
        "loki.source.file.chained: loki.process.last", "loki.source.file.direct: ",
        "loki.source.file.system: loki.process.system",
    ];

    [Fact]
    public async Task A_stage_belongs_in_the_last_process_that_the_lines_of_its_pattern_pass()
    {
        await StartWithLinesAsync();
        var places = new StagePlaces();

        places.Add(LinePaths.Find(Running.Running(), Running.Delivery.Taps.Sources.List()));

        Assert.Equal([AllPlaces[0]], Describe(places.Find(PatternOf("chained"))));
        Assert.Equal([AllPlaces[1]], Describe(places.Find(PatternOf("direct"))));
        Assert.Equal(AllPlaces[1..], Describe(places.Find(PatternOf("system", "direct"))));
        Assert.Equal(AllPlaces, Describe(places.Find(PatternOf("direct", "silent since the start"))));
    }

    [Fact]
    public async Task The_route_lists_the_place_of_every_source_if_no_line_of_the_pattern_is_seen()
    {
        await StartWithLinesAsync();

        var answer = JsonText.Read<StageAnswer>(
            await Admin.Client.GetByteArrayAsync($"{PatternRoutes.StagePath}?id=0&expression=none&source=store"));

        Assert.Equal(AllPlaces, Describe(answer.Places!));
    }

    [Fact]
    public void A_new_block_gets_a_label_that_no_earlier_advice_has_taken()
    {
        var places = new StagePlaces();
        places.Add(
        [
            new("loki.source.file.a", "loki.process.reduce", "loki.process.reduce", "loki.write.out", ["a"]),
            new("loki.source.file.b", "", "loki.source.file.b", "loki.write.out", ["b"]),
        ]);

        var place = Assert.Single(places.Find(PatternOf("b")));

        Assert.Contains("loki.process.reduce_2.receiver", place.Advice, StringComparison.Ordinal);
    }

    private static Pattern PatternOf(params string[] services) => new() { Services = [.. services] };

    private static string[] Describe(IEnumerable<StagePlace> places) =>
        [.. places.Select(place => $"{string.Join(", ", place.Sources)}: {place.Process}")];

    private async Task StartWithLinesAsync()
    {
        foreach (var job in Jobs) await File.WriteAllTextAsync($"{Folder}/{job}.log", $"of {job}\n");
        string Source(string job, string receivers) => $$"""
            loki.source.file "{{job}}" {
              targets    = [{__path__ = "{{Folder}}/{{job}}.log", job = "{{job}}"}]
              forward_to = [{{receivers}}]
            }

            """;
        await StartAsync(
            Source("system", "loki.process.system.receiver")
            + Source("direct", "loki.write.out.receiver, loki.process.metrics.receiver")
            + Source("chained", "loki.process.first.receiver")
            + """
            loki.process "system" { forward_to = [loki.write.out.receiver] }
            loki.process "metrics" { forward_to = [] }
            loki.process "first" { forward_to = [loki.process.last.receiver] }
            loki.process "last" { forward_to = [loki.relabel.after.receiver] }
            loki.relabel "after" { forward_to = [loki.write.out.receiver] }
            """);
        foreach (var job in Jobs) await ExpectLineAsync($"of {job}");
    }
}
