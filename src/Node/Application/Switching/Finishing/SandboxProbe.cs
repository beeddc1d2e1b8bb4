using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.LocalService;

namespace Weir.Node.Application.Switching.Finishing;

/// <summary>Opens files with the user, groups and sandbox of <c>weir.service</c>, while the old unit still runs.
/// </summary>
internal static class SandboxProbe
{
    private const string Unit = "weir-probe.service";
    private const string UnitFile = $"/run/systemd/system/{Unit}";
    private const string Input = "/run/weir-probe.in";
    private const string Output = "/run/weir-probe.out";

    // The settings that turn a copy of weir.service into the probe. StateDirectory is cleared, because systemd would
    // change the owner of a storage folder that is in use.
    private const string Overrides = $"""

        [Service]
        Type=oneshot
        Restart=no
        WatchdogSec=0
        TimeoutStartSec=120
        StateDirectory=
        ExecCondition=
        ExecStartPre=
        ExecStartPost=
        ExecStop=
        ExecStopPost=
        ExecStart=
        ExecStart=/bin/sh -c 'while IFS= read -r path; do true < "$$path" || printf "%%s\\n" "$$path"; done'
        StandardInput=file:{Input}
        StandardOutput=file:{Output}
        StandardError=null

        """;

    /// <returns>The paths that the service could not read.</returns>
    public static async Task<HashSet<string>> FindUnreadableAsync(IEnumerable<string> paths)
    {
        var changes = new HostChanges();
        try
        {
            changes.AddUndo(() => HostChanges.RunAsync("systemctl", "daemon-reload"));
            changes.AddUndo(() => Systemctl.RunAsync("reset-failed", Unit));
            changes.Write(Input, string.Concat(paths.Select(path => $"{path}\n")), WholeFile.Private);
            changes.Write(Output, "", WholeFile.Private);
            var service = await HostChanges.RunAsync("systemctl", "cat", ServiceUnit.Packaged);
            changes.Write(UnitFile, service + Overrides, HostChanges.Public);
            await HostChanges.RunAsync("systemctl", "daemon-reload");
            await HostChanges.RunAsync("systemctl", "start", Unit);
            return [.. await File.ReadAllLinesAsync(Output)];
        }
        finally
        {
            await changes.UndoAsync();
        }
    }
}
