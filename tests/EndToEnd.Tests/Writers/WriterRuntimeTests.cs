using System.Text.Json.Nodes;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>The runtime settings that are installed with the writer binary.</summary>
public sealed class WriterRuntimeTests
{
    /// <summary>The effect is a shorter pause, which <c>bench/fleet crowd</c> measures as the p99 latency.</summary>
    [Fact]
    public async Task Full_garbage_collections_run_in_the_background()
    {
        var file = JsonNode.Parse(await File.ReadAllTextAsync($"{FleetNode.OrdinaryBuild}.runtimeconfig.json"))!;

        var settings = file["runtimeOptions"]!["configProperties"]!;

        Assert.True((bool?)settings["System.GC.Concurrent"]);
    }
}
