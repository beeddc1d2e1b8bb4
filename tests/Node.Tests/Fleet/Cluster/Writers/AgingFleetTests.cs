using Weir.Node.Fleet.Cluster;
using Weir.Node.Fleet.Cluster.Writers;
using Weir.Node.Operate.Ledger;
using Weir.Node.Operate.Nodes;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Ports;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.Node.Tests.Fleet.Cluster.Writers;

/// <summary>10,000 ephemeral hosts come and go over two years. The last 200 of them go within the last hour.</summary>
[Trait("Kind", "Slow")]
public sealed class AgingFleetTests(ITestOutputHelper output)
{
    private const int Hosts = 10_000, LastHosts = 200, Weeks = 104;
    private const int CrashEvery = 50, LongRunEvery = 150;

    private static readonly string[] Tenants = ["ads", "search", "shop"];

    private readonly ManualTime _time = new();
    private readonly Random _random = new(1);

    /// <summary>What the endpoint has received, and whether its host stopped cleanly.</summary>
    private readonly List<(DateTimeOffset Hour, string Tenant, long Lines, bool IsClean)> _endpoint = [];

    private int _departed;

    [Fact]
    public async Task The_state_of_writers_levels_off_and_the_status_and_the_ledger_stay_right()
    {
        var (journal, sizes) = Age();
        await using var rig = await ClusterRig.StartAsync("w", new ClusterLinks { Name = "w", IsLinked = true }, _time);
        var writer = new SimulatedWriter(_time, journal, rig.Part.Participation.Members);
        while (_departed < Hosts) RunHost(writer);
        var terminal = new StringWriter();
        var client = new AdminClient(rig.Admin.Client, new Screen(terminal, 80, HasColour: false), terminal);

        var overview = await client.GetOverviewAsync(default);
        var cluster = await client.GetAsync<ClusterAnswer>("/api/v1/cluster?brief=true", default);
        ProblemText.Print(overview, client.Screen);
        NodesCommand.Print(cluster.Members, client.Screen);
        var byNode = await client.GetAsync<LedgerAnswer>("/api/v1/ledger?by=node&since=30d", default);
        LedgerCommand.Print(byNode, client.Screen);
        var month = await client.GetAsync<LedgerAnswer>("/api/v1/ledger?by=tenant&since=30d", default);
        var quarter = await client.GetAsync<LedgerAnswer>("/api/v1/ledger?by=tenant&since=90d", default);

        output.WriteLine($"{terminal}{string.Join('\n', quarter.Missing)}");
        Assert.Empty(overview.Problems);
        Assert.InRange(cluster.Members.Count(node => node.IsRetired), LastHosts * 9 / 10, LastHosts);
        Assert.InRange($"{terminal}".Count('\n'), 1, 14);
        AssertLedger(month);
        Assert.Equal(month.Total.Delivered, byNode.Total.Delivered);
        Assert.Equal((month.Since, month.Missing.Count + 1), (quarter.Since, quarter.Missing.Count));

        // Records are kept for 395 days, so the level is reached in week 57.
        var (early, late) = (sizes[60..82], sizes[82..]);
        Assert.InRange(late.Max(size => size.Records), 1, early.Max(size => size.Records) * 1.02);
        Assert.InRange(late.Max(size => size.Bytes), 1, early.Max(size => size.Bytes) * 1.05);
        Assert.InRange(late.Max(size => size.JournalBytes), 1, early.Max(size => size.JournalBytes) * 1.1);
    }

    /// <returns>The journal of one of two writers, and its size after each week.</returns>
    private (List<ClusterDecision> Journal, Size[] Sizes) Age()
    {
        var (writer, other) = (new SimulatedWriter(_time, []), new SimulatedWriter(_time, []));
        var sizes = new Size[Weeks];
        var snapshotLength = 0;
        for (var week = 0; week < Weeks; week++)
        {
            var count = (Hosts - LastHosts) * (week + 1) / Weeks - _departed;
            for (var i = 0; i < count; i++)
            {
                _time.Advance(TimeSpan.FromDays(7) / count);
                RunHost(writer);
            }

            writer.ExpireMembers();
            writer.RunUpkeep();
            if (week % 13 == 12) other.HearGossip(writer);
            if (week % 13 == 12) other.RunUpkeep();
            var journalBytes = writer.Journal.Sum(decision => decision.CalculateSize());
            if (writer.Journal.Count - snapshotLength >= DecisionJournal.SnapshotEvery)
            {
                writer.SaveSnapshot();
                snapshotLength = writer.Journal.Count;
            }

            var all = writer.Decisions.All;
            sizes[week] = new Size(all.Count, all.Sum(decision => decision.CalculateSize()), journalBytes);
            if (week % 13 == 12) output.WriteLine($"week {week + 1}: {sizes[week]}");
        }

        output.WriteLine($"largest journal: {sizes[60..82].Max(size => size.JournalBytes)} bytes in weeks 61 to 82, "
            + $"{sizes[82..].Max(size => size.JournalBytes)} later");
        Assert.Equal(writer.Decisions.All.Count, other.Decisions.All.Count);
        Assert.Equal(writer.Decisions.All.Count, other.Set.All.Count());
        return (other.Journal, sizes);
    }

    /// <summary>A host reports the hours that end now, and goes.</summary>
    private void RunHost(SimulatedWriter writer)
    {
        var id = $"{++_departed:x20}";
        var isClean = _departed % CrashEvery != 1;
        var hours = _departed % LongRunEvery == 0 ? 45 * 24 : _random.Next(1, 8);
        var now = _time.GetUtcNow();
        var lastHour = SinceParameter.HourOf(now);
        List<LedgerRow> rows = [];
        foreach (var hour in Enumerable.Range(0, hours).Select(age => lastHour.AddHours(-age)))
        {
            var tenant = Tenants[_random.Next(Tenants.Length)];
            var lines = _random.Next(1, 100_000);
            _endpoint.Add((hour, tenant, lines, isClean));
            foreach (var outcome in (string[])[LedgerOutcome.Read, LedgerOutcome.Delivered])
                rows.Add(new LedgerRow(hour, new("app", ClusterRig.Destination, tenant, outcome, lines, 120L * lines)));
        }

        var createdAt = lastHour.AddHours(1 - hours);
        var summary = LedgerSummary.Encode(ReadSince(lastHour.AddHours(-LedgerSummary.HoursMax)), createdAt);
        writer.Connect(id, HostLifetime.Ephemeral, summary);
        if (!isClean)
        {
            writer.Lose(id);
            return;
        }

        var month = ReadSince(lastHour.AddDays(-LedgerSummary.DaysMax));
        var byTenant = LedgerSummary.EncodeByTenant(month, createdAt, now);
        writer.HearGoodbye(id, new Goodbye());
        writer.HearGoodbye(id, new Goodbye { BacklogBytes = 0, Ledger = summary, TenantLedger = byTenant });

        LedgerRows ReadSince(DateTimeOffset since) => new(since, rows.FindAll(row => row.Hour >= since));
    }

    private void AssertLedger(LedgerAnswer month)
    {
        var received = _endpoint.Where(count => count.Hour >= SinceParameter.HourOf(month.Until.AddDays(-30)))
            .ToLookup(count => count.IsClean ? count.Tenant : DepartedLines.Key, count => count.Lines);
        var counted = month.Rows.ToLookup(row => row.Key!, row => row.Delivered.Lines);

        output.WriteLine($"{month.Departed!.Count} hosts: " + string.Join(", ", counted.Select(
            tenant => $"{tenant.Key} {tenant.Sum()} of {received[tenant.Key].Sum()}")));
        Assert.All([.. Tenants, DepartedLines.Key], key => Assert.Equal(received[key].Sum(), counted[key].Sum()));
        Assert.Contains(DepartedLines.Key, Assert.Single(month.Missing));
    }

    /// <param name="Bytes">Of the records, encoded.</param>
    /// <param name="JournalBytes">Of the last snapshot and the events after it.</param>
    private sealed record Size(int Records, int Bytes, int JournalBytes);
}
