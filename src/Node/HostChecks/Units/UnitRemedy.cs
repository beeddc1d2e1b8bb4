using Weir.Routing.Foundation.Text;

namespace Weir.Node.HostChecks.Units;

/// <summary>What to do about a unit, for its row and for its finding.</summary>
internal static class UnitRemedy
{
    /// <summary>Replaces the result of a failure that only Weir remembers. <c>systemctl reset-failed</c> then changes
    /// nothing in systemd, so Weir cannot see it.</summary>
    public const string EarlierBoot = "earlier-boot";

    /// <summary>Replaces the result while systemd is still trying to run the unit, and has no failure to reset.
    /// </summary>
    public const string NotRunning = "not-running";

    /// <summary>Replaces the result of an enabled unit whose file systemd rejects.</summary>
    public const string Unloadable = "unloadable";

    /// <summary>Replaces the result of an enabled server that is inactive although nobody stopped it.</summary>
    public const string LeftDown = "left-down";

    /// <summary>The fix is often an edit of the unit file or of fstab, which systemd does not read by itself.</summary>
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
            Unloadable => $"Find the error with `sudo systemd-analyze verify {quoted}`. Fix it, and run "
                + $"`{Reload}sudo systemctl start {quoted}`. If it is no longer needed, disable it.",
            LeftDown => $"Fix the cause, and run `{Reload}sudo systemctl start {quoted}`. If it should stay down, run "
                + $"`sudo systemctl stop {quoted}`.",
            _ when TriggerFacts.IsTrigger(result) =>
                $"Find the cause with `sudo systemctl status {ShellWord.Quote(result)}`. {ForCrashes(result)}",
            _ => $"{ForCrashes(unit)} To dismiss the failure, run `sudo systemctl reset-failed {quoted}`.",
        };
    }
}
