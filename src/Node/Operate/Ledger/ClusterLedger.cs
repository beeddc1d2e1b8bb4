using System.Collections.Immutable;
using Google.Protobuf;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Logging;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Operate.Ledger;

/// <summary>One node's answer to a request for its ledger.</summary>
/// <param name="Since">The start of the first hour that both <c>Agent</c> and <c>Writer</c> cover completely.</param>
/// <param name="Agent">The counts of the lines that the node read itself.</param>
/// <param name="Writer">The outcomes of the lines that the node consumed from the broker as a writer.</param>
/// <param name="Doubtful">Writer counts that another node may have recorded too.</param>
/// <param name="EmptyShards">The number of the node's shards that are empty, by destination. Null if it was not
/// requested.</param>
/// <param name="Began">When the node began to count.</param>
/// <param name="Writers">The names of the writers that the node knows, by id.</param>
internal sealed record LedgerPart(
    DateTimeOffset Since, IReadOnlyList<LedgerBalance> Agent, IReadOnlyList<LedgerBalance> Writer,
    IReadOnlyList<DoubtfulRow> Doubtful, IReadOnlyDictionary<string, int>? EmptyShards,
    DateTimeOffset Began, IReadOnlyDictionary<string, string>? Writers = null)
{
    /// <summary>Confirms that the node has applied the request's <see cref="LedgerScope"/>. A node that ignores it
    /// would answer another question.</summary>
    public bool AppliesScope { get; init; }

    /// <inheritdoc cref="ServiceLedger.Gaps"/>
    public IReadOnlyList<string> Gaps { get => field ?? []; init; }
}

/// <summary>A node that has answered with its ledger.</summary>
internal sealed record CountedNode(string Id, string Name, DateTimeOffset SpoolCreatedAt);

/// <summary>The combined ledger of all nodes.</summary>
/// <param name="Since">The beginning of the first hour.</param>
/// <param name="Missing">Messages that say which nodes' lines are not counted, and why.</param>
/// <param name="Began">When the first node began to count.</param>
/// <param name="Departed">Names of the hosts that are counted as of their last report, by id.</param>
/// <param name="ByDestination">The rows before their destinations were added up.</param>
internal sealed record WholeLedger(
    DateTimeOffset Since, IReadOnlyList<LedgerBalance> Rows, IReadOnlyList<string> Missing, DateTimeOffset Began,
    IReadOnlyDictionary<string, string> Departed, IReadOnlyList<LedgerBalance> ByDestination)
{
    /// <summary>The entries of <see cref="Missing"/> that each name one absent node.</summary>
    public IReadOnlyList<string> Absences { get; init; } = [];
}

/// <summary>Adds up the ledgers of all nodes.</summary>
/// <seealso href="docs/decisions/0043-accounts-beyond-a-node.md"/>
internal sealed class ClusterLedger(Participation cluster)
{
    /// <summary>Supplies the totals of departed hosts. If null, only running nodes are counted.</summary>
    public IHostInventory? Inventory { get; init; }

    public LedgerScope Scope { get; init; } = LedgerScope.All;

    /// <summary>The id of the only node whose lines are wanted; null for all nodes.</summary>
    public string? Node { get; init; }

    /// <param name="since">The beginning of an hour.</param>
    public async Task<WholeLedger> ReadAsync(DateTimeOffset since, LedgerGrouping by, CancellationToken cancel)
    {
        var first = await AskAsync(since, by, looksAtBroker: false, cancel);
        if (first.Since > since) first = await AskAsync(first.Since, by, looksAtBroker: false, cancel);
        var second = JoinedLedger.IsSettled(first.Ledgers)
            ? first : await AskAsync(first.Since, by, looksAtBroker: true, cancel);
        var rows = JoinedLedger.Join(first.Ledgers, second.Ledgers, second.IsEmpty);
        if (rows.Any(row => row.Lost > 0 || row.Doubled > 0))
        {
            // Read once more before reporting a difference: a writer may have recorded an outcome between the two
            // readings.
            (first, second) = (second, await AskAsync(first.Since, by, looksAtBroker: true, cancel));
            rows = JoinedLedger.Join(first.Ledgers, second.Ledgers, second.IsEmpty);
        }

        var silent = second.Ledgers.Writers.Select(row => row.Node ?? "").Except(second.Ledgers.Nodes);
        // Users compare the totals by tenant with the endpoint's own counts, so that report must also name each
        // departed node for which the writers have no totals.
        var isByTenant = by == LedgerGrouping.Tenant || Scope.Tenants is not null;
        var expected = isByTenant || by == LedgerGrouping.Service
            ? Inventory?.ListDeparted(first.Since).Where(node => IsWanted(node.Id)) : null;
        var reports = Inventory?.ReadLedgers(first.Since, isByTenant).Where(report => IsWanted(report.Host.Id));
        var departed = DepartedLines.Sum(reports ?? [], second.Nodes, first.Since, by, expected, Scope);
        List<string> absences =
            cluster.Members.AreLinked ? [.. NodeAnswers.DescribeAbsent(cluster, departed.Names, IsWanted)] : [];
        rows = [.. rows.Where(row => IsWanted(row.Node))];
        return new WholeLedger(
            first.Since, LedgerView.Group(rows.Select(row => row with { Destination = null }).Concat(departed.Rows)),
            [
                .. second.Errors, .. departed.Gaps,
                .. silent.Select(node => $"node {cluster.Members.Names.Of(node)} is unreachable: "
                    + "its lines are counted as delivered, but not as read"),
                .. cluster.Members.AreLinked ? absences
                    : JoinedLedger.IsSettled(second.Ledgers) ? [] : second.Ledgers.SilentWriters.Select(
                        writer => $"writer {second.Writers[writer]} is unreachable: "
                            + "the lines that it delivered are counted as still in the broker"),
            ],
            first.Began, departed.Names, [.. rows, .. departed.Rows]) { Absences = absences };
    }

    private bool IsWanted(string? node) => Node is null || node == Node;

    /// <summary>Turns the answer of a node that has ignored the scope into an error.</summary>
    private NodeAnswer Check(string node, NodeAnswer answer) =>
        Scope == LedgerScope.All || answer.IsError || NodeAnswers.Read<LedgerPart>(answer).AppliesScope ? answer
            : new NodeAnswer(
                $"node {cluster.Members.Names.Of(node)} cannot select a period or a tenant: upgrade it", default);

    private async Task<Reading> AskAsync(
        DateTimeOffset since, LedgerGrouping by, bool looksAtBroker, CancellationToken cancel)
    {
        var answers = await NodeAnswers.AskAllAsync(cluster, () => new Request
        {
            ReadLedger = new ReadLedger
            {
                SinceMs = since.ToUnixTimeMilliseconds(), By = by.ToString(), LooksAtBroker = looksAtBroker,
                UntilMs = Scope.Until?.ToUnixTimeMilliseconds() ?? 0, Tenants = Scope.Tenants,
            },
        }, cancel);
        answers = [.. answers.Select(one => (one.Node, Check(one.Node, one.Answer)))];
        var parts = answers.Where(answer => !answer.Answer.IsError)
            .Select(answer => NodeAnswers.Read<LedgerPart>(answer.Answer)).ToList();
        var doubtful = LedgerView.Of(Scope.Select(await ResolveAsync(parts, cancel)), by);
        var members = cluster.Members.All;
        var shards = members.Select(member => member.State.ShardCount).DefaultIfEmpty().Max();
        var nodes = answers.Where(answer => !answer.Answer.IsError).Select(answer => answer.Node).ToHashSet();
        // A node that started while a writer was unreachable does not know that writer, so combine the lists of all
        // nodes.
        var writers = parts.SelectMany(part => part.Writers ?? ImmutableDictionary<string, string>.Empty)
            .DistinctBy(writer => writer.Key).ToDictionary();
        return new Reading(
            parts.Select(part => part.Since).Append(since).Max(),
            new NodeLedgers(
                LedgerView.Group(parts.SelectMany(part => part.Agent)),
                LedgerView.Group(parts.SelectMany(part => part.Writer).Concat(doubtful)),
                nodes)
            {
                SilentWriters = [.. writers.Keys.Except(nodes)],
            },
            destination => shards > 0
                && parts.Sum(part => part.EmptyShards?.GetValueOrDefault(destination) ?? 0) >= shards,
            [
                .. answers.Where(answer => answer.Answer.IsError).Select(answer => answer.Answer.Error),
                .. answers.Where(answer => !answer.Answer.IsError).Zip(parts).Where(one => IsWanted(one.First.Node))
                    .SelectMany(one => one.Second.Gaps),
            ],
            parts.Select(part => part.Began).DefaultIfEmpty().Min(), writers,
            [
                .. answers.Where(answer => !answer.Answer.IsError).Zip(parts).Join(
                    members, one => one.First.Node, member => member.Id,
                    (one, member) => new CountedNode(member.Id, member.State.Name, one.Second.Began)),
            ]);
    }

    /// <inheritdoc cref="JoinedLedger.CountOnce"/>
    private async Task<IReadOnlyList<HandoverRow>> ResolveAsync(
        IReadOnlyList<LedgerPart> parts, CancellationToken cancel)
    {
        var doubtful = parts.SelectMany(part => part.Doubtful).Select(row => row.Key).Distinct().ToList();
        if (doubtful.Count == 0) return [];
        var keys = ByteString.CopyFrom(JsonText.ToBytes<IReadOnlyList<HandoverKey>>(doubtful));
        var answers = await NodeAnswers.AskAllAsync(
            cluster, () => new Request { FindHandovers = new FindHandovers { Keys = keys } }, cancel);
        return JoinedLedger.CountOnce(
            parts.Select(part => part.Doubtful),
            answers.Where(answer => !answer.Answer.IsError)
                .SelectMany(answer => NodeAnswers.Read<IReadOnlyList<HandoverKey>>(answer.Answer)));
    }

    private sealed record Reading(
        DateTimeOffset Since, NodeLedgers Ledgers, Func<string, bool> IsEmpty, IReadOnlyList<string> Errors,
        DateTimeOffset Began, IReadOnlyDictionary<string, string> Writers, IReadOnlyList<CountedNode> Nodes);
}
