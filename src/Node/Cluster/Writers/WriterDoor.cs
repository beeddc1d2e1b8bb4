using Microsoft.AspNetCore.Connections.Features;
using Weir.Node.Cluster.Enrolment;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Cluster.Writers;

/// <summary>Says who calls a writer, by the certificate of the connection. TLS lets anybody in, so that a node which is
/// refused is told why.</summary>
/// <param name="ready">Completes when the writer has the cluster's decisions.</param>
internal sealed class WriterDoor(
    Authority authority, Decisions decisions, Task ready, RefusalEvents refusals, TimeProvider time)
{
    private static readonly Refusal Unknown = Refusals.Of("foreign_certificate",
        "the writer refuses a node without a certificate of its cluster; on that node: `weir cluster leave --force`, "
        + "then `weir cluster join`");

    /// <returns>Who calls, or why it is refused. A refusal is counted.</returns>
    public (Caller? Caller, Refusal? Refusal) Admit(HttpContext context)
    {
        var (caller, expiresAt) = Read(context);
        // A writer can issue its own certificate, so its dates would prove nothing.
        var refusal = caller is null ? Unknown
            : caller.IsWriter ? null
            : decisions.IsRevoked(caller.Id) ? Refusals.Revoked
            : expiresAt >= time.GetUtcNow() ? null
            : Refusals.Of("expired_certificate",
                $"the writer refuses the host, whose certificate expired at {expiresAt:u}; if the writer's clock is "
                + "right: `weir cluster join` with a new token on the host");
        if (refusal is null && caller is { IsWriter: false }) Record(caller, expiresAt - Authority.CertificateLife);
        if (refusal is null) return (caller, null);
        refusals.Refused(refusal, caller?.Name ?? AddressOf(context));
        return (null, refusal);
    }

    /// <returns>A new certificate for a host whose own is getting old; else null.</returns>
    public LinkMessage? Renew(HttpContext context)
    {
        var (caller, expiresAt) = Read(context);
        var now = time.GetUtcNow();
        return caller is { IsWriter: false } && expiresAt - now < Authority.CertificateLife - Authority.RenewAfter
            ? new LinkMessage
            {
                Certificate = authority.Issue(context.Connection.ClientCertificate!.PublicKey, caller.Clone(), now),
            }
            : null;
    }

    /// <summary>Holds every call until the writer knows who is revoked. Writers pass: they bring that news.</summary>
    public async Task HoldUntilReadyAsync(HttpContext context, RequestDelegate next)
    {
        if (!ready.IsCompleted && Read(context).Caller is not { IsWriter: true })
            await ready.WaitAsync(context.RequestAborted);
        await next(context);
    }

    public static string AddressOf(HttpContext context) => context.Connection.RemoteIpAddress?.ToString() ?? "";

    /// <summary>Lists a host that joined after the backup which this writer was restored from.</summary>
    private void Record(Caller host, DateTimeOffset issuedAt)
    {
        if (decisions.Find($"host/{host.Id}") is not null) return;
        decisions.Merge(new ClusterDecision
        {
            AtMs = issuedAt.ToUnixTimeMilliseconds(),
            Enrolled = new() { Id = host.Id, Name = host.Name, Lifetime = host.Lifetime },
        });
    }

    /// <summary>The signature is checked once for a connection.</summary>
    private Known Read(HttpContext context)
    {
        var items = context.Features.Get<IConnectionItemsFeature>()!.Items;
        lock (items)
        {
            if (items.TryGetValue(this, out var kept)) return (Known)kept!;
            var certificate = context.Connection.ClientCertificate;
            var known = new Known(
                NodeCertificates.Read(certificate, authority.PublicKey),
                certificate?.NotAfter.ToUniversalTime() ?? DateTimeOffset.MinValue);
            items[this] = known;
            return known;
        }
    }

    private sealed record Known(Caller? Caller, DateTimeOffset ExpiresAt);
}
