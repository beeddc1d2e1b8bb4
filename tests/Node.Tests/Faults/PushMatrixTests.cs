using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Faults;

/// <summary>The fault matrix of the Loki API, Heroku, Firehose and Faro.</summary>
[Trait("Kind", "Slow")]
public sealed class PushMatrixTests : ReceiverTrial
{
    private const string Push = "/loki/api/v1/push";

    [Theory]
    [InlineData("api")]
    [InlineData("faro")]
    public Task A_port_in_use(string kind) => CheckPortInUseAsync(Source(kind));

    [Fact]
    public async Task An_absent_certificate_and_then_a_sender_without_TLS()
    {
        await StartAsync(Source("api", $"tls {{\n{Tls}\n}}") + Pipeline());
        await ExpectProblemsAsync("listener.credentials_unusable");
        WriteCertificate();
        await ExpectHealthyAsync();

        await CheckFailedHandshakesAsync();
    }

    [Theory]
    [InlineData(Push, "{}", "old", "listener.unauthorized")]
    [InlineData(Push, "{", "key", "listener.malformed")]
    [InlineData(Push, """{"message":"succeeds, and stores nothing"}""", "key", "listener.malformed")]
    [Provokes("listener.unauthorized", "listener.malformed")]
    public async Task A_sender_that_begins_to_fail(string path, string body, string token, string code)
    {
        await ListenAsync(Source("api", "auth { bearer_token = \"key\" }"));
        await PostAsync(Push, Body(1), "key");

        EachStep = () => PostAsync(path, body, token);
        await ExpectProblemsAsync(code);

        EachStep = () => PostAsync(Push, Body(1), "key");
        await ExpectHealthyAsync();
    }

    [Theory]
    [InlineData("api", "/api/prom/push", "", "listener.malformed")]
    [InlineData("heroku", "/heroku/api/v1/drain", "auth { bearer_token = \"key\" }", "listener.unauthorized")]
    [InlineData("awsfirehose", "/awsfirehose/api/v1/push", "", "listener.malformed")]
    [InlineData("faro", "/collect", "max_allowed_payload_size = \"1KiB\"", "listener.over_limit")]
    [Provokes("listener.over_limit")]
    public async Task Rejections_are_forgotten_after_they_end(string kind, string path, string more, string code)
    {
        await ListenAsync(Source(kind, more));

        for (var i = 0; i < 3; i++) await PostAsync(path, new string('x', 2000));

        await ExpectProblemsAsync(code);
        Time.Skip(TimeSpan.FromMinutes(5));
        await ExpectHealthyAsync();
    }

    [Fact]
    public async Task A_sender_that_was_rejected_for_a_minute_stays_a_problem_while_it_pauses()
    {
        await ListenAsync(Source("api"));
        EachStep = () => PostAsync(Push, "{");
        await PassAsync(Long);
        StopSending();

        Time.Skip(TimeSpan.FromMinutes(30));
        await PassAsync(TimeSpan.FromSeconds(30));

        await ExpectProblemsAsync("listener.malformed");
        Assert.DoesNotContain(Running.Running(), one => one.Health.State == HealthState.Unhealthy);
        Time.Skip(TimeSpan.FromMinutes(30));
        await ExpectHealthyAsync();

        Task PassAsync(TimeSpan duration)
        {
            var end = Time.GetUtcNow() + duration;
            return UntilAsync("the time to pass", () => Time.GetUtcNow() > end);
        }
    }

    [Theory]
    [InlineData(Slow, 150)]
    [InlineData(Stuck, 3)]
    public async Task A_pipeline_that_is_slow_or_hangs(string rate, int lines)
    {
        await ListenAsync(Source("api"), rate);
        KeepSending(() => PostAsync(Push, Body(lines)));
        await ExpectProblemsAsync("source.lagging");

        StopSending();
        await ReloadAsync(Source("api") + Pipeline());
        await ExpectHealthyAsync();
    }

    [Fact]
    public async Task Probes_scans_and_a_busy_sender_beside_a_stray_one_raise_no_alarm()
    {
        await ListenAsync(Source("api", "auth { bearer_token = \"key\" }"));
        await PostAsync(Push, "{");
        EachStep = () => Task.WhenAll(ConnectAsync(""), ConnectAsync(Get), PostAsync(Push, ""), PostAsync("/x", "{}"));
        await StayHealthyAsync(Long);

        EachStep = async () =>
        {
            await PostAsync(Push, Body(100), "key");
            for (var i = 0; i < 3; i++) await PostAsync(Push, "{");
        };
        await StayHealthyAsync(Long);
        await ExpectContactAsync();
    }

    private string Body(int lines)
    {
        var now = Time.GetUtcNow().ToUnixTimeMilliseconds();
        var values = string.Join(',', Enumerable.Range(0, lines).Select(i => $"[\"{now}000000\",\"line {i}\"]"));
        return $$"""{"streams":[{"stream":{"job":"s"},"values":[{{values}}]}]}""";
    }

    private string Source(string kind, string more = "")
    {
        var listener = $"{{\nlisten_address = \"127.0.0.1\"\nlisten_port = {Port}\n{more}\n}}";
        return kind == "faro"
            ? $"faro.receiver \"s\" {{\nserver {listener}\noutput {{ logs = [loki.process.p.receiver] }}\n}}"
            : $"loki.source.{kind} \"s\" {{\nhttp {listener}\n{Forward}\n}}";
    }
}
