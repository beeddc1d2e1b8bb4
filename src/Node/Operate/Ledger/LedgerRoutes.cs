using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Operate.Ledger;

/// <summary>The response of <c>/api/v1/ledger</c>: the outcomes of the lines of all nodes.</summary>
/// <param name="Since">The beginning of the first hour.</param>
/// <param name="Total">The total of lines.</param>
/// <param name="Samples">The total of samples; null where there are none.</param>
/// <param name="Missing">Messages that say which hours and nodes are not counted, and why.</param>
/// <param name="Departed">As in <see cref="WholeLedger"/>.</param>
/// <param name="Signals">Totals by signal.</param>
internal sealed record LedgerAnswer(
    DateTimeOffset Since, DateTimeOffset Until, LedgerGrouping By, IReadOnlyList<LedgerBalance> Rows,
    LedgerBalance Total, LedgerBalance? Samples, IReadOnlyList<string> Missing,
    IReadOnlyDictionary<string, string>? Departed = null, IReadOnlyList<SignalBalance>? Signals = null,
    IReadOnlyList<SignalRead>? Reads = null)
{
    /// <summary>The entries of <c>missing</c> that each name one absent node.</summary>
    public IReadOnlyList<string> Absences { get => field ?? []; init; }

    /// <summary>The nodes that the rows refer to.</summary>
    public IReadOnlyList<LedgerNode> Nodes { get => field ?? []; init; }
}

/// <summary>A node that has rows in the ledger.</summary>
/// <param name="Status">As in the list of hosts, such as alive, stopped or missing.</param>
internal sealed record LedgerNode(string Id, string Name, string Status);

/// <summary>How much of one signal was read, for the key and node of a row.</summary>
internal sealed record SignalRead(string? Key, string? Node, string Signal, long Count);

/// <summary><c>/api/v1/ledger</c>: how many lines all nodes have read, and how many of them are delivered, in the
/// backlog or the broker, dropped, dead letters or discarded.</summary>
internal sealed class LedgerRoutes(Participation cluster, NodeDelivery delivery, TimeProvider time) : IAdminRoutes
{
    public const string Path = "/api/v1/ledger";

    /// <summary>The other name of the grouping by node.</summary>
    private const string ByHost = "host";

    public static string[] Groupings =>
        [.. Enum.GetNames<LedgerGrouping>().Select(name => name.ToLowerInvariant()), ByHost];

    public void Map(IEndpointRouteBuilder routes) => routes.MapGet(Path, AnswerAsync).Describe(static () => new(
        "getLedger", "Get the outcome of every line of a period", typeof(LedgerAnswer),
        [
            .. SinceParameter.DescribePeriod(), ApiParameter.Choice("by", "The grouping. Default: source.", Groupings),
            ApiParameter.Tenant, ApiParameter.Node,
        ]));

    /// <summary>Replaces the messages that can name the hosts of other tenants, or count their lines.</summary>
    private LedgerAnswer Confine(LedgerAnswer answer, string? periodGap, TenantScope reader)
    {
        List<string> missing = periodGap is null ? [] : [periodGap];
        if (answer.Missing.Except(answer.Absences).Count() > missing.Count)
            missing.Add("the counts of some nodes are missing or inexact; a token without tenants shows which");
        var absences = Roster.Read(cluster.Members, reader.Tenants, isLimited: true).DescribeBacklogGaps();
        return answer with { Missing = [.. missing, .. absences], Absences = absences };
    }

    private async Task AnswerAsync(HttpContext context)
    {
        var query = context.Request.Query;
        var now = time.GetUtcNow();
        try
        {
            var period = HourPeriod.Read(query, now);
            var by = query["by"].ToString() switch
            {
                "" => LedgerGrouping.Source,
                ByHost => LedgerGrouping.Node,
                var name => Enum.Parse<LedgerGrouping>(name, ignoreCase: true),
            };
            var reader = new ClusterLedger(cluster)
            {
                Inventory = cluster.Members.Inventory,
                Scope = new LedgerScope(period.Until, TenantSelections.Read(context, delivery)),
                Node = FindNode(query["node"].ToString(), period.Since),
            };
            var answer = await ReadAsync(reader, period.Since, now, by, context.RequestAborted);
            var periodGap = answer.Since > period.Since ? answer.Missing[0] : null;
            if (context.Features.Get<TenantScope>() is { } scope) answer = Confine(answer, periodGap, scope);
            await AdminServer.JsonAsync(context, answer);
        }
        catch (InvalidDataException mistake)
        {
            await ErrorResponse.WriteAsync(
                context, StatusCodes.Status400BadRequest, mistake.Message, CommandCatalogue.Nodes);
        }
    }

    /// <returns>The id of the node, which may have departed. Null if <paramref name="wanted"/> is empty.</returns>
    /// <exception cref="InvalidDataException">No node has this name or id, or several have.</exception>
    private string? FindNode(string wanted, DateTimeOffset since)
    {
        if (wanted.Length == 0) return null;
        var known = Roster.Read(cluster.Members).Nodes.Select(node => (node.Id, node.State.Name))
            .Concat((cluster.Members.Inventory?.ListDeparted(since) ?? []).Select(node => (node.Id, node.Name)));
        var ids = known.Where(node => wanted == node.Id || wanted == node.Name || wanted == $"{node.Name}@{node.Id}")
            .Select(node => node.Id).Distinct().ToList();
        return ids.Count switch
        {
            1 => ids[0],
            0 => throw new InvalidDataException($"node {wanted} not found: see {CommandCatalogue.Nodes}"),
            _ => throw new InvalidDataException(
                $"{ids.Count} nodes are named {wanted}: specify one of {string.Join(", ", ids)}"),
        };
    }

    /// <summary>Reads and combines the ledgers of all nodes.</summary>
    /// <param name="since">The start of the first hour.</param>
    private async Task<LedgerAnswer> ReadAsync(
        ClusterLedger reader, DateTimeOffset since, DateTimeOffset now, LedgerGrouping by, CancellationToken cancel)
    {
        var earliest = SinceParameter.HourOf(now.AddDays(-LedgerSummary.DaysMax));
        var ledger = await reader.ReadAsync(since > earliest ? since : earliest, by, cancel);
        List<string> missing = [.. ledger.Missing];
        if (ledger.Since > since)
        {
            missing.Insert(0, $"it covers only the time since {ledger.Since:u}, because counts are kept for at most "
                + $"{LedgerSummary.DaysMax} days");
        }

        var roster = Roster.Read(cluster.Members);
        var rows = ledger.Rows.Select(row => row.As(by)).ToList();
        if (by == LedgerGrouping.Node && reader.Scope.Tenants is null) rows.AddRange(ListQuietHosts());
        var members = roster.Nodes.ToDictionary(node => node.Id);
        return new LedgerAnswer(
            ledger.Since, reader.Scope.Until ?? now, by, rows, TotalOf(LedgerKind.Lines)!,
            TotalOf(LedgerKind.Samples), missing, ledger.Departed, SignalBalance.Sum(ledger.ByDestination),
            [
                .. ledger.ByDestination.GroupBy(
                    row => new SignalRead(row.Key, row.Node, SignalBalance.GetSignal(row), 0),
                    (read, same) => read with { Count = same.Sum(row => row.As(by).Read.Lines) }),
            ])
        {
            Absences = ledger.Absences,
            Nodes =
            [
                .. rows.Select(row => row.Node).OfType<string>().Distinct().Select(id => new LedgerNode(
                    id, ledger.Departed.GetValueOrDefault(id) ?? roster.Names.Of(id),
                    members.GetValueOrDefault(id)?.GetStatus() ?? HostInventory.GetName(HostStatus.Retired))),
            ],
        };

        // An empty row for each host that should have been collecting, so that a host without lines stands out.
        IEnumerable<LedgerBalance> ListQuietHosts()
        {
            var later = AuditGaps.ListJoinedLater(cluster.Members.Inventory, reader.Scope.Until);
            return roster.Hosts.Select(host => host.Id)
                .Where(id => reader.Node is null || id == reader.Node)
                .Except(later.Concat(ledger.Rows.Select(row => row.Key!)))
                .Select(id => new LedgerBalance { Key = id, Node = id });
        }

        LedgerBalance? TotalOf(LedgerKind kind)
        {
            var ofKind = ledger.Rows.Where(row => row.Kind == kind).ToList();
            if (ofKind.Count == 0 && kind != LedgerKind.Lines) return null;
            return LedgerView.Sum(ofKind).As(LedgerGrouping.Source) with
            {
                Kind = kind, Key = null, Hour = null, Node = null,
            };
        }
    }
}
