namespace Weir.Node.Platform.Linux;

/// <summary>The systemd drop-ins that grant the service more privileges.</summary>
internal static class DropIns
{
    /// <returns>The part of a remedy that installs one. It has about 180 of the 300 characters that a node
    /// reports for a component, so keep the cause short.</returns>
    public static string Describe(string name) => "under systemd, run `sudo install -Dm644 -t "
        + $"/etc/systemd/system/weir.service.d /usr/share/weir/systemd/{name}.conf && sudo systemctl daemon-reload "
        + "&& sudo systemctl restart weir`";
}
