using System.Net;
using System.Text;
using Weir.Node.Collect.Sources.Heroku;
using Weir.Node.Tests.Collect.Sources.Push;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Node.Tests.Collect.Sources.Heroku;

/// <summary>What Heroku's drains push.</summary>
public sealed class HerokuSourceTests() : PushTrial("loki.source.heroku.t")
{
    private const string Changed =
        "<40>1 2012-11-30T06:45:29+00:00 host app web.3 - State changed from starting to up\n";

    private const string Started = "<40>1 2012-11-30T06:45:26.5+00:00 host app web.3 - Starting process\n";

    private HerokuSourceOptions _options = new() { Http = Loopback, UseIncomingTimestamp = true };

    [Fact]
    public async Task Messages_are_lines_with_the_labels_that_rules_make_of_them_and_of_the_url()
    {
        _options = _options with
        {
            Labels = new Dictionary<string, string> { ["job"] = "heroku", ["app"] = "unknown" },
            RelabelRules = new RelabelRules(
            [
                new RuleOptions { SourceLabels = ["__heroku_drain_app"], TargetLabel = "app" },
                new RuleOptions { SourceLabels = ["__heroku_drain_proc"], TargetLabel = "proc" },
                new RuleOptions { SourceLabels = ["__heroku_drain_log_id"], TargetLabel = "id" },
                new RuleOptions { SourceLabels = ["__heroku_drain_param_stage"], TargetLabel = "stage" },
            ]),
        };

        var status = await PostAsync(Framed(Changed) + Framed(Started), "?stage=live");

        Assert.Equal(HttpStatusCode.NoContent, status);
        const string stream = """{app="app", id="-", job="heroku", proc="web.3", stage="live"}""";
        Assert.Equal(
            [
                new(1_354_257_929_000_000_000, stream, "State changed from starting to up"),
                new(1_354_257_926_500_000_000, stream, "Starting process"),
            ],
            Receiver.Entries);
        Assert.Equal(2, Host.Metrics.Sum("loki_source_heroku_drain_entries_total"));
    }

    /// <summary>Heroku pushes nothing again that was refused.</summary>
    [Theory]
    [InlineData("5 <40>1", "<40>1", "the timestamp is no RFC 3339 time")]
    [InlineData("9 no syslog", "no syslog", "no priority <0> to <191> at the start")]
    [InlineData("99 <40>1 cut", "<40>1 cut", "it ends before the length that stands before it")]
    [InlineData("<40>1 - a b c - text", "<40>1 - a b c - text", "no length stands before it")]
    public async Task What_is_malformed_is_delivered_as_it_came_and_loses_nothing_else(
        string frame, string line, string fault)
    {
        var status = await PostAsync(Framed(Started) + frame);

        Assert.Equal(HttpStatusCode.NoContent, status);
        Assert.Equal(["Starting process", line], Receiver.Lines);
        Assert.Equal($"parse_error={fault}", Receiver.Entries[1].Metadata);
        Assert.Equal(1, Host.Metrics.Sum("loki_source_heroku_drain_parsing_errors_total"));
    }

    [Theory]
    [InlineData("<html></html>")]
    [InlineData("0 ")]
    [InlineData("99999999999999 x")]
    [InlineData("-5 x")]
    public async Task What_is_no_drain_is_refused(string body)
    {
        Assert.Equal(HttpStatusCode.BadRequest, await PostAsync(body));
        Assert.Empty(Receiver.Lines);
        Assert.Equal(1, Host.Metrics.Sum("loki_source_heroku_drain_parsing_errors_total"));
    }

    private static string Framed(string message) => $"{Encoding.UTF8.GetByteCount(message)} {message}";

    private async Task<HttpStatusCode> PostAsync(string body, string query = "")
    {
        await StartAsync(new HerokuSource(Host, Positions), _options with { ForwardTo = [Receiver] });
        using var content = new StringContent(body, Encoding.UTF8, "application/logplex-1");
        using var answer = await Client.PostAsync($"/heroku/api/v1/drain{query}", content);
        return answer.StatusCode;
    }
}
