using Weir.Protocol.Time;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Delivery.Retries;

public sealed class LetterRulesTests
{
    private const string Lines = "loki.write.w";
    private const string Samples = "prometheus.remote_write.w";
    private const string Records = "otelcol.exporter.otlphttp.w.logs";

    private static readonly DateTimeOffset At = DateTimeOffset.FromUnixTimeSeconds(1_700_000_000);

    [Theory]
    [InlineData(Lines, "stream_limit_reached", "", "Probe")]
    [InlineData(Lines, "ingestion_blocked", "", "Probe")]
    [InlineData(Lines, "retries_exhausted", "status 503", "AwaitSuccess")]
    [InlineData(Lines, "too_many_tenants", "", "AwaitPlace")]
    [InlineData(Lines, "unconfirmed", "entry too far behind", "LookUp")]
    [InlineData(Lines, "partly_stored", "", "LookUp")]
    [InlineData(Lines, "ingester_error", "has timestamp too new", "Send")]
    [InlineData(Lines, "ingester_error", "entry too far behind", "AwaitOperator")]
    [InlineData(Lines, "ingester_error", "has timestamp too old", "AwaitOperator")]
    [InlineData(Lines, "ingester_error", """too long: {a="timestamp too new"}""", "AwaitOperator")]
    [InlineData(Lines, "rate_limited", "", "AwaitOperator")]
    [InlineData(Lines, "server_error", "", "AwaitOperator")]
    [InlineData(Lines, "tenant_refused", "", "AwaitOperator")]
    [InlineData(Samples, "retries_exhausted", "", "AwaitSuccess")]
    [InlineData(Samples, "ingester_error", "too far in the future", "AwaitOperator")]
    [InlineData(Samples, "unconfirmed", "", "AwaitOperator")]
    [InlineData(Records, "retries_exhausted", "", "AwaitSuccess")]
    [InlineData(Records, "stream_limit_reached", "", "AwaitOperator")]
    public void Each_reason_has_its_step(string destination, string reason, string detail, string step)
    {
        var letter = Create(destination, reason, detail);

        Assert.Equal(step, LetterRules.Decide(letter).Step.ToString());
        Assert.Equal(LetterStep.AwaitOperator, LetterRules.Decide(letter with { State = LetterState.Shelved }).Step);
        Assert.Equal(LetterStep.AwaitOperator, LetterRules.Decide(new LetterHeader(1, letter, BodyBytes: 0, 0)).Step);
    }

    [Theory]
    [InlineData(3600, 3600, 3001)] // Loki accepts them ten minutes early
    [InlineData(3600, 3660, 3061)]
    [InlineData(3600, 200_000, 3301)] // the first lines do not wait for the last
    [InlineData(120, 120, 120)] // a shorter grace period
    [InlineData(0, 0, 30)] // this node's clock is ahead
    [InlineData(-1000, -1000, 300)]
    [InlineData(88_000, 88_000, null)]
    [InlineData(-88_000, -88_000, null)]
    public void Lines_that_are_too_new_are_sent_when_they_are_due(int firstAhead, int lastAhead, int? dueIn)
    {
        var facts = new FragmentFacts(
            1, 2, 1, UnixNanoseconds.Of(At.AddSeconds(firstAhead)), UnixNanoseconds.Of(At.AddSeconds(lastAhead)));

        var next = LetterRules.Decide(Create(Lines, "ingester_error", "timestamp too new") with { Facts = facts });

        Assert.Equal(dueIn, next.Step == LetterStep.Send ? (int)(next.NotBefore - At).TotalSeconds : null);
    }

    [Theory]
    [InlineData(429, "maximum active stream limit exceeded", "Probe")]
    [InlineData(260, "ingestion blocked", "Probe")]
    [InlineData(400, "entry too far behind", "Send")]
    public void Lines_that_a_lookup_has_not_found_get_the_step_of_their_response(int status, string detail, string step)
    {
        var letter = Create(Lines, "unconfirmed", detail) with { StatusCode = status };

        Assert.Equal(step, LetterRules.Decide(LetterRules.AsAbsent(letter)).Step.ToString());
    }

    private static DeadLetter Create(string destination, string reason, string detail)
    {
        var facts = new FragmentFacts(1, 1, 1, UnixNanoseconds.Of(At), UnixNanoseconds.Of(At));
        return new DeadLetter(new LaneKey(destination, "a", "t", 0), facts, new byte[1], reason, 400, detail, At);
    }
}
