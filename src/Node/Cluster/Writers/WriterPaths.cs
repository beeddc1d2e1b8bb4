using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Weir.Node.Cluster.Enrolment;
using Weir.Node.Platform.Http.Clients;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Paths;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Actors;

namespace Weir.Node.Cluster.Writers;

/// <summary>Tests this writer's paths on new connections: to both ports of the other writers, and to each endpoint
/// with each tenant's credentials.</summary>
internal sealed class WriterPaths(
    KnownWriters known, Intake intake, Members members, WriterKeys keys, WriterProbe probe, TimeProvider time)
{
    private const int TestsAtOnce = 32;

    /// <summary>Keeps the report below the size limit of a message.</summary>
    private const int EndpointTestsMax = 10_000;

    private static readonly TimeSpan HandshakeWithin = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan EndpointsWithin = TimeSpan.FromSeconds(40);

    public async Task<List<PathResult>> TestAsync(CancellationToken cancel)
    {
        List<Task<PathResult>> peers = [];
        foreach (var writer in known.All.Where(writer => writer.Id != known.Self.Id).OrderBy(writer => writer.Name))
        {
            if (writer.Address.Length > 0) peers.Add(probe.ConfirmAsync(writer.Address, cancel));
            if (writer.ActorAddress.Length > 0)
                peers.Add(WriterProbes.ConfirmAsync(ProbeActorPortAsync, writer.ActorAddress, cancel));
        }

        var endpoints = await ConnectionsHandler.UseFreshAsync(() => TestEndpointsAsync(cancel));
        return [.. await Task.WhenAll(peers), .. endpoints];
    }

    private async Task<PathResult> ProbeActorPortAsync(string address, CancellationToken cancel)
    {
        var result = new PathResult { Kind = PathKind.Actor, Address = address, State = PathState.Failing };
        var url = new Uri($"https://{address}");
        var tls = new SslClientAuthenticationOptions
        {
            TargetHost = url.IdnHost, ClientCertificateContext = keys.Certificate, AllowTlsResume = false,
            CertificateChainPolicy = NodeCertificates.NoChain,
            RemoteCertificateValidationCallback =
                (_, shown, _, _) => keys.Authority.Trust.IsWriter(shown as X509Certificate2),
        };
        using var late = new CancellationTokenSource(HandshakeWithin, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancel);
        try
        {
            await using var stream = new SslStream(
                await Dialer.DialAsync(new DnsEndPoint(url.IdnHost, url.Port), tick: null, either.Token));
            await stream.AuthenticateAsClientAsync(tls, either.Token);
            result.State = PathState.Working;

            // With TLS 1.3 the client finishes first, and Akka logs an error if it closes before the server has.
            // It also logs one after 3 s without a message.
            await Task.Delay(HandshakeWithin / 2, time, cancel);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            result.Cause = "timeout";
        }
        catch (Exception failure) when (failure is SocketException or IOException or AuthenticationException)
        {
            result.Cause = failure.GetBaseException().Message.TrimEnd('.');
        }

        return result;
    }

    private async Task<List<PathResult>> TestEndpointsAsync(CancellationToken cancel)
    {
        var used = members.All.Where(member => member.IsLive).SelectMany(member => member.State.Lanes).ToLookup(
            lane => $"{(lane.PushedTo.Length > 0 ? lane.PushedTo : lane.Destination)} {lane.Endpoint}",
            lane => lane.Tenant);
        List<(EndpointSettings Endpoint, PathResult Path)> tests = [];
        foreach (var (destination, endpoint) in intake.Endpoints)
        {
            var name = $"{destination} {endpoint.Name}";
            tests.AddRange(ListTenants(endpoint, used[name]).Select(tenant => (endpoint, new PathResult
            {
                Kind = PathKind.Endpoint, Endpoint = name, Address = endpoint.Host, Tenant = tenant,
                Cause = "too many tenants for one check",
            })));
        }

        var deadline = new Deadline(time, EndpointsWithin);
        var options = new ParallelOptions { MaxDegreeOfParallelism = TestsAtOnce, CancellationToken = cancel };
        await Parallel.ForEachAsync(tests.Take(EndpointTestsMax), options, async (test, stop) =>
        {
            if (deadline.Left <= TimeSpan.Zero) return;
            var (endpoint, path) = test;
            var result = await EndpointTest.RunAsync(endpoint, path.Tenant, time, stop);

            // Loki says this to a push without a tenant. No host has sent anything yet, so none may ever lack one.
            if (!used.Contains(path.Endpoint) && result.Cause.Contains("no org id", StringComparison.Ordinal))
                result = new PathResult { Cause = "the endpoint needs a tenant, and no host is sending for one" };
            path.Cause = "";
            path.MergeFrom(result);
        });
        EndpointTest.MarkUnusedSignals(tests.Select(test => test.Path), used.Contains);
        return [.. tests.Take(EndpointTestsMax + 1).Select(test => test.Path)]; // an untested one stands for the rest
    }

    /// <summary>The tenants that are configured or in use, as the endpoint is told them.</summary>
    private static IEnumerable<string> ListTenants(EndpointSettings endpoint, IEnumerable<string> used)
    {
        var configured = endpoint.Tenants?.Current.Entries.Keys ?? [];
        return used.Select(endpoint.ResolveTenant).Union(configured).DefaultIfEmpty(endpoint.TenantId)
            .Where(tenant => TenantChoice.IsSendable(tenant) && endpoint.GetRule(tenant) != TenantRule.Skip)
            .Order(StringComparer.Ordinal);
    }
}
