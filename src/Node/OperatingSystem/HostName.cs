using System.Net;

namespace Weir.Node.OperatingSystem;

/// <summary>How labels name this host.</summary>
internal enum HostNameForm
{
    /// <summary>The full host name, as in Alloy and Promtail.</summary>
    Full,

    /// <summary>The host name up to its first dot. <c>HOSTNAME</c> is ignored.</summary>
    Short,
}

/// <summary>The name of this host in labels. It is read at each use, because the host can be renamed.</summary>
/// <param name="Value">For <c>constants.hostname</c> and <c>remotecfg</c>.</param>
/// <param name="Instance">For the <c>instance</c> label of exporters.</param>
internal sealed record HostName(string Value, string Instance)
{
    /// <summary>The kernel's whole name, as Go's <c>os.Hostname</c> returns it. DNS is not asked.</summary>
    public static string Full => Dns.GetHostName();

    /// <summary>The host name up to its first dot. It is the default name of a node, whichever
    /// <see cref="HostNameForm"/> is used.</summary>
    public static string Short => Shorten(Full);

    public static HostName Read(HostNameForm form) =>
        Create(form, Full, Environment.GetEnvironmentVariable("HOSTNAME"));

    /// <param name="variable">The value of <c>HOSTNAME</c>, which Alloy's Helm chart sets to the node's name.</param>
    public static HostName Create(HostNameForm form, string kernelName, string? variable) =>
        form == HostNameForm.Short
            ? new HostName(Shorten(kernelName), Shorten(kernelName))
            : new HostName(kernelName, string.IsNullOrEmpty(variable) ? kernelName : variable);

    private static string Shorten(string name) => name.Split('.')[0];
}
