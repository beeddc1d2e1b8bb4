using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;

namespace Weir.Node.Tests.Fleet.Cluster.Enrolment;

/// <summary>What certificates and tokens of the old key are worth during and after a rotation.</summary>
public sealed class RotatedKeyTests
{
    private static readonly DateTimeOffset Now = new(2026, 1, 1, 0, 0, 0, 700, TimeSpan.Zero);

    private readonly Membership _writer = Membership.Create(""), _other = Membership.Create("");

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(12)]
    public void A_renewed_host_trusts_the_new_key_and_confirmed_writers_only(int earlierRotations)
    {
        var old = CreateAuthority(earlierRotations);
        var rotating = old.StartRotation([_writer.Id], Now);

        var host = Trust.Of(Enrol(rotating).Stored);

        Assert.True(host.IsWriter(Issue(rotating, _other)));
        Assert.True(host.IsWriter(Issue(old, _writer)));
        Assert.False(host.IsWriter(Issue(old, _other)));
        Assert.False(host.IsWriter(Issue(old.StartRotation([_other.Id], Now), _other)));
        Assert.False(rotating.FinishRotation().Trust.IsWriter(Issue(old, _writer)));
        Assert.True(Trust.Of(Enrol(old).Stored).IsWriter(Issue(rotating.FinishRotation(), _other)));
        Assert.Equal((old.PublicKey, old.Hide("d", "loki")), (rotating.PublicKey, rotating.Hide("d", "loki")));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Join_tokens_end_at_the_start_and_bearer_tokens_at_the_finish(int earlierRotations)
    {
        var old = CreateAuthority(earlierRotations);
        var rotating = old.StartRotation([_writer.Id], Now);
        var finished = rotating.FinishRotation();

        Assert.Equal(Refusals.RotatedToken, rotating.CheckSignature(CreateToken(old)));
        Assert.NotNull(rotating.CheckSignature(CreateToken(old.StartRotation([_other.Id], Now))));
        Assert.Null(finished.CheckSignature(CreateToken(rotating)));
        Assert.NotNull(rotating.IdentifyBearer(old.OperatorToken));
        Assert.Null(finished.IdentifyBearer(old.OperatorToken));
        Assert.True(finished.IsRotatedOut(old.OperatorToken));
        Assert.NotNull(finished.IdentifyBearer(rotating.OperatorToken));
    }

    [Fact]
    public void The_first_key_cannot_change_or_reuse_an_endorsed_certificate()
    {
        var rotating = Authority.Create(1).StartRotation([_writer.Id], Now);
        using var issued = X509CertificateLoader.LoadCertificate(
            rotating.Issue(_other.PublicKey, new Caller(), Now).Span);
        var expiresAt = Now + Authority.CertificateLife;

        Assert.True(rotating.IsIssuedBy(Reissue(new Caller { Id = _other.Id }, expiresAt), generation: 1));
        Assert.False(rotating.IsIssuedBy(Reissue(new Caller { Id = _other.Id }, expiresAt.AddDays(1)), generation: 1));
        Assert.False(rotating.Trust.IsWriter(Reissue(new Caller { Id = _other.Id, IsWriter = true }, expiresAt)));
        Assert.False(rotating.Trust.IsWriter(Reissue(new Caller { Id = _writer.Id, IsWriter = true }, expiresAt)));

        X509Certificate2 Reissue(Caller grant, DateTimeOffset until)
        {
            var request = new CertificateRequest(issued.SubjectName, _other.PublicKey, HashAlgorithmName.SHA256);
            request.CertificateExtensions.Add(new X509Extension(NodeCertificates.GrantOid, grant.ToByteArray(), false));
            request.CertificateExtensions.Add(issued.Extensions[NodeCertificates.EndorsementOid]!);
            using var signer = new ClusterSecret(rotating.Key.Secret).OpenSigner();
            return request.Create(issued.IssuerName, X509SignatureGenerator.CreateForECDsa(signer), Now, until, [1]);
        }
    }

    [Fact]
    public async Task A_renewed_host_ignores_its_old_token()
    {
        var old = Authority.Create(1);
        var host = Enrol(old.StartRotation([_writer.Id], Now));

        var failure = await Assert.ThrowsAsync<EnrolmentException>(
            () => Enroller.EnrolAsync(host, CreateToken(old), "host", TimeProvider.System, CancellationToken.None));

        Assert.Equal(Refusals.RotatedToken, failure.Refusal);
        Assert.Null(TokenMismatch.Find(host, CreateToken(old)));
    }

    private static TokenContent CreateToken(Authority authority) =>
        JoinToken.Read(JoinToken.Write(authority.CreateToken(["127.0.0.1:1"], false, Now.AddHours(1), [])));

    private static X509Certificate2 Issue(Authority authority, Membership writer) => X509CertificateLoader
        .LoadCertificate(authority.Issue(writer.PublicKey, new Caller { IsWriter = true }, Now).Span);

    private static Membership Enrol(Authority authority)
    {
        var host = Membership.Create("");
        host.Change(stored => (stored.Authority, stored.Certificate) =
            (authority.PublicKey, authority.Issue(host.PublicKey, new Caller(), Now)));
        return host;
    }

    private Authority CreateAuthority(int rotations) => Enumerable.Range(0, rotations).Aggregate(
        Authority.Create(1), (authority, _) => authority.StartRotation([_writer.Id], Now).FinishRotation());
}
