using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.Alerting.Notifying;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Fingerprints;

namespace Weir.Node.Tests.Watch.Alerting;

/// <summary>New errors of the workload pg, which has the label app=postgresql and runs in two namespaces.</summary>
public sealed class ScopedErrorTests
{
    private const string Error = "ERROR deadlock detected";

    private readonly SimulatedFleet _fleet = new(new AlertingOptions
    {
        Rules = [new() { Name = "NewError", Filter = "level>=error", IsNew = true }],
        Receivers = [SimulatedFleet.Receiver("ntfy")],
    });

    public ScopedErrorTests()
    {
        Log("staging", "INFO started");
        Log("production", "INFO started");
        _fleet.Time.Advance(TimeSpan.FromHours(1.1));
        _fleet.Run(30);
    }

    private IEnumerable<AlertRecord> Sent => _fleet.Sent.SelectMany(message => message.Alerts);

    [Theory]
    [InlineData(Error)]
    [InlineData("ERROR failed\njava.io.IOException: no price list\n\tat shop.Cart.load(Cart.java:17)")]
    public void An_error_is_new_once_in_each_scope_and_a_later_scope_inherits_it(string entry)
    {
        foreach (var space in (string[])["staging", "production", "preview", "staging", "production", "preview"])
        {
            Log(space, entry.Split('\n'));
            _fleet.FailOver(downSeconds: 300);
            _fleet.Run(30);
        }

        Assert.Equal(["staging/pg", "production/pg"], _fleet.Sent.Select(sent => ChatText.CreateTitle(sent)[16..]));
        Assert.Equal(["", "production"], Sent.Select(alert => alert.Labels.GetValueOrDefault("scope", "")));
        Assert.All(Sent, alert => Assert.Equal("postgresql", alert.Labels["service"]));
    }

    [Fact]
    public void A_kind_that_was_reported_without_a_scope_is_known_in_all()
    {
        _fleet.Write(0, [Error], app: "postgresql");
        _fleet.Run(30);

        Log("production", Error);

        Assert.DoesNotContain("scope", Assert.Single(Sent).Labels.Keys);
    }

    [Fact]
    public void A_flood_in_one_scope_withholds_nothing_in_another()
    {
        Log("staging", [.. "bank disk mail queue cache index".Split(' ').Select(cause => $"ERROR {cause} failed")]);
        Log("production", Error);

        Assert.Equal("service=staging/pg", Assert.Single(Sent, alert => alert.Labels.ContainsKey("overflow")).Filter);
        Assert.Single(Sent, alert => alert.Scope == "production");
    }

    [Theory]
    [InlineData("postgresql", 0)]
    [InlineData("pg", 0)]
    [InlineData("staging/pg", 1)]
    [InlineData("other", 2)]
    public void A_silence_takes_the_released_id_with_any_name(string service, int messages)
    {
        var end = _fleet.Clock.NowMs + 600_000;
        var id = ErrorKindId.Format(ErrorKindId.Of("postgresql", ErrorFingerprint.Of("ERROR deadlock detected"u8, [])));
        _fleet.State.TryAddSilence(
            "a", new() { EndsAt = end, KeptUntil = end, Matchers = { ["error_kind"] = id, ["service"] = service } });

        Log("staging", Error);
        Log("production", Error);

        Assert.Equal(messages, Sent.Count());
    }

    [Theory]
    [InlineData(AlertLimits.ServicesMax + 1, 1)]
    [InlineData(300, 1000)]
    public void Preview_namespaces_displace_neither_a_service_nor_a_lasting_scope(int previews, int kindsEach)
    {
        var memory = new KindMemory();
        var all = new KnownErrorsKey("rule", "", "cart", 1);
        KnownErrorsKey[] kept = [all, all with { Scope = "production" }];
        foreach (var key in kept) memory.AddKind(memory.AddService(key, 0, AlertLimits.LearningMs), 7, new(1, 1));

        for (var i = 0; i < previews; i++)
        {
            var now = AlertLimits.LearningMs + i;
            var preview = memory.AddService(all with { Scope = $"pr-{i}" }, now, now);
            for (var kind = 0; kind < kindsEach; kind++) memory.AddKind(preview, (ulong)kind, new(now, 0));
        }

        Assert.All(kept, key => Assert.True(memory.Find(key)?.Knows(7, 1)));
        Assert.Null(memory.Find(all with { Scope = "pr-0" }));
    }

    private void Log(string space, params string[] lines)
    {
        _fleet.Hosts[0].Read(lines, "", "postgresql", 0, "namespace", space, "pod", "pg-0");
        _fleet.Run(60);
    }
}
