using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Ledger;

/// <summary>The ledgers of a RabbitMQ fleet's nodes, collected at about the same time.</summary>
/// <param name="Agents">The balances of the lines that the nodes have read, with their outcomes on those nodes.</param>
/// <param name="Writers">The writers' outcomes for the lines that were handed to the broker.</param>
/// <param name="Nodes">The ids of the nodes that responded.</param>
public sealed record NodeLedgers(
    IReadOnlyList<LedgerBalance> Agents, IReadOnlyList<LedgerBalance> Writers, IReadOnlySet<string> Nodes)
{
    /// <summary>The writers that did not respond. No other node knows what they have delivered.</summary>
    public IReadOnlyList<string> SilentWriters { get; init; } = [];
}

/// <summary>Joins the agents' counts of lines handed to the broker with the writers' outcomes for those
/// lines.</summary>
/// <remarks>Agents and writers are read at different moments while lines flow, so two readings are compared. Lines are
/// lost if the first reading had handed them over, the second has no outcome for them, and the broker is empty. Lines
/// are duplicated if the first reading had delivered more than the second had handed over.</remarks>
public static class JoinedLedger
{
    /// <summary>Whether all lines that were handed over have an outcome, in which case one reading is enough.</summary>
    public static bool IsSettled(NodeLedgers ledgers) =>
        Pair(ledgers, ledgers).All(pair => pair.Handed.HandedOver.Lines == EndedOf(pair.Done).Lines);

    /// <param name="isEmpty">Whether the broker held nothing for a destination before the second reading.</param>
    /// <returns>A balance for each key, destination and node.</returns>
    public static IReadOnlyList<LedgerBalance> Join(NodeLedgers first, NodeLedgers second, Func<string, bool> isEmpty)
    {
        var before = Pair(first, second).ToDictionary(pair => pair.Key);
        var early = Pair(second, first).ToDictionary(pair => pair.Key);
        return
        [
            .. Pair(second, second).Select(pair =>
            {
                var (handed, done) = (pair.Handed, pair.Done);
                var whole = handed + done;
                // If a node did not respond, it is unknown how many lines it has handed over.
                if (!second.Nodes.Contains(pair.Key.Node ?? "")) return whole with { HandedOver = default };
                var isKnown = second.SilentWriters.Count == 0 && isEmpty(pair.Key.Destination ?? "");
                var lost = isKnown && before.TryGetValue(pair.Key, out var old)
                    ? Math.Max(RestOf(old).Lines, 0) : 0;
                var doubled = early.TryGetValue(pair.Key, out var known) ? Math.Max(-RestOf(known).Lines, 0) : 0;
                var rest = RestOf(pair);
                return whole with
                {
                    HandedOver =
                        rest.Lines > lost ? new LineVolume(rest.Lines - lost, Math.Max(rest.Bytes, 0)) : default,
                    Lost = handed.Lost + lost,
                    Doubled = handed.Doubled + doubled,
                };
            }),
        ];
    }

    /// <summary>Returns the outcomes of fragments in doubt. A fragment that several writers received, because one
    /// crashed or stalled, is counted only once.</summary>
    /// <param name="doubtful">For each writer, the rows of the fragments that it received in doubt.</param>
    /// <param name="counted">The fragments that some writer has counted without doubt.</param>
    public static IReadOnlyList<HandoverRow> CountOnce(
        IEnumerable<IReadOnlyList<DoubtfulRow>> doubtful, IEnumerable<HandoverKey> counted)
    {
        var rows = new List<HandoverRow>();
        var known = counted.ToHashSet();
        foreach (var ofWriter in doubtful)
        {
            var first = ofWriter.Where(row => !known.Contains(row.Key)).ToList();
            rows.AddRange(first.Select(row => row.Row));
            known.UnionWith(first.Select(row => row.Key));
        }

        return rows;
    }

    private static LineVolume RestOf(in Handover pair) => pair.Handed.HandedOver - EndedOf(pair.Done);

    /// <summary>The lines with a final outcome, without the copies that writers made for further endpoints, which have
    /// their own outcomes.</summary>
    private static LineVolume EndedOf(LedgerBalance done) => done.Ended - done.Copies;

    private static IEnumerable<Handover> Pair(NodeLedgers agents, NodeLedgers writers)
    {
        var done = writers.Writers.ToDictionary(KeyOf);
        foreach (var handed in agents.Agents)
        {
            done.Remove(KeyOf(handed), out var own);
            yield return new Handover(KeyOf(handed), handed, own ?? Empty(handed));
        }

        foreach (var (key, own) in done) yield return new Handover(key, Empty(own), own);
    }

    private static LedgerBalance Empty(LedgerBalance like) => new()
    {
        Key = like.Key, Kind = like.Kind, Hour = like.Hour, Node = like.Node, Destination = like.Destination,
    };

    private static BalanceKey KeyOf(LedgerBalance one) => new(one.Key, one.Node, one.Destination);

    private readonly record struct BalanceKey(string? Key, string? Node, string? Destination);

    private readonly record struct Handover(BalanceKey Key, LedgerBalance Handed, LedgerBalance Done);
}
