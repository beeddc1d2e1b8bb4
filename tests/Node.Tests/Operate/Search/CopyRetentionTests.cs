using Weir.Node.Operate.Search;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.LogQl;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Search;

public sealed class CopyRetentionTests : IDisposable
{
    private static readonly DateTimeOffset Noon = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);

    private readonly string _folder = Directory.CreateTempSubdirectory("weir-retention-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Provokes("config.retention_held")]
    public void Minutes_wait_for_one_day_across_restarts()
    {
        Start("7d", Noon);
        Start("3m", Noon);

        var held = Start("3m", Noon.AddHours(23));

        Assert.Equal(TimeSpan.FromDays(7), held.GetAge(Noon.AddHours(23)));
        Assert.Equal(("config.retention_held", "90"), (held.FindWarning(Noon)?.Code, held.FindWarning(Noon)?["days"]));
        AssertApplies(held, Noon.AddHours(24));
        AssertApplies(Start("3m", Noon.AddHours(25)), Noon.AddHours(25));
    }

    [Theory]
    [InlineData("7d", "180s", 48)]
    [InlineData("7d", "1h", 48)]
    [InlineData("7d", "1h30m", 48)]
    [InlineData("7d", "1440m", 48)]
    [InlineData("7d", "3m", 23)]
    [InlineData("1h", "3m", 48)]
    [InlineData("3m", "90d", 48)]
    public void Other_changes_apply_at_once(string before, string after, int oldestHours)
    {
        Start(before, Noon);

        AssertApplies(Start(after, Noon, oldestHours), Noon);
    }

    [Fact]
    public void A_second_value_in_minutes_waits_again_with_the_first_retention()
    {
        Start("7d", Noon);
        Start("3m", Noon);

        Assert.Equal(TimeSpan.FromDays(7), Start("6m", Noon.AddHours(20)).GetAge(Noon.AddHours(43)));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("weir-store-retention 1\nx\ny\nz\n")]
    public void Without_a_usable_record_all_lines_outlast_the_wait(string? text)
    {
        Start("1h", Noon);
        CopyRetention.Forget(_folder);
        if (text is not null) File.WriteAllText($"{_folder}/store-retention", text);

        Assert.Equal(TimeSpan.FromDays(3), Start("3m", Noon).GetAge(Noon));
    }

    private static void AssertApplies(CopyRetention retention, DateTimeOffset now)
    {
        Assert.Equal(retention.Age, retention.GetAge(now));
        Assert.Null(retention.FindWarning(now));
    }

    private CopyRetention Start(string value, DateTimeOffset now, int oldestHours = 48)
    {
        Assert.True(LogQlQuantity.TryDuration(value, out var age));
        return new CopyRetention(age) { Written = new("HISTORY", value) }
            .Resume(_folder, UnixNanoseconds.Of(Noon.AddHours(-oldestHours)), now);
    }
}
