using Weir.Routing.Foundation.Text;

namespace Weir.Node.Watch.HostChecks.Units;

/// <summary>Writes the remedies for a unit, which appear in its row in <c>weir services</c> and in its
/// finding.</summary>
internal static class UnitRemedy
{
    /// <summary>A pseudo result for a failure from an earlier boot, which only Weir remembers. <c>systemctl
    /// reset-failed</c> then changes nothing in systemd, so Weir cannot notice it.</summary>
    public const string EarlierBoot = "earlier-boot";

    /// <summary>A pseudo result for a unit that systemd is still trying to run, so that there is no failure to
    /// reset.</summary>
    public const string NotRunning = "not-running";

    /// <summary>A pseudo result for an enabled unit whose file systemd rejects.</summary>
    public const string Unloadable = "unloadable";

    /// <summary>A pseudo result for an enabled server that is inactive although nobody stopped it.</summary>
    public const string LeftDown = "left-down";

    /// <summary>The prefix of most remedies, because the fix is often an edit of the unit file or of fstab, which
    /// systemd does not reread by itself.</summary>
    private const string Reload = "sudo systemctl daemon-reload && ";

    public static string ForAbsence(string unit) => "It is not enabled. To start it now and at each boot, run "
        + $"`sudo systemctl enable --now {ShellWord.Quote(unit)}`.";

    public static string ForCrashes(string unit) =>
        $"Fix the cause, and run `{Reload}sudo systemctl restart {ShellWord.Quote(unit)}`.";

    public static string ForFailure(string unit, string result)
    {
        var quoted = ShellWord.Quote(unit);
        return result switch
        {
            UnitRules.Dependency => $"Find the dependency with `systemctl list-dependencies {quoted}`, fix it, and run "
                + $"`{Reload}sudo systemctl start {quoted}`.",
            EarlierBoot => "It failed before the last reboot. Fix the cause, and run "
                + $"`{Reload}sudo systemctl start {quoted}`; if it is no longer needed, stop and disable its timer, or "
                + "remove the unit.",
            NotRunning => $"Read its state with `systemctl status {quoted}`. {ForCrashes(unit)}",
            // Without --man=no, a unit that names a manual page is an error on a server that has no man.
            Unloadable => $"Find the error with `sudo systemd-analyze verify --man=no {quoted}`. Fix it, and run "
                + $"`{Reload}sudo systemctl start {quoted}`. If it is no longer needed, disable it.",
            LeftDown => $"Fix the cause, and run `{Reload}sudo systemctl start {quoted}`. If it should stay down, run "
                + $"`sudo systemctl stop {quoted}`.",
            _ when TriggerFacts.IsTrigger(result) =>
                $"Find the cause with `sudo systemctl status {ShellWord.Quote(result)}`. {ForCrashes(result)}",
            _ => $"{ForCrashes(unit)} To dismiss the failure, run `sudo systemctl reset-failed {quoted}`.",
        };
    }
}
