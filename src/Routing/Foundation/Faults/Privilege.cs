namespace Weir.Routing.Foundation.Faults;

/// <summary>Something that the packaged service may not do until a drop-in allows it.</summary>
/// <param name="DropIn">A file of <c>deploy/systemd/opt-in</c>.</param>
/// <param name="Capabilities">The Linux capabilities that a process needs if it runs without the drop-in.</param>
/// <param name="Compose">The settings of a Compose service. Docker gives capabilities only to root.</param>
internal sealed record Privilege(string DropIn, string Capabilities = "", string Compose = "")
{
    public static readonly Privilege HostTmp = new("host-tmp.conf");

    public static readonly Privilege Icmp = new("icmp.conf", "CAP_NET_RAW", "`user: root` and `cap_add: [NET_RAW]`");

    public static readonly Privilege LowPorts =
        new("low-ports.conf", "CAP_NET_BIND_SERVICE", "`user: root` and `cap_add: [NET_BIND_SERVICE]`");

    public static readonly Privilege Processes = new(
        "processes.conf", "CAP_SYS_PTRACE and CAP_DAC_READ_SEARCH", "`user: root` and `cap_add: [SYS_PTRACE]`");

    public static readonly Privilege ReadAll = new("read-all.conf", "CAP_DAC_READ_SEARCH", "`user: root`");
}
