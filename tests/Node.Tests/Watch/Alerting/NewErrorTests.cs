using System.Text;
using System.Text.Json.Nodes;
using Weir.Node.Watch.Alerting.Notifying;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Node.Watch.Alerting.State;
using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Fingerprints;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Alerting;

/// <summary>Rules with <c>new = true</c>, in a simulated fleet whose service "shop" has had its first hour.</summary>
public sealed class NewErrorTests
{
    private const string Header = "2026-01-02 10:00:00,123 ERROR Payment failed";
    private const string Started = "2026-01-02 10:00:00,100 INFO Started";
    private const string Known = "2026-01-02 10:00:00,110 ERROR Cache is cold";

    private static readonly AlertRuleOptions Rule = new() { Name = "NewError", Filter = "level>=error", IsNew = true };

    private readonly SimulatedFleet _fleet =
        new(new AlertingOptions { Rules = [Rule], Receivers = [SimulatedFleet.Receiver("ntfy")] });

    public NewErrorTests()
    {
        _fleet.Write(0, [Started, Known]);
        _fleet.Run(30);
        Skip(hours: 1.1);
    }

    private IEnumerable<AlertRecord> Sent => _fleet.Sent.Select(message => Assert.Single(message.Alerts));

    [Fact]
    public void A_new_exception_on_two_hosts_is_one_message_and_none_follows_a_restart_or_failover()
    {
        _fleet.Write(0, [Known, .. Trace("IOException", 10)]);
        _fleet.Write(1, Trace("IOException", 20));
        _fleet.Run(30);
        _fleet.Hosts[0].Stop();
        _fleet.Hosts[0].Start();
        _fleet.TakeOver(TimeSpan.Zero);
        Skip(hours: 5);
        for (var host = 0; host < 3; host++) _fleet.Write(host, [Known, .. Trace("IOException", 30)]);
        _fleet.Run(600);

        var alert = Assert.Single(Sent);
        var whole = Encoding.UTF8.GetBytes(string.Join('\n', Trace("IOException", 10)));
        var id = ErrorKindId.Format(ErrorKindId.Of("shop", ErrorFingerprint.Identify(whole, []).Kind));
        Assert.Equal((id, "shop", 0L), (alert.Labels["error_kind"], alert.Labels["service"], alert.ResolvedAt));
        Assert.Contains("\tat shop.Pay.run", alert.Example, StringComparison.Ordinal);
        Assert.Empty(_fleet.Firing);
        Assert.Empty(_fleet.Faults);
    }

    [Fact]
    public void An_entry_gets_its_kind_when_it_has_ended_however_its_lines_arrive() => Fuzz.Run(5, random =>
    {
        string[] lines = [.. Trace("IOException", 1), .. Trace("SocketException", 2), Known, Started];
        Skip(hours: 0.2);
        foreach (var batch in lines.Chunk(random.Next(1, 4)))
        {
            _fleet.Write(0, batch);
            _fleet.Write(0, [Started], app: "other");
            _fleet.Time.Advance(TimeSpan.FromSeconds(1));
            _fleet.Hosts[0].Report();
        }

        _fleet.Run(30);

        Assert.Equal(2, _fleet.Sent.Count);
        Assert.All(Sent, alert => Assert.Contains("Exception", alert.Annotations["summary"], StringComparison.Ordinal));
    });

    [Fact]
    public void A_reload_in_the_middle_of_a_trace_does_not_cut_it()
    {
        _fleet.Write(0, [Header]);
        _fleet.Options = _fleet.Options with { Rules = [Rule, new() { Name = "Other", Filter = "other" }] };
        _fleet.Hosts[0].Follow("w", new CountOrder { Counters = _fleet.Edit("groups: []") });
        _fleet.Write(0, Trace("IOException", 1)[1..]);
        _fleet.Run(30);

        Assert.Contains("IOException", Assert.Single(Sent).Annotations["summary"], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"level":"error","msg":"failed","stack":"TypeError: x\n    at pay (/pay.js:1:2)"}""", "\n    at")]
    [InlineData("Traceback (most recent call last):\n  File \"a.py\", line 1, in a\n  a\n  a\n  a\n  a\n  a\n  a\n  a\n"
        + "KeyError: 'card'", "\nKeyError: 'card'")]
    public void The_example_has_the_lines_of_the_trace_and_its_exception(string entry, string expected)
    {
        _fleet.Write(0, entry.Split('\n'));
        _fleet.Run(30);

        Assert.Contains(expected, Assert.Single(Sent).Example, StringComparison.Ordinal);
    }

    [Fact]
    public void A_trace_under_a_warning_is_no_error()
    {
        _fleet.Write(0, ["2026-01-02 10:00:00,124 WARN Retrying"]);
        _fleet.Write(0, Trace("IOException", 1)[1..]);
        _fleet.Run(30);

        Assert.Empty(_fleet.Sent);
    }

    [Fact]
    public void A_thousand_errors_are_five_messages_and_a_summary_and_delay_no_other_service()
    {
        _fleet.Write(2, [Started], app: "mail");
        _fleet.Run(30);
        Skip(hours: 1.1);

        _fleet.Write(0, Distinct(0, 1000));
        _fleet.Write(1, Distinct(0, 1000));
        _fleet.Write(2, [Header], app: "mail");
        _fleet.Run(60);
        _fleet.FailOver();
        Skip(hours: 2);
        _fleet.Write(0, Distinct(0, 1000));
        _fleet.Run(60);

        Assert.Equal([1, 1, 1, 1, 1, 995], Sent.Where(one => one.Labels["service"] == "shop").Select(one => one.Value));
        Assert.Single(Sent, alert => alert.Labels["service"] == "mail");
    }

    [Fact]
    public void Kinds_after_a_summary_are_in_the_next_one_even_across_a_failover()
    {
        _fleet.Write(0, Distinct(0, 10));
        _fleet.Run(60);
        _fleet.FailOver();
        _fleet.Write(0, Distinct(10, 3));
        _fleet.Run(600);
        Assert.Equal(6, _fleet.Sent.Count);
        Assert.Equal(3, _fleet.State.List().WithheldKinds);

        Skip(hours: 1);

        Assert.Equal([5, 3], Sent.Skip(5).Select(alert => alert.Value));
    }

    [Fact]
    public void A_service_learns_for_an_hour_from_its_first_line_and_so_does_a_new_version_of_the_fingerprint()
    {
        _fleet.Write(0, [Header], app: "young");
        _fleet.Write(0, [Started], app: "healthy");
        _fleet.Run(30);
        Skip(hours: 1.1);
        _fleet.Write(0, [Header], app: "young");
        _fleet.Write(0, [Header], app: "healthy");
        _fleet.Run(30);
        _fleet.ChangeReport = report =>
        {
            foreach (var series in report.Series) series.Group = $"9{series.Group}";
        };
        _fleet.Write(1, Distinct(0, 1));
        _fleet.Run(30);
        Skip(hours: 1.1);
        _fleet.Write(1, Distinct(0, 2));
        _fleet.Run(30);

        Assert.Equal(["healthy", "shop"], Sent.Select(alert => alert.Labels["service"]));
    }

    [Fact]
    public void A_swarm_service_does_not_learn_again_after_a_deploy()
    {
        _fleet.Write(0, [Known], app: $"mail.1.{new string('a', 25)}");
        _fleet.Run(30);
        Skip(hours: 1.1);

        _fleet.Write(0, [Known, Header], app: $"mail.1.{new string('b', 25)}");
        _fleet.Run(30);

        Assert.Equal(("mail", Header), (Assert.Single(Sent).Labels["service"], Sent.Single().Example));
    }

    [Fact]
    public void A_kind_is_new_again_only_after_thirty_days_without_it()
    {
        foreach (var days in (int[])[29, 29, 31])
        {
            Assert.Empty(_fleet.Sent);
            Skip(hours: 24 * days);
            _fleet.Write(0, [Known]);
            _fleet.Run(30);
        }

        Assert.Single(_fleet.Sent);
    }

    [Fact]
    public void A_message_waits_for_its_receiver_and_a_kind_waits_on_a_host_that_is_cut_off()
    {
        _fleet.IsReceiverDown = true;
        _fleet.Hosts[1].CutOff();
        _fleet.Write(0, Distinct(0, 1));
        _fleet.Write(1, Distinct(1, 1));
        _fleet.Run(30);
        _fleet.Hosts[1].Stop();
        _fleet.FailOver();
        Skip(hours: 30);

        _fleet.IsReceiverDown = false;
        _fleet.Hosts[1].Reconnect();
        _fleet.Hosts[1].Start();
        _fleet.Run(60);

        Assert.Equal(["h0", "h1"], Sent.Select(alert => alert.Node));
    }

    [Theory]
    [InlineData("NewError", "level>=warn", false)]
    [InlineData("Renamed", "level>=error", false)]
    [InlineData("NewError", "level>=error", true)]
    public void An_edited_rule_keeps_its_kinds_and_does_not_learn_again(string name, string filter, bool wasRemoved)
    {
        if (wasRemoved) Configure();
        Configure(Rule with { Name = name, Filter = filter, Labels = new Dictionary<string, string> { ["a"] = "b" } });

        _fleet.Write(0, [Known, Header]);
        _fleet.Run(30);

        Assert.Equal(Header, Assert.Single(Sent).Example);
    }

    [Fact]
    public void A_silenced_kind_is_remembered_and_uses_up_no_message()
    {
        var now = _fleet.Clock.NowMs;
        var silence = new SilenceRecord { StartsAt = now, EndsAt = now + 60_000, Matchers = { ["service"] = "shop" } };
        silence.KeptUntil = silence.EndsAt;
        _fleet.State.TryAddSilence("a", silence);
        _fleet.Write(0, Distinct(0, 10));
        _fleet.Run(90);

        _fleet.Write(1, Distinct(0, 11));
        _fleet.Run(60);

        Assert.Equal(Distinct(10, 1).Single(), Assert.Single(Sent).Example);
    }

    [Fact]
    public void A_clock_that_is_set_back_starts_no_learning()
    {
        _fleet.Clock.Offset = TimeSpan.FromDays(-1);
        _fleet.Run();
        _fleet.Write(0, [Known, Header]);
        _fleet.Run(30);

        Assert.Equal(Header, Assert.Single(Sent).Example);
    }

    [Fact]
    [Trait("Kind", "Slow")]
    public void A_service_at_its_limit_forgets_its_oldest_kinds_and_the_snapshot_stays_small()
    {
        for (var from = 0; from < 6000; from += 1500)
        {
            _fleet.Write(0, Distinct(from, 1500));
            _fleet.Run(60);
            Skip(hours: 1.1);
        }

        Assert.InRange(_fleet.State.Serialize().Length, 0, 20_000);
        _fleet.FailOver();
        _fleet.Sent.Clear();
        _fleet.Write(0, [Known, .. Distinct(3000, 1500)]);
        _fleet.Run(60);

        Assert.Equal(Known, Assert.Single(Sent).Example);
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 0)]
    public void Stored_kinds_have_format_1_and_a_later_format_is_ignored(int format, int services)
    {
        var stored = StoredKinds.Parser.ParseFrom(_fleet.State.SerializeKinds());
        var restarted = new AlertState(new AlertSnapshot(), "w", _fleet.Time);

        restarted.MergeKinds(new StoredKinds(stored) { Format = format }, isSaved: true);

        Assert.Equal(1, stored.Format);
        Assert.Equal(services, StoredKinds.Parser.ParseFrom(restarted.SerializeKinds()).Services.Count);
    }

    [Fact]
    public void With_several_tenants_a_receiver_that_names_none_gets_no_text_of_a_line()
    {
        _fleet.Write(0, [Started], tenant: "b");
        _fleet.Write(0, [Header]);
        _fleet.Run(30);

        Assert.DoesNotContain("Payment", ChatText.CreateBody(Assert.Single(_fleet.Sent)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("webhook")]
    [InlineData("alertmanager")]
    [InlineData("slack")]
    [InlineData("discord")]
    public async Task Each_type_of_receiver_gets_one_message_with_the_trace_the_id_and_the_link(string type)
    {
        _fleet.Options = _fleet.Options with
        {
            Receivers = [SimulatedFleet.Receiver(type)], ExternalUrl = "https://weir.example",
        };
        Configure(Rule);
        _fleet.Write(0, Trace("IOException", 1));
        _fleet.Run(600);
        Skip(hours: 5);

        var message = Assert.Single(_fleet.Sent);
        using var request = _fleet.Settings.Receivers[0].CreateRequest(message);
        var text = $"{JsonNode.Parse(await request.Content!.ReadAsStringAsync())}";
        var id = message.Alerts[0].Labels["error_kind"];
        string[] parts = ["at shop.Pay.run", $"weir errors {id}", $"https://weir.example/#/logs/errors/{id}?"];
        Assert.All(parts, part => Assert.Contains(part, text, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", 0, AlertedProblems.Warning)]
    [InlineData("problems,host", 0, AlertedProblems.Warning)]
    [InlineData("problems, errors", 1, AlertedProblems.Warning)]
    [InlineData("errors", 1, AlertedProblems.None)]
    public void Only_the_topics_of_the_variable_are_sent(string topics, int messages, AlertedProblems problems)
    {
        _fleet.Options = new AlertingOptions();
        _fleet.Variables["WEIR_NOTIFY_URL"] = "https://ntfy.sh/topic";
        _fleet.Variables["WEIR_NOTIFY_ON"] = topics;
        Configure();

        _fleet.Write(0, [Header]);
        _fleet.Run(30);

        Assert.Equal((messages, problems), (_fleet.Sent.Count, _fleet.Settings.Options.Problems));
    }

    [Fact]
    [Provokes("alert.unknown_topic")]
    public void A_wrong_topic_is_reported_and_silences_nothing()
    {
        var settings = new AlertSettings(null, name => name == "WEIR_NOTIFY_ON" ? "problem,errors" : null, null);

        var fault = Assert.Single(settings.Faults, one => one.Kind.Code == "alert.unknown_topic");
        Assert.Equal(("problem", "problems"), (fault.Subject, fault["meant"]));
        Assert.Equal(NotifyTopics.Problems | NotifyTopics.Errors, settings.Topics);
    }

    private static string[] Trace(string exception, int line) =>
    [
        Header, $"java.io.{exception}: order {line}", $"\tat shop.Pay.run(Pay.java:{line})",
        "\tat shop.Main.main(Main.java:3)",
    ];

    /// <summary>Errors that differ in a word, because numbers make no kind.</summary>
    private static IEnumerable<string> Distinct(int from, int count) => Enumerable.Range(from, count).Select(i =>
        $"2026-01-02 10:00:00,123 ERROR Cannot {string.Concat($"{i}".Select(digit => (char)(digit - '0' + 'k')))}ing");

    private void Configure(params AlertRuleOptions[] rules)
    {
        _fleet.Options = _fleet.Options with { Rules = rules };
        _fleet.Edit("groups: []");
        _fleet.Run(30);
    }

    private void Skip(double hours)
    {
        _fleet.Time.Advance(TimeSpan.FromHours(hours));
        _fleet.Run(30);
    }
}
