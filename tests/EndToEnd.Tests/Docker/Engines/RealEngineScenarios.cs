using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Docker.Engines;

/// <summary>Adds the scenarios that need an engine's own commands.</summary>
public abstract class RealEngineScenarios : EngineScenarios
{
    private readonly IsolatedEngine _engine;

    protected RealEngineScenarios(IsolatedEngine engine)
        : base(engine) => _engine = engine;

    [Fact]
    public async Task Only_exits_that_nobody_asked_for_are_crashes()
    {
        await BeginAsync(new ContainerOptions());
        await _engine.StartAsync("broken", "exit 3", "--restart=on-failure:1");
        await _engine.StartAsync("job", "true");
        string[] commands = ["stop", "restart", "kill"];
        foreach (var command in commands)
        {
            await _engine.StartAsync(command, "sleep 600 & wait"); // it ignores SIGTERM
            await _engine.CommandAsync(command, command);
        }

        await _engine.StartAsync("daemon", "true", "--restart=always");

        string[] expected =
        [
            "broken exit_code=3 verdict=crashed", "job exit_code=0\n",
            "daemon exit_code=0 verdict=crashed",
            .. commands.Select(command => $"{command} exit_code=137 verdict=intended"),
        ];
        await Eventually.SeeAsync(
            "all verdicts", () => Task.FromResult(string.Join('\n', Events)), lines => expected.All(lines.Contains));
    }
}

[Needs(Need.Docker)]
public sealed class Docker20Tests(Docker20Engine engine) : RealEngineScenarios(engine), IClassFixture<Docker20Engine>
{
    protected override bool StreamsAfterTruncation => true;
}

[Needs(Need.Docker26)]
public sealed class Docker26Tests(Docker26Engine engine) : RealEngineScenarios(engine), IClassFixture<Docker26Engine>;

[Needs(Need.Podman)]
public sealed class PodmanTests(PodmanEngine engine) : RealEngineScenarios(engine), IClassFixture<PodmanEngine>
{
    protected override bool FailsAtDamage => false;

    protected override bool StreamsAfterTruncation => true;
}

public sealed class StandInTests(StandInEngine engine) : EngineScenarios(engine), IClassFixture<StandInEngine>;
