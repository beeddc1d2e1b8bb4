using Tmds.DBus.Protocol;
using Weir.Node.Watch.HostChecks.Units;

namespace Weir.Node.Tests.Watch.HostChecks.Units;

/// <summary>The unit orders is enabled for the target boot, and systemd has not tried to start it.</summary>
public sealed class StartObstacleTests
{
    private const string Booted = "boot.ActiveState=active ";

    [Theory]
    [InlineData("orders.Before=boot boot.Before=late late.Before=orders", "orders after late after boot after orders")]
    [InlineData("orders.Before=boot boot.Before=late late.Before=boot", "although it is enabled")]
    public async Task The_cause_names_the_units_in_the_way(string properties, string cause) =>
        Assert.Contains(cause, (await ExplainAsync(Booted + properties)).Omission);

    [Theory]
    [InlineData("boot.ActiveState=inactive")]
    [InlineData(Booted + "orders.ConflictedBy=rival rival.ActiveState=active")]
    public async Task A_target_that_was_not_reached_and_a_conflict_do_not_count(string properties)
    {
        var unit = await ExplainAsync(properties);

        Assert.Null(unit.Omission);
        Assert.False(unit.IsBlocked);
    }

    [Fact]
    public async Task A_failed_requirement_blocks_it() =>
        Assert.True((await ExplainAsync(Booted + "orders.Requires=db db.ActiveState=failed")).IsBlocked);

    /// <param name="properties">As UNIT.NAME=VALUE. A unit is inactive unless they say otherwise.</param>
    private static Task<UnitSnapshot> ExplainAsync(string properties)
    {
        var fields = $"orders.WantedBy=boot {properties}".Split(' ').Select(property => property.Split('.', '='));
        var obstacles = new StartObstacles(Read("orders"), name => Task.FromResult<UnitProperties?>(Read(name)));
        return obstacles.ExplainAsync(new UnitSnapshot("orders", new UnitFacts(UnitState.Inactive), new UnitSetup()));

        UnitProperties Read(string unit)
        {
            var values = new Dictionary<string, VariantValue> { ["ActiveState"] = "inactive" };
            foreach (var field in fields.Where(field => field[0] == unit))
            {
                if (field[1].EndsWith("State", StringComparison.Ordinal)) values[field[1]] = field[2];
                else values[field[1]] = VariantValue.Array(new[] { field[2] });
            }

            return new UnitProperties(values);
        }
    }
}
