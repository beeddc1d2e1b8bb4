using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Pushes;

namespace Weir.Routing.Tests.Delivery.Pushing.Pushes;

/// <summary>The retry rules as a table: the results that the machine gets, and the steps that it asks for.</summary>
public sealed class RequestAttemptsTests
{
    [Theory]
    [InlineData("204", "send Accepted")]
    [InlineData("400", "send Invalid")]
    [InlineData("413", "send TooLarge")]
    [InlineData("refused 204", "send Retrying send Accepted")]
    [InlineData("lost 400", "send Retrying send Invalid?")]
    [InlineData("503 400", "send Retrying send Invalid?")]
    [InlineData("429 400", "send Throttled send Invalid")]
    [InlineData("401 204", "send Misconfigured send Accepted")]
    [InlineData("html 422", "send empty Invalid")]
    [InlineData("html html 204", "send empty Misconfigured send Accepted")]
    [InlineData("html 502 400", "send empty Retrying send Invalid?")]
    [InlineData("500 500 500 500", "send Retrying send Retrying send Retrying send Stuck?")]
    [InlineData("500 500 503 500 204", "send Retrying send Retrying send Retrying send Retrying send Accepted?")]
    public void Answers_decide_the_next_step(string results, string steps) =>
        Assert.Equal(steps, Play(new PushRig(), RetryPolicy.Usual, results));

    [Theory]
    [InlineData("lost Found", "send Retrying lookup Accepted?")]
    [InlineData("lost Missing 204", "send Retrying lookup send Accepted")]
    [InlineData("lost Failed 204", "send Retrying lookup send Accepted?")]
    [InlineData("lost Unreachable Found", "send Retrying lookup Retrying lookup Accepted?")]
    [InlineData("refused 204", "send Retrying send Accepted")]
    public void Only_a_request_in_doubt_is_looked_up(string results, string steps) =>
        Assert.Equal(steps, Play(new PushRig { IsOn = true }, RetryPolicy.Usual, results));

    [Theory]
    [InlineData("Probe", "Search", "500", "send Stuck?")]
    [InlineData("Probe", "Search", "503 204", "send Retrying send Accepted?")]
    [InlineData("Once", "Search", "503", "send Retrying Failed?")]
    [InlineData("Endless", "Search", "500 500 500 500 204", "Retrying send Retrying send Accepted?")]
    [InlineData("UntilStuck", "Retry", "500 500 500 500 204", "Retrying send Retrying send Accepted?")]
    [InlineData("UntilStuck", "RetryInOrder", "500 500 500 500 204", "send set-aside Retrying send Accepted?")]
    [InlineData("UntilStuck", "Search", "429 429 429 429 429 429 429 429", "Throttled send TooLarge")]
    public void The_policy_and_the_backend_say_when_retries_end(string mode, string rule, string results, string end)
    {
        var rig = new PushRig { ServerErrors = Enum.Parse<ServerErrorRule>(rule) };

        Assert.EndsWith(end, Play(rig, new RetryPolicy(Enum.Parse<RetryMode>(mode)), results));
    }

    [Fact]
    public void The_retry_limit_counts_earlier_failures_and_no_throttling()
    {
        var rig = new PushRig { Endpoint = new PushRig().Endpoint with { RetriesMax = 2 } };

        var steps = Play(rig, RetryPolicy.Usual with { Failures = 1 }, "429 refused refused");

        Assert.Equal("send Throttled send Retrying send Refused", steps);
    }

    [Fact]
    public void A_request_that_would_time_out_is_split_unless_a_search_needs_its_answer()
    {
        Assert.Equal("TooLarge", Play(new PushRig { BytesMax = 1 }, RetryPolicy.Usual, ""));
        Assert.Equal("send Accepted", Play(new PushRig { BytesMax = 1 }, RetryPolicy.Probe, "204"));
    }

    /// <returns>The steps, and the verdict with a question mark if it is in doubt. Each wait takes 30 s.</returns>
    private static string Play(PushRig rig, RetryPolicy policy, string script)
    {
        var results = new Queue<string>(script.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        var steps = new List<string>();
        var now = TimeSpan.Zero;
        var body = PushBody.Join([PushRig.CreateFragment("a1 a2")], isInDoubt: false);
        var attempts = new RequestAttempts(rig.Context, body, policy, answer: null, now);
        while (attempts.Step is not PushStep.Finish)
        {
            switch (attempts.Step)
            {
                case PushStep.Send:
                    steps.Add(attempts.SendsEntries ? "send" : "empty");
                    attempts.OnAnswer(PushRig.Answer(results.Dequeue()), now);
                    continue;
                case PushStep.LookUp:
                    steps.Add("lookup");
                    var outcome = Enum.Parse<LookupOutcome>(results.Dequeue());
                    attempts.OnLookup(new(outcome) { IsServerDown = outcome == LookupOutcome.Unreachable }, now);
                    continue;
                case PushStep.Wait wait:
                    steps.Add($"{wait.State}");
                    now += TimeSpan.FromSeconds(30);
                    break;
                case PushStep.SetAside { Stuck: not null }:
                    steps.Add("set-aside");
                    break;
            }

            attempts.OnDone();
        }

        Assert.Empty(results);
        return string.Join(' ', [.. steps, $"{attempts.Result.Verdict}{(attempts.Result.IsInDoubt ? "?" : "")}"]);
    }
}
