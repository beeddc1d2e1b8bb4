using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Paths;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Tests this writer's paths on new connections: to both ports of the other writers, to each endpoint
/// with each tenant's credentials, and to the alert receivers.</summary>
internal sealed class WriterPaths(
    Directories directories, Intake intake, Participation cluster, WriterKeys keys, WriterProbe probe,
    TimeProvider time)
{
    private static readonly TimeSpan HandshakeWithin = TimeSpan.FromSeconds(3);

    public async Task<List<PathResult>> TestAsync(CancellationToken cancel)
    {
        var known = directories.Known;
        var receivers = cluster.TestReceivers(cancel);
        List<Task<PathResult>> peers = [];
        foreach (var writer in known.All.Where(writer => writer.Id != known.Self.Id).OrderBy(writer => writer.Name))
        {
            if (writer.Address.Length > 0) peers.Add(probe.ConfirmAsync(writer.Address, cancel));
            if (writer.ActorAddress.Length > 0)
                peers.Add(WriterProbes.ConfirmAsync(ProbeActorPortAsync, writer.ActorAddress, cancel));
        }

        var roster = Roster.Read(cluster.Members);
        var states = await FleetLanes.ListAsync(cluster, roster, directories, cancel);
        var away = roster.Nodes.Where(node => node.Absence?.HidesBacklog == true).Select(node => node.State);
        var check = new EndpointCheck([.. states, .. away], intake.Context);
        var endpoints = await ConnectionsHandler.UseFreshAsync(() => check.RunAsync(intake.Endpoints, cancel));
        return [.. await Task.WhenAll(peers), .. endpoints, .. await receivers];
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

            // Wait 1.5 s before closing, so that Akka logs no error on the other writer. With TLS 1.3 the client
            // finishes the handshake first, and Akka logs an error if the client closes before the server has finished.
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
}
