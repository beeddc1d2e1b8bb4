using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Cluster;
using Weir.Routing.Delivery.Ledger;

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
    /// <summary>As in <see cref="WholeLedger"/>.</summary>
    public IReadOnlyList<string> Absences { get => field ?? []; init; }
}

/// <summary>How much of one signal was read, for the key and node of a row.</summary>
internal sealed record SignalRead(string? Key, string? Node, string Signal, long Count);

/// <summary><c>/api/v1/ledger</c>: how many lines all nodes have read, and how many of them are delivered, in the
/// backlog or the broker, dropped, dead letters or discarded.</summary>
internal sealed class LedgerRoutes(Participation cluster, TimeProvider time) : IAdminRoutes
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/api/v1/ledger", AnswerAsync);

    private async Task AnswerAsync(HttpContext context)
    {
        var now = time.GetUtcNow();
        var (sinceText, byText) = (context.Request.Query["since"].ToString(), context.Request.Query["by"].ToString());
        var by = LedgerGrouping.Source;
        if (byText.Length > 0 && !Enum.TryParse(byText, ignoreCase: true, out by))
        {
            await AdminServer.TextAsync(context, StatusCodes.Status400BadRequest,
                $"by={byText} is invalid: use source, destination, tenant, node or hour");
            return;
        }

        if (!SinceParameter.TryRead(sinceText, now, out var since))
        {
            await AdminServer.TextAsync(context, StatusCodes.Status400BadRequest, SinceParameter.ProblemOf(sinceText));
            return;
        }

        await AdminServer.JsonAsync(context, await ReadAsync(since, now, by, context.RequestAborted));
    }

    /// <summary>Reads and combines the ledgers of all nodes.</summary>
    /// <param name="since">The start of the period. The whole hour that contains it is counted.</param>
    private async Task<LedgerAnswer> ReadAsync(
        DateTimeOffset since, DateTimeOffset now, LedgerGrouping by, CancellationToken cancel)
    {
        var earliest = SinceParameter.HourOf(now.AddDays(-LedgerSummary.DaysMax));
        var ledger = await new ClusterLedger(cluster) { Inventory = cluster.Members.Inventory }
            .ReadAsync(since > earliest ? since : earliest, by, cancel);
        List<string> missing = [.. ledger.Missing];
        if (ledger.Since > since)
        {
            missing.Insert(0, $"it covers only the time since {ledger.Since:u}, because counts are kept for at most "
                + $"{LedgerSummary.DaysMax} days");
        }

        return new LedgerAnswer(
            ledger.Since, now, by, [.. ledger.Rows.Select(row => row.As(by))], TotalOf(LedgerKind.Lines)!,
            TotalOf(LedgerKind.Samples), missing, ledger.Departed, SignalBalance.Sum(ledger.ByDestination),
            [
                .. ledger.ByDestination.GroupBy(
                    row => new SignalRead(row.Key, row.Node, SignalBalance.GetSignal(row), 0),
                    (read, same) => read with { Count = same.Sum(row => row.As(by).Read.Lines) }),
            ]) { Absences = ledger.Absences };

        LedgerBalance? TotalOf(LedgerKind kind)
        {
            var rows = ledger.Rows.Where(row => row.Kind == kind).ToList();
            if (rows.Count == 0 && kind != LedgerKind.Lines) return null;
            return LedgerView.Sum(rows).As(LedgerGrouping.Source) with
            {
                Kind = kind, Key = null, Hour = null, Node = null,
            };
        }
    }
}
