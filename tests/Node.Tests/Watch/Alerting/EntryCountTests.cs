using Weir.Node.Watch.Alerting.Rules;

namespace Weir.Node.Tests.Watch.Alerting;

/// <summary>Rules on streams with stack traces.</summary>
public sealed class EntryCountTests
{
    private const string Header = "2026-01-02 10:00:00,123 ERROR Payment failed";
    private const string Java = "java.io.IOException: disk full", JavaFrame = "\tat shop.Pay.run(Pay.java:10)";

    private readonly SimulatedFleet _fleet = new(new AlertingOptions
    {
        Rules = [new() { Name = "Errors", Filter = "level>=error" }], Receivers = [SimulatedFleet.Receiver("ntfy")],
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_entry_counts_once_and_its_example_names_the_exception(bool isJoined)
    {
        string[] lines =
        [
            Header, "Traceback (most recent call last):",
            .. Enumerable.Repeat("  File \"/srv/shop/pay.py\", line 10, in pay", 30), "KeyError: 'card'",
        ];

        _fleet.Write(0, isJoined ? [string.Join('\n', lines)] : lines);
        _fleet.Run();

        var alert = Assert.Single(_fleet.Firing);
        Assert.Equal((1, $"{Header}\nKeyError: 'card'"), ((int)alert.Value, alert.Example));
    }

    [Fact]
    public void The_example_takes_no_exception_from_the_next_entry()
    {
        _fleet.Write(0, [Header, "2026-01-02 10:00:00,124 WARN Retrying", Java, JavaFrame]);
        _fleet.Run();

        Assert.Equal(Header, Assert.Single(_fleet.Firing).Example);
    }

    [Fact]
    public void A_trace_under_a_warning_is_no_error_even_in_a_later_batch_and_one_of_another_tenant_is()
    {
        _fleet.Write(0, ["2026-01-02 10:00:00,124 WARN Retrying"], "a");
        _fleet.Write(0, [Java, JavaFrame], "b");
        _fleet.Write(0, [Java, JavaFrame], "a");
        _fleet.Run();

        Assert.Equal("b", Assert.Single(_fleet.Firing).Tenant);
    }
}
