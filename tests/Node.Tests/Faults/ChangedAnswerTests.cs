using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Weir.Node.Collect.Sources;
using Weir.Node.Collect.Sources.Push;
using Weir.Node.Tests.Collect.OpenTelemetry;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Protocol.Time;
using Weir.Support;

namespace Weir.Node.Tests.Faults;

/// <summary>On each wire over HTTP, another site answers in place of the receiver.</summary>
[Trait("Kind", "Slow")]
public sealed class ChangedAnswerTests : FaultTrial
{
    private const string Logs = "loki.write";
    private const string Samples = "prometheus.remote_write";
    private const string Otlp = "otelcol.exporter.otlphttp";

    private volatile string? _otherSite;
    private int _received;

    private bool IsEmpty => Running.Delivery.Lanes.All(lane => lane.BacklogFragments == 0);

    [Theory]
    [Provokes("endpoint.answer_changed")]
    [InlineData(Logs, "OK", false)]
    [InlineData(Samples, """{"service":"shop"}""", false)]
    [InlineData(Otlp, "", false)]
    [InlineData(Otlp, "<!-- licence --><html></html>", true)]
    public async Task Data_waits_for_the_route_or_the_operator(string component, string answer, bool isAccepted)
    {
        await using var server = await LoopbackServer.StartAsync(context => AnswerAsync(context, component));
        var block = component == Otlp
            ? $"client {{\n endpoint = \"{server.Url}\"\n timeout = \"1h\"\n }}"
            : $"endpoint {{\n url = \"{server.Url}\"\n remote_timeout = \"1h\"\n }}";
        var configuration = $"{component} \"w\" {{\n {block}\n }}";
        UsesRealClients = true;
        Step = TimeSpan.FromMilliseconds(500);
        await StartAsync(configuration);
        await SendAsync(component);
        await UntilAsync("the first delivery", () => _received == 1 && IsEmpty);
        Assert.Single(server.Seen);
        await StopAsync();

        _otherSite = answer;
        await StartAsync(configuration);
        await SendAsync(component);
        await ExpectProblemsAsync("endpoint.answer_changed");
        Assert.False(IsEmpty);

        var remedy = Regex.Match($"{Output}", "lanes accept [0-9a-f]{16}").Value.Split(' ');
        if (isAccepted) Assert.Equal(0, await AskAsync(remedy));
        else _otherSite = null;
        await UntilAsync("the backlog", () => IsEmpty);
        await ExpectHealthyAsync();
        Assert.True(isAccepted || _received >= 2);
        Assert.NotEqual(0, await AskAsync(remedy));
    }

    [Theory]
    [Provokes("endpoint.missing_path")]
    [InlineData(Logs, "/loki/api/v1/push")]
    [InlineData(Samples, "/api/v1/write")]
    public async Task A_url_without_its_path_keeps_the_data_until_it_is_corrected(string component, string path)
    {
        await using var server = await LoopbackServer.StartAsync(context => AnswerAsync(context, component));
        _otherSite = "OK";
        await StartWithAsync(Configure(component, new Uri(server.Url, "/")));
        await SendAsync(component);
        await ExpectProblemsAsync("endpoint.missing_path");
        await StopAsync();
        await StartWithAsync(Configure(component, new Uri(server.Url, "/")));
        await ExpectProblemsAsync("endpoint.missing_path");
        Assert.Contains(path, $"{Output}");
        await StopAsync();

        _otherSite = null;
        await StartWithAsync(Configure(component, new Uri(server.Url, path)));

        await UntilAsync("the backlog", () => _received > 0 && IsEmpty);
        await ExpectHealthyAsync();
    }

    [Fact]
    public async Task A_url_without_its_path_is_not_held_if_it_was_in_use_before_urls_were_tested()
    {
        await using var server = await LoopbackServer.StartAsync(context => AnswerAsync(context, Logs));
        var configuration = Configure(Logs, new Uri(server.Url, "/"));
        _otherSite = "OK";
        await StartWithAsync(configuration);
        await StopAsync();
        // The spool now has the endpoint's address and nothing else, as after a run of 0.9.0.
        File.Delete(Path.Combine(SpoolPath, "settings"));

        await StartWithAsync(configuration);
        await SendAsync(Logs);

        await UntilAsync("the push and its test", () => server.Seen.Count == 2 && IsEmpty);
        await UntilAsync("the warning", async () =>
            await CheckAsync() == 1 && $"{Output}".Contains("endpoint.accepts_anything", StringComparison.Ordinal));
    }

    [Fact]
    [Provokes("endpoint.accepts_anything")]
    public async Task A_mock_gets_its_data_with_a_warning_that_lasts_until_an_operator_accepts_it()
    {
        await using var server = await LoopbackServer.StartAsync(context => AnswerAsync(context, Logs));
        _otherSite = "OK";
        await StartWithAsync(Configure(Logs, server.Url));
        await SendAsync(Logs);
        await UntilAsync("the push and its test", () => server.Seen.Count == 2 && IsEmpty);
        await StopAsync();
        await StartWithAsync(Configure(Logs, server.Url));
        await UntilAsync("the warning", async () =>
            await CheckAsync() == 1 && $"{Output}".Contains("endpoint.accepts_anything", StringComparison.Ordinal));

        Assert.Equal(0, await AskAsync(Regex.Match($"{Output}", "lanes accept [0-9a-f]{16}").Value.Split(' ')));

        await UntilAsync("the end of the warning", async () => await CheckAsync() == 0);
        await AskAsync("status");
        Assert.Contains("delivery.unverified", $"{Output}");
    }

    [Theory]
    [InlineData(1, "loki.write \"w\" {\n endpoint {\n url = URL\n }\n }")]
    [InlineData(0, "loki.write \"w\" {\n endpoint {\n url = URL\n verify_receiver = false\n }\n }")]
    [InlineData(1, "prometheus.remote_write \"w\" {\n endpoint {\n url = URL\n }\n }")]
    [InlineData(0, "prometheus.remote_write \"w\" {\n endpoint {\n url = URL\n verify_receiver = false\n }\n }")]
    [InlineData(3, "otelcol.exporter.otlphttp \"w\" {\n client {\n endpoint = URL\n }\n }")]
    [InlineData(0, "otelcol.exporter.otlphttp \"w\" {\n client {\n endpoint = URL\n verify_receiver = false\n }\n }")]
    public async Task The_doctor_reports_a_site_that_answers_204_to_anything(int urls, string configuration)
    {
        var relay = new ListenerProgress(Time); // one that rejects the tests must not report its sender
        await using var server = await LoopbackServer.StartAsync(context =>
        {
            SenderObserver.Observe(context, StatusCodes.Status400BadRequest, relay);
            return Task.CompletedTask;
        });
        await StartWithAsync(configuration.Replace("URL", $"\"{server.Url}\""));

        await UntilAsync("the result of the tests", async () =>
        {
            using var response = await Admin.Client.PostAsync("/api/v1/receivers/test", null);
            var text = await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
            return Regex.Count(text, "endpoint.accepts_anything") == urls;
        });

        Assert.Equal(urls == 0, server.Seen.IsEmpty);
        Assert.Empty(relay.Read().Faults);
    }

    [Fact]
    public async Task The_finding_of_the_doctor_outlasts_a_204_and_a_restart_until_a_test_is_rejected()
    {
        var status = 204;
        await using var server = await LoopbackServer.StartAsync(context =>
        {
            context.Response.StatusCode = Volatile.Read(ref status);
            return Task.CompletedTask;
        });
        await StartWithAsync(Configure(Samples, server.Url));
        await UntilAsync("the warning", async () => await TestAndCheckAsync() == 1);
        var requests = server.Seen.Count;
        await SendAsync(Samples);
        await UntilAsync("the push", () => server.Seen.Count > requests && IsEmpty);
        await StopAsync();
        await StartWithAsync(Configure(Samples, server.Url));
        await ExpectProblemsAsync("endpoint.accepts_anything");

        Volatile.Write(ref status, 400);

        await UntilAsync("the end of the warning", async () => await TestAndCheckAsync() == 0);

        async Task<int> TestAndCheckAsync()
        {
            using var response = await Admin.Client.PostAsync("/api/v1/receivers/test", null);
            return await CheckAsync();
        }
    }

    private static string Configure(string component, Uri url) =>
        $"{component} \"w\" {{\n endpoint {{\n url = \"{url}\"\n remote_timeout = \"1h\"\n }}\n }}";

    private Task StartWithAsync(string configuration)
    {
        UsesRealClients = true;
        Step = TimeSpan.FromMilliseconds(500);
        return StartAsync(configuration);
    }

    private async Task AnswerAsync(HttpContext context, string component)
    {
        var otherSite = _otherSite;
        if (otherSite is null) Interlocked.Increment(ref _received);
        if (otherSite is null && component != Otlp) return;

        context.Response.StatusCode = 200;
        context.Response.ContentType = otherSite is null ? "application/x-protobuf" : "text/html";
        await context.Response.WriteAsync(otherSite ?? "\n\0"); // an empty partial success
    }

    private async Task SendAsync(string component)
    {
        var labels = new LabelSets().Of([new Label(SeriesLabels.Name, "up"), new Label("job", "a")]);
        if (component == Logs)
        {
            var lines = new LogBatch(256, 4);
            lines.Add(UnixNanoseconds.Of(Time.GetUtcNow()), labels, "a line"u8, 0);
            using var inlet = Running.Delivery.ReceiverOf($"{Logs}.w").Open();
            await inlet.SendAsync(lines, default);
        }
        else if (component == Samples)
        {
            var samples = new SampleBatch();
            samples.Add(labels, Time.GetUtcNow().ToUnixTimeMilliseconds(), 1);
            using var inlet = Running.Delivery.SamplesReceiverOf($"{Samples}.w").Open();
            await inlet.SendAsync(samples, default);
        }
        else
        {
            using var inlet = Running.Delivery.TelemetryReceiverOf($"{Otlp}.w.metrics").Open();
            await inlet.SendAsync(
                TelemetryText.Batch(OtlpSignal.Metrics, "{'name':'a','gauge':{'dataPoints':[{'asInt':1}]}}"), default);
        }
    }
}
