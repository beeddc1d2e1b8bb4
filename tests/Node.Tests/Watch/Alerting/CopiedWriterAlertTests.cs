using Weir.Node.Watch.Alerting.State;
using Weir.Routing.Cluster.Overview;

namespace Weir.Node.Tests.Watch.Alerting;

/// <summary>The copy of a writer has sent an alert, and is then switched off.</summary>
public sealed class CopiedWriterAlertTests : IDisposable
{
    private static readonly Problem Trouble =
        new(ProblemLevel.Error, "h0", "node", "", "", "", null) { Code = "fleet.host_unknown" };

    private readonly string _path = Path.Combine(Path.GetTempPath(), $"weir-copies-{Guid.NewGuid():N}");
    private readonly SimulatedFleet _original = new(SimulatedFleet.SendTo(SimulatedFleet.Receiver("webhook")));
    private readonly SimulatedFleet _copy = new(SimulatedFleet.SendTo(SimulatedFleet.Receiver("webhook")));

    public CopiedWriterAlertTests()
    {
        _copy.Problems.Add(Trouble);
        LoadCopies();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_original_resolves_the_alert_when_the_copy_is_gone(bool restarts)
    {
        RunBoth();
        Assert.Equal(["firing critical"], _copy.Told());
        Assert.Empty(_original.Sent);

        if (restarts)
        {
            _original.Copies!.Save();
            _original.FailOver();
            LoadCopies();
        }

        _original.Run(900);

        Assert.Equal(["resolved critical"], _original.Told());
        Assert.Equal(_copy.Sent[0].Alerts[0].Labels, _original.Sent[0].Alerts[0].Labels);
    }

    [Fact]
    public void An_alert_whose_cause_remains_stays_open()
    {
        RunBoth();

        _original.Problems.Add(Trouble);
        _original.Run(900);

        Assert.Single(_original.Firing);
        Assert.DoesNotContain("resolved critical", _original.Told());
    }

    [Fact]
    public void An_alert_that_the_copy_has_resolved_is_not_sent_again()
    {
        RunBoth();
        _copy.Problems.Clear();
        RunBoth();

        _original.Run(900);

        Assert.Empty(_original.Sent);
    }

    public void Dispose() => File.Delete(_path);

    private void LoadCopies() => _original.Copies = new(new StateFile(_path, _original.Time), _original.Time);

    private void RunBoth() => _original.Run(900, () =>
    {
        _copy.Run();
        _original.Copies!.Note("copy:1", CopyAlerts.ListOpen(_copy.State));
    });
}
