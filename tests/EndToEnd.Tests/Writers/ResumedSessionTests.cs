using System.Net.Security;
using Grpc.Net.Client;
using Weir.EndToEnd.Tests.Support;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>A writer allows TLS sessions to be resumed, which no node does. Trying it gains nothing.</summary>
[Needs(Need.Namespaces)]
public sealed class ResumedSessionTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData("revoked")]
    [InlineData("rotated_key")]
    public Task An_earlier_session_does_not_admit_a_host_that_has_lost_its_access(string reason) =>
        TrialFleet.TryAsync(output, async fleet =>
    {
        var (writer, port) = (await fleet.AddWriterAsync(), LoopbackPort.Pick());
        writer.Machine.LetIn(port);
        writer.Flags.Add($"--cluster.listen-addr=127.0.0.1:{port}");
        await writer.StartAsync("cluster", "create");
        var authority = new Authority(Membership.Read(writer.Storage)!.Stored.Key);
        var host = Membership.Create(fleet.Folder);
        host.Change(stored => stored.Certificate =
            authority.Issue(host.PublicKey, new Caller { Name = "h0" }, TimeProvider.System.GetUtcNow()));
        var tls = new SslClientAuthenticationOptions
        {
            ClientCertificateContext = host.CreateCallerContext(), AllowTlsResume = true,
            CertificateChainPolicy = NodeCertificates.NoChain,
            RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null,
        };
        Assert.Equal(["", ""], [await ProbeAsync(), await ProbeAsync()]);

        if (reason == "revoked")
        {
            (await writer.AskAsync("cluster", "revoke", "h0")).Expect(0);
        }
        else
        {
            (await writer.ClusterAsync("rotate", "--yes")).Expect(0);
            (await writer.ClusterAsync("rotate", "--finish", "--force")).Expect(0);
        }

        Assert.Equal(reason, await ProbeAsync());

        // Each call has a new connection.
        async Task<string> ProbeAsync()
        {
            using var handler = new SocketsHttpHandler { SslOptions = tls, UseProxy = false };
            using var channel = GrpcChannel.ForAddress($"https://localhost:{port}", new() { HttpHandler = handler });
            var links = new Links.LinksClient(channel);
            return (await links.ProbeAsync(new Hello { Protocol = OfferLimits.Protocol })).Reason;
        }
    });
}
