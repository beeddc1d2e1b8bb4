using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.OperatingSystem.LocalService;

/// <summary>Determines the role of <c>weir.service</c> on a host that also has Promtail or Alloy.</summary>
internal static class PackagedService
{
    /// <summary>The script that runs before each start of <c>weir.service</c>, and decides whether the administrator
    /// uses that service beside a unit that was taken over. This class calls the same script, so that the rule exists
    /// only once.</summary>
    public const string Script = "/usr/share/weir/restart-takeover";

    /// <summary>Whether the administrator runs <c>weir.service</c> as a separate Weir. Its environment file then
    /// belongs to that service, and its start does not restart the units that were taken over.</summary>
    public static async Task<bool> IsInUseAsync()
    {
        if (!File.Exists(Script)) return true;
        var (isIdle, _) = await Systemctl.ExecuteAsync("sh", Script, "--is-idle");
        return !isIdle;
    }

    /// <remarks>The binary of a release is called promtail-linux-amd64.</remarks>
    /// <returns><c>promtail</c> or <c>alloy</c>; null for any other program.</returns>
    public static string? GetCollector(string program) =>
        Path.GetFileName(program).Split('-')[0] is ("alloy" or "promtail") and var name ? name : null;

    /// <returns>A service that runs Promtail or Alloy; null if this user sees none.</returns>
    public static string? FindCollectorUnit()
    {
        var files = new HostFiles();
        foreach (var process in Directory.EnumerateDirectories("/proc"))
        {
            if (!char.IsAsciiDigit(Path.GetFileName(process)[0])) continue;
            if (!files.TryReadText($"{process}/cmdline", out var line)) continue;
            var program = line.Split('\0')[0];
            if (GetCollector(program) is null) continue;
            if (Path.GetFileName(FileOwnership.Find(program)?.RealPath) == "weir") continue; // a link to Weir
            var unit = OwnInstallation.FindUnit(process);
            if (unit is not null) return unit;
        }

        return null;
    }
}
