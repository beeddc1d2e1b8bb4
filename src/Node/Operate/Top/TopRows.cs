using System.Globalization;
using Weir.Node.Operate.Nodes;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Cluster.Membership;

namespace Weir.Node.Operate.Top;

/// <summary>A table cell with its sort key.</summary>
/// <param name="Order">The sort key: a text, or a negated number, so that the largest sorts first.</param>
internal readonly record struct TopCell(Cell Shown, IComparable Order)
{
    public static implicit operator TopCell(string text) => new(text, text);

    public static implicit operator TopCell(Cell cell) => new(cell, cell.Text);

    public static TopCell Number(double number, Func<double, string> text) => new(text(number), -number);
}

/// <param name="Details">The names and values that the row's detail view shows.</param>
internal sealed record TopRow(TopCell[] Cells, IReadOnlyList<(string Name, string Value)> Details);

/// <summary>The table of a view.</summary>
internal sealed record TopRows(Column[] Columns, IReadOnlyList<TopRow> All)
{
    public static TopRows Of(TopView view, TopData data) => view switch
    {
        TopView.Lanes => OfLanes(data),
        TopView.Nodes => OfNodes(data),
        TopView.DeadLetters => OfLetters(data),
        _ => OfDestinations(data),
    };

    private static TopRows OfDestinations(TopData data) => new(
        ["destination", "waiting", "lag", "rate", new Column("endpoints") { LeftOut = 1 }],
        [
            .. data.Destinations.Select(one =>
            {
                var rate = data.GetRate(one.Id);
                var endpoints = string.Join(", ", one.Endpoints);
                // Only a writer of this destination knows its backlog in the broker.
                var isKnown = one.IsDefined || data.Cluster.Broker is null;
                return new TopRow(
                    [
                        one.Id, TopCell.Number(one.WaitingBytes, isKnown ? Readable.Bytes : _ => Readable.Unknown),
                        TopCell.Number(one.LagSeconds, isKnown ? Readable.Duration : _ => Readable.Unknown),
                        TopCell.Number(rate, RateOf),
                        one.IsDefined ? endpoints : new Cell("none", Tone.Bad),
                    ],
                    [
                        ("destination", one.Id), ("endpoints", endpoints),
                        ("defined by", NamesOf(data, one.DefinedBy)), ("used by", NamesOf(data, one.NamedBy)),
                        ("backlog", isKnown ? WaitingOf(one.WaitingFragments, one.WaitingBytes) : Readable.Unknown),
                        ("lag", isKnown ? Readable.Duration(one.LagSeconds) : Readable.Unknown),
                        ("rejected", $"{Readable.Count(one.RefusedLately)} in the last 5 minutes"),
                    ]);
            }),
        ]);

    private static TopRows OfLanes(TopData data) => new(
        [
            "endpoint", "tenant", new Column("node") { LeftOut = 2 }, new Column("state") { IsWhole = true }, "waiting",
            "lag", new Column("rate") { LeftOut = 3 }, new Column("last error") { LeftOut = 1 },
        ],
        [
            .. data.Cluster.Lanes.Select(lane =>
            {
                var state = LanesCommand.StateOf(lane);
                return new TopRow(
                    [
                        lane.Endpoint, lane.Tenant, NamesOf(data, [lane.Node]), state,
                        TopCell.Number(lane.BacklogBytes, Readable.Bytes),
                        TopCell.Number(lane.LagSeconds, Readable.Duration), TopCell.Number(lane.BytesPerSecond, RateOf),
                        lane.LastError,
                    ],
                    [
                        ("lane", $"{lane.Id} (weir lanes retry, pause, resume)"), ("destination", lane.Destination),
                        ("endpoint", lane.Endpoint), ("tenant", lane.Tenant), ("node", NamesOf(data, [lane.Node])),
                        ("state", state.Text),
                        ("backlog", WaitingOf(lane.BacklogFragments, lane.BacklogBytes)),
                        ("lag", Readable.Duration(lane.LagSeconds)), ("rate", RateOf(lane.BytesPerSecond)),
                        ("next attempt", lane.NextAttemptAt is { } at ? TimeOf(at) : "-"),
                        ("rejected", $"{Readable.Count(lane.RefusedEntries)} entries"), ("last error", lane.LastError),
                    ]);
            }),
        ]);

    private static TopRows OfNodes(TopData data) => new(
        [
            new Column("node") { IsWhole = true }, "state", new Column("roles") { LeftOut = 2 },
            new Column("version") { LeftOut = 3 }, "shards", "lanes", "spool", "of budget", "health",
        ],
        [
            .. data.Cluster.Members.Select(member =>
            {
                var (state, health) = (NodesCommand.StateOf(member), NodesCommand.HealthOf(member));
                var (spool, letters) = (member.Spool?.Bytes ?? 0, member.Spool?.DeadLetters ?? 0);
                return new TopRow(
                    [
                        NamesOf(data, [member.Id]), state, string.Join(',', member.Roles), member.Version,
                        TopCell.Number(member.Shards, Text), TopCell.Number(member.Lanes, Text),
                        TopCell.Number(spool, Readable.Bytes), NodesCommand.ShareOf(member.Spool), health,
                    ],
                    [
                        ("node", $"{member.Name} ({member.Id})"), ("address", member.Address), ("state", state.Text),
                        ("last seen", TimeOf(member.LastSeen)), ("uptime", Readable.Duration(member.UptimeSeconds)),
                        ("roles", string.Join(", ", member.Roles)), ("version", member.Version),
                        ("spool", $"{Readable.Bytes(spool)} of {Readable.Bytes(member.Spool?.BytesMax ?? 0)}"),
                        ("dead letters", Readable.Count(letters)),
                        .. member.Broker is { } broker ? new[] { ("broker", $"{broker.Node} {broker.LastError}") } : [],
                        .. member.Unhealthy.Select(text => ("problem", text)),
                        .. member.Degraded.Select(text => ("warning", text)),
                    ]);
            }),
        ]);

    private static TopRows OfLetters(TopData data) => new(
        [
            "at", "entries", new Column("endpoint") { LeftOut = 1 }, "tenant", "status", "reason",
            new Column("node") { LeftOut = 2 },
        ],
        [
            .. (data.Letters ?? []).Select(letter => new TopRow(
                [
                    TopCell.Number(letter.At.ToUnixTimeSeconds(), _ => TimeOf(letter.At)),
                    TopCell.Number(letter.Entries, Text), letter.Endpoint, letter.Tenant,
                    TopCell.Number(letter.StatusCode, Text), letter.Reason, NamesOf(data, [letter.Node]),
                ],
                [
                    ("dead letter", $"{Readable.Count(letter.Id)} (weir deadletters show, resend, discard)"),
                    ("node", NamesOf(data, [letter.Node])), ("at", TimeOf(letter.At)),
                    ("destination", letter.Destination), ("endpoint", letter.Endpoint), ("tenant", letter.Tenant),
                    ("entries", Readable.Count(letter.Entries)), ("status", Readable.Count(letter.StatusCode)),
                    ("reason", letter.Reason), ("response", letter.Detail),
                ])),
        ]);

    private static string NamesOf(TopData data, IReadOnlyList<string> nodes) =>
        string.Join(", ", nodes.Select(data.Names.Of));

    private static string WaitingOf(long fragments, long bytes) =>
        $"{Readable.Count(fragments)} fragments, {Readable.Bytes(bytes)}";

    private static string Text(double count) => Readable.Count((long)count);

    private static string RateOf(double rate) => $"{Readable.Bytes(rate)}/s";

    public static string TimeOf(DateTimeOffset at) =>
        at.UtcDateTime.ToString("MM-dd HH:mm:ss", CultureInfo.InvariantCulture);
}
