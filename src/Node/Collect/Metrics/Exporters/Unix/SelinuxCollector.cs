using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Whether SELinux is in force.</summary>
internal sealed class SelinuxCollector(HostPaths host) : ICollector
{
    private static readonly Family Enabled = Family.Gauge(
        "node_selinux_enabled", "SELinux is enabled, 1 is true, 0 is false");

    private static readonly Family ConfiguredMode = Family.Gauge(
        "node_selinux_config_mode", "Configured SELinux enforcement mode");

    private static readonly Family CurrentMode = Family.Gauge(
        "node_selinux_current_mode", "Current SELinux enforcement mode");

    public bool Collect(HostFiles files, FamilyPage page)
    {
        var isEnabled = files.TryReadNumber($"{host.Sys}/fs/selinux/enforce", out var current);
        page.Add(Enabled, isEnabled ? 1 : 0);
        if (!isEnabled) return true;
        page.Add(ConfiguredMode, ReadConfiguredMode(files));
        page.Add(CurrentMode, current);
        return true;
    }

    /// <returns>1 for enforcing, 0 for permissive, and -1 for disabled.</returns>
    private double ReadConfiguredMode(HostFiles files)
    {
        files.TryRead($"{host.Root}/etc/selinux/config", out var text);
        var lines = new TextFields(text);
        while (lines.TryTakeLine(out var line))
        {
            if (!line.TakeUntil((byte)'=').Trim((byte)' ').SequenceEqual("SELINUX"u8)) continue;
            var mode = line.Take();
            return mode.SequenceEqual("enforcing"u8) ? 1 : mode.SequenceEqual("permissive"u8) ? 0 : -1;
        }

        return -1;
    }
}
