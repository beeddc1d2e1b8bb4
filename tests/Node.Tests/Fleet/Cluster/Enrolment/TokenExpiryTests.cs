using System.Security.Cryptography;
using Google.Protobuf;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Fleet.Cluster.Writers;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.Cluster.Enrolment;

public sealed class TokenExpiryTests
{
    private readonly ManualTime _time = new();
    private readonly Authority _authority = Authority.Create(slots: 1);
    private readonly Decisions _decisions;
    private readonly TokenRegistry _tokens;
    private readonly RefusedJoins _joins;
    private readonly EnrolmentCheck _check;

    public TokenExpiryTests()
    {
        _decisions = new Decisions(_time);
        _tokens = new TokenRegistry(_decisions, _time);
        _joins = new RefusedJoins(_decisions, _tokens, _time);
        _check = new EnrolmentCheck(_decisions, _tokens, _joins);
    }

    private List<string> Notes => [.. TokenExpiry.FindNotes(_tokens, _time.GetUtcNow()).Select(note => note.Code)];

    private string JoinCodes
    {
        get
        {
            var (refused, revoked) = _joins.Review();
            return $"{refused?.Code} {revoked?.Code}".Trim();
        }
    }

    [Theory]
    [InlineData(30, 15.9, false)]
    [InlineData(30, 16, true)]
    [InlineData(30, 36.9, true)]
    [InlineData(30, 37, false)]
    [InlineData(29, 28, false)]
    [Provokes("fleet.token_expires")]
    public void A_long_lived_token_has_a_note_around_its_end(int lifeDays, double passedDays, bool hasNote)
    {
        Issue("1", lifeDays);

        _time.Advance(TimeSpan.FromDays(passedDays));

        Assert.Equal(hasNote ? ["fleet.token_expires"] : [], Notes);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_note_and_the_metric_end_with_a_revocation_or_a_successor_of_the_same_name(bool isRevoked)
    {
        var metrics = new MetricRegistry();
        WriterGauges.Register(metrics, _tokens, _time);
        var series = "weir_fleet_token_expiry_timestamp_seconds{name=\"scaler\",role=\"host\"} "
            + Issue("1", lifeDays: 30).ExpiresAt;
        _time.Advance(TimeSpan.FromDays(31));
        Assert.Contains(series, metrics.Render());
        Assert.Single(Notes);

        if (isRevoked) _tokens.Revoke("scaler");
        else Issue("2", lifeDays: 30);

        Assert.Empty(Notes);
        Assert.DoesNotContain(series, metrics.Render());
    }

    [Theory]
    [InlineData("valid", null, "")]
    [InlineData("expired", "expired_token", "fleet.join_refused")]
    [InlineData("expired unnamed", "expired_token", "fleet.join_refused")]
    [InlineData("unrecorded", "unknown_token", "fleet.join_refused")]
    [InlineData("revoked", "revoked_token", "fleet.join_revoked")]
    [InlineData("expired revoked", "revoked_token", "fleet.join_revoked")]
    [InlineData("expired unnamed revoked", "revoked_token", "fleet.join_revoked")]
    [InlineData("expired foreign", "foreign_token", "")]
    [InlineData("expired banned", "revoked", "")]
    [Provokes("fleet.join_refused", "fleet.join_revoked")]
    public void Only_a_genuine_token_changes_the_status(string traits, string? reason, string code)
    {
        var end = _time.GetUtcNow().AddDays(1);
        var issuer = traits.Contains("foreign") ? Authority.Create(slots: 1) : _authority;
        var request = CreateRequest(issuer.CreateToken(["w:1"], false, end, [], traits.Contains("unnamed") ? "" : "1"));
        if (traits != "unrecorded") Issue("1", lifeDays: 1);
        if (traits.Contains("revoked")) _tokens.Revoke(traits.Contains("unnamed") ? "unnamed-host" : "scaler");
        var host = NodeCertificates.IdOf(EnrolmentCheck.ReadKey(request)!);
        if (traits.Contains("banned")) _decisions.Decide(new() { Revoked = new() { Id = host } });
        if (traits.Contains("expired")) _time.Advance(TimeSpan.FromDays(2));

        var refusal = _check.Check(request, _authority, _time.GetUtcNow());

        Assert.Equal((reason, code), (refusal?.Reason, JoinCodes));
    }

    [Theory]
    [InlineData("waits", 9, true)]
    [InlineData("waits", 10, false)]
    [InlineData("joins", 0, false)]
    [InlineData("namesake stops", 0, true)]
    public void A_refused_host_is_an_error_until_it_has_joined_or_stopped_trying(string next, int minutes, bool isError)
    {
        var token = Issue("1", lifeDays: 1);
        var joinedAtMs = next == "joins" ? 0 : _time.GetUtcNow().ToUnixTimeMilliseconds();
        _time.Advance(TimeSpan.FromDays(2));
        _check.Check(CreateRequest(token), _authority, _time.GetUtcNow());

        if (next != "waits")
            _decisions.Decide(new() { Enrolled = new() { Id = "h", Name = "web", JoinedAtMs = joinedAtMs } });
        _time.Advance(TimeSpan.FromMinutes(minutes));

        Assert.Equal(isError ? FaultLevel.Error : null, _joins.Review().Refused?.Level);
    }

    private static EnrolmentRequest CreateRequest(TokenContent token)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return new() { Token = token, Name = "web", PublicKey = ByteString.CopyFrom(key.ExportSubjectPublicKeyInfo()) };
    }

    private TokenContent Issue(string id, int lifeDays)
    {
        var now = _time.GetUtcNow();
        var token = _authority.CreateToken(["w:1"], isForWriters: false, now.AddDays(lifeDays), [], id);
        _tokens.Add(new TokenRecord
        {
            Id = id, Name = "scaler", CreatedAt = now.ToUnixTimeSeconds(), ExpiresAt = token.ExpiresAt,
        });
        return token;
    }
}
