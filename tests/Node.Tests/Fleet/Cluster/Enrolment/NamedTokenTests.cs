using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.Cluster.Enrolment;

public sealed class NamedTokenTests
{
    private readonly ManualTime _time = new();
    private readonly Decisions _decisions;
    private readonly TokenRegistry _tokens;

    public NamedTokenTests()
    {
        _decisions = new Decisions(_time);
        _tokens = new TokenRegistry(_decisions, _time);
    }

    [Fact]
    public void A_name_is_free_again_after_a_revocation_which_no_later_record_undoes()
    {
        _tokens.Add(Create("1"));
        Assert.Throws<InvalidDataException>(() => _tokens.Add(Create("2")));

        _tokens.Revoke("team");
        _decisions.Merge(new ClusterDecision { AtMs = long.MaxValue, Token = Create("1") });
        _tokens.Add(Create("2"));

        Assert.Equal("revoked_token", _tokens.Check("1")?.Reason);
        Assert.Null(_tokens.Check("2"));
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal("expired_token", _tokens.Check("2")?.Reason);
    }

    [Theory]
    [InlineData("Host", "")]
    [InlineData("Writer", " --writer")]
    [InlineData("Operator", " --operator")]
    [InlineData("Reader", " --reader --tenant ID", "shop")]
    public void The_remedy_for_a_revoked_token_keeps_its_role(string role, string flags, params string[] tenants)
    {
        _tokens.Add(new TokenRecord(Create("1")) { Role = Enum.Parse<TokenRole>(role), Tenants = { tenants } });

        _tokens.Revoke("team");

        Assert.Contains($"`weir cluster token --name NAME{flags}`", _tokens.Check("1")!.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Revoking_the_unnamed_tokens_of_one_role_leaves_the_others_active()
    {
        _tokens.Add(Create("1"));
        _tokens.Revoke("unnamed-host");

        Assert.Equal(["team", "unnamed-operator", "unnamed-writer"],
            _tokens.All.Where(_tokens.IsActive).Select(token => token.Name));
    }

    [Theory]
    [InlineData("", "a")]
    [InlineData("..", "a")]
    [InlineData("a/b", "a")]
    [InlineData("unnamed-host", "a")]
    [InlineData("team", "")]
    public void A_bad_name_or_tenant_is_rejected(string name, string tenant) => Assert.Throws<InvalidDataException>(
        () => _tokens.Add(new TokenRecord(Create("1")) { Name = name, Tenants = { tenant } }));

    [Fact]
    public void A_changed_or_foreign_token_is_not_recognised()
    {
        var authority = Authority.Create(1);
        var bearer = authority.CreateBearer(TokenRole.Reader, "abc");
        var join = authority.CreateToken(["writer:1"], false, _time.GetUtcNow(), [], "abc");

        Assert.Equal("abc", authority.IdentifyBearer(bearer));
        Assert.Null(Authority.Create(1).IdentifyBearer(bearer));
        for (var i = 0; i < bearer.Length; i++)
        {
            Assert.Null(authority.IdentifyBearer(bearer[..i]));
            Assert.Null(authority.IdentifyBearer($"{bearer[..i]}x{bearer[(i + 1)..]}"));
        }

        Assert.Null(authority.CheckSignature(join));
        Assert.NotNull(authority.CheckSignature(new TokenContent(join) { Id = "" }));
    }

    private TokenRecord Create(string id) => new()
    {
        Id = id, Name = "team", Role = TokenRole.Reader, ExpiresAt = _time.GetUtcNow().AddHours(1).ToUnixTimeSeconds(),
    };
}
