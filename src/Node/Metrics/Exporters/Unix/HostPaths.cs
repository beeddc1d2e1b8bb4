namespace Weir.Node.Metrics.Exporters.Unix;

/// <summary>Where the host's files are, without a slash at the end.</summary>
/// <param name="Proc"><c>/proc</c>.</param>
/// <param name="Sys"><c>/sys</c>.</param>
/// <param name="Root">What stands before paths of the host; "" for its own root.</param>
/// <param name="Udev"><c>/run/udev/data</c>.</param>
internal sealed record HostPaths(string Proc, string Sys, string Root, string Udev)
{
    /// <summary>The host's <c>/proc/net</c>. That one tells of the reader's own network: in a container, where the
    /// host's <c>/proc</c> is mounted elsewhere, the folder of the host's first process is read.</summary>
    public string Net { get; } =
        Proc != "/proc" && Directory.Exists($"{Proc}/1/net") ? $"{Proc}/1/net" : $"{Proc}/net";

    public static HostPaths Of(UnixOptions options) => new(
        options.ProcfsPath.TrimEnd('/'), options.SysfsPath.TrimEnd('/'), options.RootfsPath.TrimEnd('/'),
        options.UdevDataPath.TrimEnd('/'));
}
