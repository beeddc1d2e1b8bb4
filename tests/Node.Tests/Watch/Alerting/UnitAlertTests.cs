using Weir.Node.Tests.Operate.Configuration;
using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Node.Watch.Alerting.State;
using Weir.Protocol.Cluster;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Alerting;

/// <summary>Who gets the findings about systemd units.</summary>
public sealed class UnitAlertTests
{
    private readonly ManualTime _time = new();

    [Theory]
    [InlineData("host", "", true)]
    [InlineData("", "host_checks { }", true)]
    [InlineData("problems", "", false)]
    [InlineData("units", "", true)]
    [InlineData("", "host_checks { units = true }", true)]
    [InlineData("", "host_checks { units = false }", true)]
    public void A_finding_is_always_listed_and_is_sent_with_those_of_the_host(string topics, string block, bool isSent)
    {
        var state = new AlertState(new AlertSnapshot(), "w", _time);
        Start(state, topics, block);

        Judge(state, hasFailed: true);
        Assert.Equal("UnitFailed", Assert.Single(state.List().Active).Name);
        Assert.Equal(isSent, IsDue(state));

        Judge(state, hasFailed: false);
        Assert.Equal(isSent, IsDue(state));
    }

    [Fact]
    public void A_writer_of_the_last_release_is_told_to_send_the_findings_too()
    {
        var state = new AlertState(new AlertSnapshot(), "w", _time);

        state.Merge(new AlertSnapshot { SavedAt = 1 }, isFromEvaluator: true, sentAt: 0);

        Assert.True(AlertSnapshot.Parser.ParseFrom(state.Serialize()).SendsUnitFindings);
    }

    [Fact]
    public void A_finding_is_stored_where_older_writers_do_not_read_it()
    {
        var state = new AlertState(new AlertSnapshot(), "w", _time);
        Start(state, "units", "");
        Judge(state, hasFailed: true);

        var stored = AlertSnapshot.Parser.ParseFrom(state.Serialize());

        Assert.Empty(stored.Findings.Concat(stored.Active.Values));
        Assert.Single(new AlertState(stored, "w", _time).List().Active);
    }

    [Fact]
    public void Unchanged_settings_have_the_digest_of_the_last_release() => Assert.Equal(
        "HostCheckOptions { DiskPercent = 90, InodePercent = 90, ContainerCrashes = 3, ProbeFor = 00:01:00, "
        + "CertificateDays = 14 }", new HostCheckOptions().Digest);

    [Fact]
    public void A_crash_loop_replaces_a_failure_without_a_resolution()
    {
        var state = new AlertState(new AlertSnapshot(), "w", _time);
        Start(state, "units", "");
        var receiver = state.Settings.Receivers[0];
        var sent = new List<AlertRecord>();

        foreach (var check in new[] { HostCheck.UnitFailed, HostCheck.UnitCrashes, HostCheck.UnitCrashes })
        {
            Judge(state, hasFailed: true, reading => reading.Check = check);
            while (state.FindDue(receiver) is { } message)
            {
                sent.AddRange(message.Alerts);
                state.NoteAnswer(receiver, message);
            }

            _time.Advance(TimeSpan.FromMinutes(10));
        }

        Assert.Equal(["UnitFailed", "UnitCrashing"], sent.Select(alert => alert.Name));
        Assert.Single(state.List().Active);
    }

    [Fact]
    public void The_silence_that_is_offered_after_a_reboot_does_not_cover_the_next_failure()
    {
        var state = new AlertState(new AlertSnapshot(), "w", _time);
        Start(state, "units", "");
        Judge(state, hasFailed: true, reading => reading.Detail = "earlier-boot");
        var silence = new SilenceRecord { EndsAt = long.MaxValue, KeptUntil = long.MaxValue };
        var words = Assert.Single(state.List().Active).Commands.Single().Split(' ').Select(word => word.Split('='));
        silence.Matchers.Add(words.Where(pair => pair.Length == 2).ToDictionary(pair => pair[0], pair => pair[1]));

        state.TryAddSilence("id", silence);
        Assert.False(IsDue(state));

        Judge(state, hasFailed: true);
        Assert.True(IsDue(state));
    }

    private static bool IsDue(AlertState state) => state.FindDue(state.Settings.Receivers[0]) is not null;

    private static void Start(AlertState state, string topics, string block)
    {
        var variables = new Dictionary<string, string>
        {
            [AlertSettings.UrlVariable] = "http://127.0.0.1:1/", [AlertSettings.TypeVariable] = "ntfy",
            [NotifyOn.Variable] = topics,
        };
        var options = ComponentText.Read<AlertingOptions>($"alerting {{ {block} }}");
        state.Configure(new AlertSettings(options, name => variables.GetValueOrDefault(name), null));
        state.StartTerm();
    }

    private static void Judge(AlertState state, bool hasFailed, Action<HostReading>? change = null)
    {
        var report = new HostReport();
        var failure = new HostReading { Check = HostCheck.UnitFailed, Subject = "nginx.service", Value = 1 };
        change?.Invoke(failure);
        if (hasFailed) report.Readings.Add(failure);
        var input = new RoundInput([], [], () => new(heard: [], inventory: null, now: default));
        state.Evaluate(new LogDestinations(new Dictionary<string, string>()), input);
        state.JudgeHosts(new() { ["web"] = new CheckedNode("web", "web", false, report) }, _ => true);
    }
}
