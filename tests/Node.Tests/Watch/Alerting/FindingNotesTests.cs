using Weir.Node.Watch.Alerting;

namespace Weir.Node.Tests.Watch.Alerting;

public sealed class FindingNotesTests
{
    /// <param name="requested">As in WEIR_NOTIFY_ON.</param>
    /// <param name="advised">The first setting that each note names.</param>
    [Theory]
    [InlineData("workload_crashes", "workloads", true, "")]
    [InlineData(null, "workloads", true, "")]
    [InlineData("workload_crashes", "host", false, "workloads")]
    [InlineData("workload_crashes", "problems", false, "workloads")]
    [InlineData("disk", "workloads", false, "host")]
    [InlineData("disk", "host,workloads", true, "")]
    [InlineData("disk", "host,workloads", false, "match")]
    [InlineData("workload_crashes", "workloads", false, "match")]
    public void A_note_names_the_setting_that_would_send_the_finding(
        string? check, string requested, bool hasReceiver, string advised)
    {
        var topics = requested.Split(',');
        var alert = new AlertView("id", "Name", "firing", [], [], null, "", "", default, null)
        {
            Check = check, HasReceiver = hasReceiver,
        };
        var answer = new AlertsAnswer(true, "standalone", "node", 0, ["chat"], [alert], [], [], [])
        {
            ChecksWorkloads = true, SendsHostFindings = topics.Contains("host"),
            WithholdsWorkloadFindings = !topics.Contains("workloads"),
        };

        var notes = FindingNotes.List(answer, advisesEarly: true);

        Assert.Equal(advised, string.Join(' ', notes.Select(note => note.Split('`')[1])));
    }
}
