using System.Net;
using Weir.Node.Deliver.Spool;
using Weir.Node.Deliver.Store;
using Weir.Node.Fleet.Cluster;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Fleet.RemoteConfig;
using Weir.Node.Fleet.RemoteConfig.Managed;
using Weir.Node.Operate.Configuration;
using Weir.Node.Operate.Search;
using Weir.Node.OperatingSystem;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Application.Settings;

/// <summary>The settings with which the node was started, from its flags and environment.</summary>
/// <param name="Path">The configuration file or folder, or null if none was given.</param>
/// <param name="HostFolder">The folder with one configuration file for each host, or null if none was given.</param>
/// <param name="Format">The language of the file.</param>
/// <param name="Address">The listen address of the admin endpoint. Port 0 lets the system choose. If null, a Promtail
/// file may set it.</param>
/// <param name="TokenFile">The file with the bearer token of the admin endpoint. If null, the token may come from the
/// environment.</param>
/// <param name="StoragePath">The folder for the spool, the positions and the embedded store. It is "" if the Promtail
/// file determines it.</param>
/// <param name="SpoolBytesMax">Disk budget of the spool, at least <see cref="SpoolBytesMin"/>.</param>
/// <param name="StoreEnabled">Whether the embedded store is served. If null, it is served only when there is no
/// configuration file.</param>
/// <param name="Stability">The minimum stability level of the components that the node may run.</param>
/// <param name="Cluster">The cluster settings from the command line and the environment.</param>
internal sealed record NodeSettings(
    string? Path, string? HostFolder, ConfigurationFormat Format, IPEndPoint? Address, string? TokenFile,
    string StoragePath, long SpoolBytesMax, bool? StoreEnabled, Stability Stability, ClusterOverrides Cluster)
{
    /// <summary>The minimum of <c>--spool.max-bytes</c> and <c>--store.max-bytes</c>. It is four times
    /// <c>SpoolOptions.BytesMin</c>, the space that one commit may need in an empty spool.</summary>
    public const long SpoolBytesMin = 32L << 20;

    /// <summary>The listen address in Promtail's examples: port 9080 on all interfaces.</summary>
    public const string PromtailPort = ":9080";

    /// <summary>The program that the command line was written for.</summary>
    public Dialect Dialect { get; init; }

    /// <summary>The settings for a cluster of writers, from the command line and the environment.</summary>
    public FleetSettings Fleet { get; init; } = new();

    /// <summary>Whether the cluster may configure this host.</summary>
    public ManagedSettings Managed { get; init; } = new();

    /// <summary>Whether the node's membership makes it a host in a cluster of writers. It is set during the
    /// start.</summary>
    public bool IsHost { get; init; }

    /// <summary>The server of the configuration, of which <c>Path</c> is a local copy. Null if the configuration is
    /// local.</summary>
    public ConfigurationServer? Server { get; init; }

    /// <summary>The folder from which Alloy's positions are imported, or "" for none.</summary>
    public string AlloyPath { get; init; } = "";

    /// <summary>The size limit of the embedded store.</summary>
    public long StoreBytesMax { get; init; } = LogStore.BytesMaxDefault;

    /// <summary>How long the store keeps a copy of the lines that the node sends, or null if it keeps none.</summary>
    public CopyRetention? Retention { get; init; }

    /// <summary>The flags on the command line that have an equivalent environment variable, which they
    /// override.</summary>
    public IReadOnlyList<VariableOverride> Overrides { get; init; } = [];

    /// <summary>Additional host names that the admin endpoint accepts in requests.</summary>
    public IReadOnlyList<string> AllowedHosts { get; init; } = [];

    /// <summary>A path under which the admin endpoint also answers.</summary>
    public string PathPrefix { get; init; } = "";

    /// <summary>Whether <c>/metrics</c> can be scraped without a token.</summary>
    public bool MetricsArePublic { get; init; }

    /// <summary>A change of the files at <c>Path</c> causes a reload.</summary>
    public bool WatchesConfiguration { get; init; }

    /// <summary>Alloy's <c>--cluster.enabled</c> is set.</summary>
    public bool ExpectsPeers { get; init; }

    /// <summary>Why the storage path is unsafe, for <c>weir status</c>. Null if it is safe, or if it is in a scratch
    /// folder, for which the warning is only logged.</summary>
    public Fault? StorageWarning { get; init; }

    /// <summary>The value of <c>--hostname.form</c>. If null, the storage determines the form.</summary>
    public HostNameForm? GivenHostNameForm { get; init; }

    /// <summary>Returns the settings for a run that tests a Promtail file on standard input. They avoid the port,
    /// storage and positions of a service that runs here with the same file.</summary>
    public NodeSettings BesideService() => this with
    {
        Dialect = Dialect.Weir,
        Address = Address ?? new IPEndPoint(IPAddress.Loopback, 0),
        StoragePath = StoragePath.Length > 0 ? StoragePath : StorageFolder.Default,
    };

    /// <summary>The path of the configuration to run, or null for the built-in configuration.</summary>
    /// <remarks>It is looked up at each load, because a host's own file may be added later.</remarks>
    public string? Configuration => HostFolder is null ? Path : HostFile.In(HostFolder, HostName.Full);

    /// <summary>The configuration's name for messages.</summary>
    public string ConfigurationName =>
        Managed.Managed == true ? "the managed configuration" : Configuration ?? BuiltInConfiguration.Name;

    public string SpoolPath => System.IO.Path.Combine(StoragePath, "spool");

    public string ClusterPath => System.IO.Path.Combine(StoragePath, Membership.FolderName);

    public bool ServesStore => StoreEnabled ?? (Configuration is null && !IsHost);

    /// <summary>Returns the form of the host name. Without the flag, the spool's settings determine it.</summary>
    public HostNameForm FindHostNameForm() => GivenHostNameForm
        ?? (StoragePath.Length > 0 && SpoolSettings.Read(SpoolPath).HasShortHostName
            ? HostNameForm.Short : HostNameForm.Full);

    /// <summary>Returns a note if an existing storage keeps the node on the short host name, so that its labels differ
    /// from those that Alloy would set.</summary>
    /// <returns>Null if both forms give the same labels, if the full form is in use, or if <c>--hostname.form</c> is
    /// given.</returns>
    public Fault? FindHostNameNote()
    {
        var used = HostName.Read(FindHostNameForm());
        var full = HostName.Read(HostNameForm.Full);
        if (GivenHostNameForm is not null || used == full) return null;
        return NodeFaults.ShortHostName.Create(used.Value)
            .With("hostname", full.Value).With("instance", full.Instance == full.Value ? null : full.Instance);
    }
}
