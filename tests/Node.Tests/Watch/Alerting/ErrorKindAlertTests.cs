using System.Text;
using System.Text.RegularExpressions;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Fingerprints;

namespace Weir.Node.Tests.Watch.Alerting;

/// <summary>Which kinds of a family a <c>new</c> rule announces.</summary>
public sealed class ErrorKindAlertTests
{
    private const string Syslog = "Jan  1 08:00:00 web app[7]: ";

    private readonly SimulatedFleet _fleet = new(new AlertingOptions
    {
        Rules = [new() { Name = "NewError", Filter = "level>=error", IsNew = true }],
        Receivers = [SimulatedFleet.Receiver("ntfy")],
    });

    public ErrorKindAlertTests()
    {
        Announce("INFO started");
        Skip(hours: 1.1);
    }

    [Theory]
    [InlineData(1000, 1)]
    [InlineData(1, 10)]
    public void Names_stop_being_announced_also_after_a_failover_and_another_wording_is(int atOnce, int messages)
    {
        var sent = 0;
        for (var hour = 0; hour < 15; hour++)
        {
            sent += Announce([.. Enumerable.Range(hour * atOnce, atOnce).Select(Locked)]).Count;
            Skip(hours: 1.1);
        }

        _fleet.FailOver();

        Assert.Equal(messages, sent);
        Assert.Contains("disk", Assert.Single(Announce(Locked(99_999), Trace("disk was full"))));
    }

    [Fact]
    public void The_502s_of_a_restart_are_one_message_and_other_errors_leave_room_for_an_exception()
    {
        string[] paths = ["cart", "admin", "blog", "old", "backup", "pricing"];

        Assert.Single(Announce([.. paths.Select(path => $"::1 - - [08:00:00] \"GET /{path} HTTP/1.1\" 502 1")]));
        Announce([.. paths.Select(path => $"ERROR no {path}")]);

        Assert.Contains("disk", Assert.Single(Announce(Trace("disk was full"))));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_upgrade_announces_no_known_error_but_a_new_family_and_after_a_day_a_new_kind(bool isOfEvaluator)
    {
        _fleet.Hosts[0].Sending = report =>
        {
            if (!isOfEvaluator) report.KindsRevision = 0;
            foreach (var series in report.Series) series.Group = Regex.Replace(series.Group, @",\S*", "");
        };
        Assert.Equal(2, Announce(Trace("disk was full"), $"{Syslog}ERROR request failed").Count);
        Skip(hours: 72);
        _fleet.Hosts[0].Sending = null;
        if (isOfEvaluator) _fleet.FailOver(change: snapshot => snapshot.Kinds.Rules.Values.Single().DetailsSince = 0);
        Announce("INFO started");
        var joined = Syslog + Trace("closed", "mail").Replace("\n", $"\n{Syslog}");
        string[] known = [Trace("disk was full"), Trace("no route"), joined];

        Assert.Single(Announce(Trace("closed", "ship")));
        Skip(hours: 24);
        Assert.Empty(Announce(known));
        Skip(hours: 24);
        Assert.Contains("expired", Assert.Single(Announce([.. known, Trace("card has expired")])));
    }

    [Fact]
    public void A_silence_for_a_released_id_covers_its_kinds()
    {
        var fingerprint = ErrorFingerprint.Of(Encoding.UTF8.GetBytes(Trace("closed")), []);
        var end = _fleet.Clock.NowMs + 600_000;
        _fleet.State.TryAddSilence("a", new SilenceRecord
        {
            EndsAt = end, KeptUntil = end,
            Matchers = { ["error_kind"] = ErrorKindId.Format(ErrorKindId.Of("shop", fingerprint)) },
        });

        Assert.Contains("ship", Assert.Single(Announce(Trace("no route"), Trace("no route", "ship"))));
    }

    [Fact]
    public void An_instance_of_a_unit_keeps_the_known_errors_and_silences_of_its_job()
    {
        void Write(string unit, params string[] lines)
        {
            _fleet.Hosts[0].Read(lines, "", "", 0, "job", "journal", "unit", unit);
            _fleet.Run(60);
        }

        Write("init.scope", "ERROR deadlock detected");
        Skip(hours: 1.1);
        var end = _fleet.Clock.NowMs + 600_000;
        var id = ErrorKindId.Format(ErrorKindId.Of("journal", ErrorFingerprint.Of("ERROR too slow"u8, [])));
        _fleet.State.TryAddSilence("a", new() { EndsAt = end, KeptUntil = end, Matchers = { ["error_kind"] = id } });

        Write("postgresql@15-main.service", "ERROR deadlock detected", "ERROR too slow", "ERROR disk is full");

        var alert = Assert.Single(_fleet.Sent).Alerts[0];
        Assert.Equal("postgresql@15-main.service", alert.Labels["service"]);
        Assert.Contains("disk", alert.Annotations["summary"]);
    }

    [Fact]
    public void A_workload_keeps_the_known_errors_and_silences_of_its_container()
    {
        _fleet.Hosts[0].Read(["ERROR deadlock detected"], "", "", 0, "container", "app");
        _fleet.Run(60);
        Skip(hours: 1.1);
        var end = _fleet.Clock.NowMs + 600_000;
        var id = ErrorKindId.Format(ErrorKindId.Of("app", ErrorFingerprint.Of("ERROR too slow"u8, [])));
        _fleet.State.TryAddSilence("a", new() { EndsAt = end, KeptUntil = end, Matchers = { ["error_kind"] = id } });

        string[] lines = ["ERROR deadlock detected", "ERROR too slow", "ERROR disk is full"];
        _fleet.Hosts[0].Read(lines, "", "", 0, "container", "app", "namespace", "shop", "pod", "cart-x7k2p");
        _fleet.Run(60);

        var alert = Assert.Single(Assert.Single(_fleet.Sent).Alerts);
        Assert.Equal("cart", alert.Labels["service"]);
        Assert.Contains("disk", alert.Annotations["summary"]);
    }

    [Theory]
    [InlineData("shop-api-6d4cf56db6-x7k2p", "api", true)]
    [InlineData("shop-api-6d4cf56db6-x7k2p", "shop-api", true)]
    [InlineData("shop-api-6d4cf56db6-x7k2p", "shop", false)]
    [InlineData("toolbox", "toolbox", true)]
    [InlineData("toolbox", "api", true)]
    [InlineData("shop-checkout", "shop", true)]
    [InlineData("load-q10avcet", "load-.*", true)]
    public void A_receiver_matches_every_released_name_also_after_a_failover(string pod, string match, bool isTold)
    {
        var team = SimulatedFleet.Receiver("ntfy") with
        {
            Match = new Dictionary<string, string> { ["service"] = match },
        };
        _fleet.Options = _fleet.Options with { Receivers = [team] };
        _fleet.Edit("groups: []");
        string[] labels = ["container", "api", "namespace", "shop", "pod", pod];
        _fleet.Hosts[0].Read(["INFO started"], "", "", 0, labels);
        _fleet.Run(60);
        Skip(hours: 1.1);

        _fleet.IsReceiverDown = true;
        string[] causes = ["bank", "disk", "mail", "queue", "cache", "index", "ledger"];
        _fleet.Hosts[0].Read([.. causes.Select(cause => $"ERROR {cause} failed")], "", "", 0, labels);
        _fleet.Run(60);
        _fleet.FailOver();
        _fleet.IsReceiverDown = false;
        _fleet.Run(300);

        // Five are sent one by one, and a summary counts the rest.
        var alerts = _fleet.Delivered.SelectMany(sent => sent.Message.Alerts);
        Assert.Equal(isTold ? causes.Length : 0, alerts.Sum(alert => alert.Value));
    }

    [Fact]
    public void Free_text_is_announced_once_also_after_a_failover()
    {
        string Search(int number) => Trace($"no product named{string.Concat(
            Enumerable.Range(number, 3 + number / 18).Select(word => $" oak{(char)('a' + word % 18)}"))}");

        Assert.Single(Announce([.. Enumerable.Range(0, 72).Select(Search)]));
        _fleet.FailOver();
        Skip(hours: 2);

        Assert.Empty(Announce(Trace("no product named tall green vase")));
        Assert.Single(Announce(Trace("no product named vase: no space left on device")));
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(ErrorFingerprint.Revision, 2)]
    public void A_silence_for_a_row_of_free_text_covers_what_that_row_had(int revision, int messages)
    {
        var wording = ErrorFingerprint.Identify(Encoding.UTF8.GetBytes(Trace("Failed to pay")), []).Wording;
        var row = ErrorKindId.Of("shop", wording.Hash(Wording.GetTail(2)));
        var end = _fleet.Clock.NowMs + 600_000;
        _fleet.State.TryAddSilence("a", new SilenceRecord
        {
            EndsAt = end, KeptUntil = end, KindsRevision = revision,
            Matchers = { ["error_kind"] = ErrorKindId.Format(row) },
        });

        var sent = Announce(Trace("Failed to load cart"), Trace("Failed to save: broken pipe"), Trace("no route"));

        Assert.Equal(messages, sent.Count);
    }

    [Fact]
    public void Paths_with_spaces_are_announced_once_also_after_a_failover()
    {
        string Read(int number, string cause) => Trace($"cannot read /srv/my oak{(char)('a' + number)} a.pdf: {cause}");

        Assert.Single(Announce([.. Enumerable.Range(0, 12).Select(number => Read(number, "denied"))]));
        _fleet.FailOver();
        Skip(hours: 2);

        Assert.Contains("encrypted", Assert.Single(Announce(Read(13, "denied"), Read(14, "encrypted"))));
    }

    [Fact]
    public void The_kinds_of_a_known_family_leave_room_for_a_new_family()
    {
        Announce([.. Enumerable.Range(0, 8).Select(Locked)]);

        Assert.Contains("ship", Assert.Single(Announce(Locked(8), Trace("closed", "ship"))));
    }

    [Fact]
    public void An_upgrade_learns_the_causes_that_the_last_release_did_not_read()
    {
        _fleet.Hosts[0].Sending = report => report.KindsRevision = 0;
        Assert.Single(Announce("ERROR failed"));
        _fleet.Hosts[0].Sending = null;

        Assert.Contains("ship", Assert.Single(Announce(Nested("no route"), Trace("closed", "ship"))));
        Skip(hours: 26);
        Assert.Contains("expired", Assert.Single(Announce(Nested("no route"), Nested("card has expired"))));
    }

    private static string Nested(string error) => $$"""{"data":{"error":"{{error}}"},"level":"error","msg":"failed"}""";

    private static string Locked(int user) =>
        Trace($"ann{string.Concat($"{user}".Select(digit => (char)(digit - '0' + 'h')))} is locked");

    private static string Trace(string message, string function = "pay") =>
        $"ERROR request failed\nshop.PayException: {message}\n\tat shop.App.{function}(App.java:1)";

    /// <returns>The summaries of the messages that the entries cause.</returns>
    private List<string> Announce(params string[] entries)
    {
        _fleet.Sent.Clear();
        _fleet.Write(0, entries.SelectMany(entry => entry.Split('\n')));
        _fleet.Run(60);
        return _fleet.Sent.ConvertAll(message => message.Alerts[0].Annotations["summary"]);
    }

    private void Skip(double hours)
    {
        _fleet.Time.Advance(TimeSpan.FromHours(hours));
        _fleet.Run(30);
    }
}
