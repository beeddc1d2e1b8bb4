namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>The paths of the host's kernel files, without trailing slashes.</summary>
/// <param name="Proc">The path of the host's <c>/proc</c>.</param>
/// <param name="Sys">The path of the host's <c>/sys</c>.</param>
/// <param name="Root">The prefix for other host paths, or "" if the host's root is this process's root.</param>
/// <param name="Udev">The path of the host's <c>/run/udev/data</c>.</param>
internal sealed record HostPaths(string Proc, string Sys, string Root, string Udev)
{
    /// <summary>The host's <c>/proc/net</c>. That path shows the reader's own network namespace, so in a container with
    /// the host's <c>/proc</c> mounted elsewhere, PID 1's folder is used.</summary>
    public string Net { get; } =
        Proc != "/proc" && Directory.Exists($"{Proc}/1/net") ? $"{Proc}/1/net" : $"{Proc}/net";

    public static HostPaths Of(UnixOptions options) => new(
        options.ProcfsPath.TrimEnd('/'), options.SysfsPath.TrimEnd('/'), options.RootfsPath.TrimEnd('/'),
        options.UdevDataPath.TrimEnd('/'));
}
