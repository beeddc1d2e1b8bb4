using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Microsoft.AspNetCore.Connections.Features;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Authenticates the callers of a writer by their client certificate. The TLS handshake accepts everyone, so
/// that a rejected node can be told the reason.</summary>
/// <param name="ready">Completes when the writer has the cluster's decisions.</param>
internal sealed class WriterDoor(
    WriterKeys keys, Decisions decisions, RejectedHosts rejected, Task ready, RefusalEvents refusals, TimeProvider time)
{
    private static readonly Refusal Unknown = Refusals.Of("foreign_certificate",
        "the writer rejected a node without a certificate from its cluster",
        "on that node, run `weir cluster leave --force`, then `weir cluster join`");

    /// <summary>Which cluster key has issued a certificate.</summary>
    private enum Issuer { Current, BeingRotated, RotatedOut }

    /// <inheritdoc cref="WriterKeys.Superseded"/>
    public CancellationToken Superseded => keys.Superseded;

    /// <returns>The caller, or the reason for rejecting it. A rejection is counted.</returns>
    public (Caller? Caller, Refusal? Refusal) Admit(HttpContext context)
    {
        var known = Read(context);
        if (FindRefusal(known) is { } refusal)
        {
            if (known.Caller is { IsWriter: false }) rejected.Add(known.Caller.Id);
            refusals.Refused(refusal, known.Caller?.Name ?? AddressOf(context));
            return (null, refusal);
        }

        if (known.Caller is { IsWriter: false } host) Record(host, known.ExpiresAt - Authority.CertificateLife);
        return (known.Caller, null);
    }

    /// <returns>A new certificate for a host whose certificate is due for renewal or was issued with the old key;
    /// otherwise null.</returns>
    public LinkMessage? Renew(HttpContext context)
    {
        var (known, now) = (Read(context), time.GetUtcNow());
        var isDue = known.Issuer == Issuer.BeingRotated
            || known.ExpiresAt - now < Authority.CertificateLife - Authority.RenewAfter;
        if (!isDue || known.Caller is not { IsWriter: false } host || FindRefusal(known) is not null) return null;
        var key = context.Connection.ClientCertificate!.PublicKey;
        return new LinkMessage { Certificate = known.Authority.Issue(key, host.Clone(), now) };
    }

    /// <summary>Delays every call until the writer knows which hosts are revoked. Calls from writers pass, because they
    /// supply that information.</summary>
    public async Task HoldUntilReadyAsync(HttpContext context, RequestDelegate next)
    {
        if (!ready.IsCompleted && Read(context).Caller is not { IsWriter: true })
            await ready.WaitAsync(context.RequestAborted);
        if (keys.IsLeftOut) context.Abort(); // callers go to another writer, as if this one were down
        else await next(context);
    }

    /// <exception cref="RpcException">The caller is not a writer.</exception>
    public Caller RequireWriter(ServerCallContext context)
    {
        var (caller, refusal) = Admit(context.GetHttpContext());
        return caller is { IsWriter: true } ? caller : throw new RpcException(
            new Status(StatusCode.PermissionDenied, refusal?.Reason ?? "this call needs a writer's certificate"));
    }

    public static string AddressOf(HttpContext context) => context.Connection.RemoteIpAddress switch
    {
        { IsIPv4MappedToIPv6: true } mapped => mapped.MapToIPv4().ToString(),
        var address => address?.ToString() ?? "",
    };

    private Refusal? FindRefusal(Known known)
    {
        if (known.Caller is not { } caller) return Unknown;
        // Skip the expiry check for writers: they can issue their own certificates.
        if (caller.IsWriter) return known.Issuer == Issuer.Current ? null : Refusals.RotatedKey;
        var record = decisions.Find($"host/{caller.Id}");
        if (record?.Revoked is not null) return Refusals.Revoked;
        // During a rotation, accept a certificate from the old key only if its host is in the inventory. Someone who
        // stole that key can issue certificates, but cannot use the id of an enrolled host without that host's own key.
        if ((known.Issuer, record) is (Issuer.RotatedOut, _) or (Issuer.BeingRotated, null)) return Refusals.RotatedKey;
        return known.ExpiresAt >= time.GetUtcNow() ? null : Refusals.Of("expired_certificate",
            $"the writer rejected the host because its certificate expired at {known.ExpiresAt:u}",
            "if the writer's clock is correct, run `weir cluster join` with a new token on the host");
    }

    /// <summary>Adds a host to the inventory if this writer has no record of it, as after a restore from an earlier
    /// backup.</summary>
    private void Record(Caller host, DateTimeOffset issuedAt)
    {
        if (decisions.Find($"host/{host.Id}") is not null) return;
        decisions.MergeNew(new ClusterDecision
        {
            AtMs = issuedAt.ToUnixTimeMilliseconds(),
            Enrolled = new() { Id = host.Id, Name = host.Name, Lifetime = host.Lifetime },
        });
    }

    /// <summary>Returns the verified caller. The signature is checked only once per connection and cluster
    /// key.</summary>
    private Known Read(HttpContext context)
    {
        var items = context.Features.Get<IConnectionItemsFeature>()!.Items;
        lock (items)
        {
            var authority = keys.Authority;
            if (!items.TryGetValue(this, out var kept) || kept is not Known known || known.Authority != authority)
                items[this] = known = Verify(context.Connection.ClientCertificate, authority);
            return known;
        }
    }

    private static Known Verify(X509Certificate2? certificate, Authority authority)
    {
        if (certificate is null || NodeCertificates.Read(certificate, authority.PublicKey) is not { } caller)
            return new Known(authority, null, DateTimeOffset.MinValue, Issuer.RotatedOut);
        var isCurrent = caller.IsWriter
            ? authority.Trust.IsWriter(certificate) : authority.IsIssuedBy(certificate, authority.Generation);
        return new Known(
            authority, caller, certificate.NotAfter.ToUniversalTime(),
            isCurrent ? Issuer.Current
            : authority.IsIssuedBy(certificate, authority.GenerationMin) ? Issuer.BeingRotated : Issuer.RotatedOut);
    }

    private sealed record Known(Authority Authority, Caller? Caller, DateTimeOffset ExpiresAt, Issuer Issuer);
}
