using Weir.Node.Operate.Monitoring;
using Weir.Node.Tests.OperatingSystem.Http.Server;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Tests.Operate;

/// <summary><c>weir reload</c>, against a real listener.</summary>
public sealed class ReloadCommandTests : OperatorTrial
{
    [Theory]
    [InlineData(0, "config reloaded\n", "")]
    [InlineData(1, "", "a.alloy:1:2: error: no\n  | excerpt\n", "a.alloy:1:2: error: no\n  | excerpt")]
    public async Task Reload_prints_what_is_wrong(int expected, string output, string error, params string[] errors)
    {
        await using var rig = await AdminRig.StartAsync(new HealthRoutes(
            () => "", () => [], _ => Task.FromResult<IReadOnlyList<string>>(errors)));

        var code = await InvokeAsync(Root(), ["reload", "--addr", rig.Address.Authority]);

        Assert.Equal((expected, output), (code, Output.ToString()));
        Assert.EndsWith(error, Errors.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("listener.address_in_use", true)]
    [InlineData("listener.malformed", false)]
    public async Task Reload_warns_of_a_listener_that_cannot_listen(string fault, bool warns)
    {
        var listener = ComponentState.Create(
            "loki.source.syslog.a", FaultCatalogue.Find(fault)!.Create("0.0.0.0:514"), DateTimeOffset.UnixEpoch);
        await using var rig = await AdminRig.StartAsync(
            new HealthRoutes(() => "", () => [], _ => Task.FromResult<IReadOnlyList<string>>([])),
            new ComponentRoutes(() => [listener]));

        var code = await InvokeAsync(Root(), ["reload", "--addr", rig.Address.Authority]);

        Assert.Equal((0, "config reloaded\n"), (code, Output.ToString()));
        Assert.Equal(warns, Errors.ToString().Contains("loki.source.syslog.a", StringComparison.Ordinal));
    }
}
