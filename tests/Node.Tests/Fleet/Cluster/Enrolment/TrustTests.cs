using System.Security.Cryptography.X509Certificates;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Protocol.Cluster;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.Cluster.Enrolment;

/// <summary>Tokens, certificates, and the file that keeps them.</summary>
public sealed class TrustTests : IDisposable
{
    private static readonly DateTimeOffset Now = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly Authority _authority = Authority.Create(slots: 16);
    private readonly string _storage = Directory.CreateTempSubdirectory("weir-member-").FullName;

    private TokenContent Token => _authority.CreateToken(["writer:12346"], false, Now.AddHours(1), ["acme"]);

    [Fact]
    public void Every_writer_derives_the_same_authority_from_the_key()
    {
        var other = new Authority(_authority.Key.Clone());

        Assert.Null(other.CheckSignature(JoinToken.Read($" {JoinToken.Write(Token)}\r\n")));
        Assert.Equal(_authority.OperatorToken, other.OperatorToken);
        Assert.Equal(_authority.Hide("d", "loki:3100"), other.Hide("d", "loki:3100"));
        Assert.NotEqual(_authority.Hide("d", "loki:3100"), Authority.Create(16).Hide("d", "loki:3100"));
    }

    [Fact]
    public void A_token_that_has_expired_is_foreign_or_gives_itself_more_lets_nobody_in()
    {
        var (writer, unlimited, lasting) = (Token, Token, Token);
        writer.IsForWriters = true;
        unlimited.Tenants.Clear();
        lasting.ExpiresAt += 1000;

        Assert.Equal("expired_token", Authority.CheckExpiry(Token, Now.AddHours(2))!.Reason);
        Assert.Equal("foreign_token", Authority.Create(16).CheckSignature(Token)!.Reason);
        Assert.All([writer, unlimited, lasting, null], one => Assert.NotNull(_authority.CheckSignature(one)));
    }

    [Fact]
    public void A_mistyped_token_is_called_so_and_never_repeated() => Fuzz.Run(2000, random =>
    {
        var text = JoinToken.Write(Token);
        var typed = Fuzz.Damage(random, text, ["A", "_", "=", "ü", "weir1-", "\0"]);
        if (typed.Trim() == text) return;

        var refused = Assert.Throws<EnrolmentException>(() => JoinToken.Read(typed));

        Assert.Contains("`weir cluster token`", refused.Message);
        Assert.DoesNotContain(text[^40..^20], refused.Message);
    });

    [Theory]
    [InlineData("writer-1.example.com", "writer-1.example.com:12346")]
    [InlineData("10.0.0.5:443", "10.0.0.5:443")]
    [InlineData("[fd00::1]", "[fd00::1]:12346")]
    [InlineData("fd00::1", null)]
    [InlineData("https://writer:1", null)]
    [InlineData("writer:0", null)]
    [InlineData("writer/path", null)]
    public void An_address_is_a_host_and_a_port(string given, string? address)
    {
        if (address is null) Assert.Throws<EnrolmentException>(() => WriterAddress.Complete(given, 12346));
        else Assert.Equal(address, WriterAddress.Complete(given, 12346));
    }

    [Fact]
    public void A_certificate_says_who_its_node_is_to_its_own_cluster_alone()
    {
        var member = Membership.Create(_storage);
        var bytes =
            _authority.Issue(member.PublicKey, new Caller { Name = "web-1", Tenants = { "acme" } }, Now).ToArray();
        using var certificate = X509CertificateLoader.LoadCertificate(bytes);
        bytes[bytes.AsSpan().IndexOf("acme"u8)] = (byte)'A';
        using var forged = X509CertificateLoader.LoadCertificate(bytes);

        Assert.Equal(
            new Caller { Id = member.Id, Name = "web-1", Tenants = { "acme" } },
            NodeCertificates.Read(certificate, _authority.PublicKey));
        Assert.Null(NodeCertificates.Read(certificate, Authority.Create(16).PublicKey));
        Assert.Null(NodeCertificates.Read(forged, _authority.PublicKey));
    }

    [Fact]
    public async Task A_membership_comes_back_from_a_file_that_only_its_user_can_read()
    {
        var member = Membership.Create(_storage);
        member.Change(stored => stored.Certificate = _authority.Issue(member.PublicKey, new Caller(), Now));
        member.Learn(Told(["a:1", "b:1"], "logs", "metrics"));
        member.Learn(Told(["b:1"], "logs"));

        await member.SaveAsync();

        var read = Membership.Read(_storage)!;
        Assert.Equal((member.Id, true), (read.Id, read.OpenCertificate()!.HasPrivateKey));
        Assert.Equal(Told(["b:1", "a:1"], "logs", "metrics"), read.Stored.Directory);
        Assert.Equal(
            UnixFileMode.UserRead | UnixFileMode.UserWrite,
            File.GetUnixFileMode(Path.Combine(read.Folder, "membership")));
    }

    [Theory]
    [InlineData("", "is damaged")]
    [InlineData("""{"version": 1, "privateKey": "AAAA"}""", "is damaged")]
    [InlineData("""{"version": 3, "somethingNew": 1}""", "newer version")]
    public void A_membership_that_cannot_be_used_names_its_file_and_a_remedy(string text, string cause)
    {
        var path = Path.Combine(Directory.CreateDirectory(Path.Combine(_storage, "cluster")).FullName, "membership");
        File.WriteAllText(path, text);

        var refused = Assert.Throws<EnrolmentException>(() => Membership.Read(_storage));

        Assert.StartsWith(path, refused.Message);
        Assert.Contains(cause, refused.Message);
    }

    public void Dispose() => Directory.Delete(_storage, recursive: true);

    private static FleetDirectory Told(string[] writers, params string[] destinations) => new()
    {
        Writers = { writers },
        Endpoints = { destinations.Select(one => new DirectoryEntry { Destination = one, Name = $"@{one}" }) },
    };
}
