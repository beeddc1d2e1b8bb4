using Weir.Routing.Delivery.Pushing.Backends.Loki;
using Weir.Routing.Delivery.Pushing.Backends.Otlp;
using Weir.Routing.Delivery.Pushing.Backends.Prometheus;

namespace Weir.Routing.Tests.Delivery.Pushing.Backends;

public sealed class AnswerTablesTests
{
    [Theory]
    [InlineData(204, "", "Accepted", "Accepted", "Accepted")]
    [InlineData(200, "<html>Log in", "Misconfigured", "Misconfigured", "Misconfigured")]
    [InlineData(207, "", "Accepted", "Accepted", "Refused")]
    [InlineData(260, "", "Blocked", "Accepted", "Refused")]
    [InlineData(302, "", "Misconfigured", "Misconfigured", "Misconfigured")]
    [InlineData(400, "", "Invalid", "Tainted", "Refused")]
    [InlineData(401, "", "Misconfigured", "Misconfigured", "Misconfigured")]
    [InlineData(408, "", "Failed", "Failed", "Failed")]
    [InlineData(409, "add 2 exemplars", "Misconfigured", "Accepted", "Refused")]
    [InlineData(413, "", "TooLarge", "TooLarge", "TooLarge")]
    [InlineData(429, "", "Throttled", "Throttled", "Throttled")]
    [InlineData(429, "maximum active stream limit exceeded", "StreamLimit", "Throttled", "Refused")]
    [InlineData(500, "", "Failed", "Failed", "Refused")]
    [InlineData(500, "received message larger than max", "TooLarge", "TooLarge", "TooLarge")]
    [InlineData(500, "label name is empty", "Tainted", "Tainted", "Tainted")]
    [InlineData(503, "", "Failed", "Failed", "Failed")]
    [InlineData(529, "(err-mimir-tenant-max-request-rate)", "Failed", "Failed", "Throttled")]
    public void Each_backend_has_its_verdict(int status, string text, string loki, string prometheus, string otlp)
    {
        var answer = ScriptedPushClient.Status(status, text);

        Assert.Equal(loki, $"{LokiAnswers.Decide(answer, retryOnRateLimit: true).Verdict}");
        Assert.Equal(prometheus, $"{RemoteWriteAnswers.Decide(answer, retryOnRateLimit: true).Verdict}");
        Assert.Equal(otlp, $"{OtlpAnswerTable.Decide(answer).Verdict}");
    }
}
