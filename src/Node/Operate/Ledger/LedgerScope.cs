using Weir.Node.Operate.Requests;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Operate.Ledger;

/// <summary>Narrows a ledger to the hours before a time, and to some tenants.</summary>
/// <param name="Until">The end of the last hour; null for no end.</param>
/// <param name="Tenants">Null for all tenants.</param>
internal sealed record LedgerScope(DateTimeOffset? Until = null, TenantSelection? Tenants = null)
{
    public static LedgerScope All { get; } = new();

    public static LedgerScope Read(ReadLedger request) =>
        new(request.UntilMs > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(request.UntilMs) : null, request.Tenants);

    /// <returns>The rows that are in scope. If tenants are selected, each row names the one that it matched.</returns>
    public IEnumerable<LedgerRow> Select(IEnumerable<LedgerRow> rows) => rows.Select(Find).OfType<LedgerRow>();

    /// <inheritdoc cref="Select(IEnumerable{LedgerRow})"/>
    public IEnumerable<HandoverRow> Select(IEnumerable<HandoverRow> rows) =>
        rows.SelectMany(handed => Select([handed.Row]), (handed, row) => handed with { Row = row });

    private LedgerRow? Find(LedgerRow row)
    {
        if (row.Hour >= Until) return null;
        if (Tenants is null) return row;
        var tenant = Tenants.Find(row.Note.Destination, row.Note.Tenant);
        return tenant is null ? null : row with { Note = row.Note with { Tenant = tenant } };
    }
}
