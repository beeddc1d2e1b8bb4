using System.Net;
using Weir.Node.Cluster.Enrolment;
using Weir.Node.Configuration;
using Weir.Node.Operations.Search;
using Weir.Node.Platform;
using Weir.Node.RemoteConfig;
using Weir.Node.RemoteConfig.Managed;
using Weir.Node.Spool;
using Weir.Node.Store;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Settings;

/// <summary>How the node was started.</summary>
/// <param name="Path">A file or a folder; null where there is none.</param>
/// <param name="HostFolder">Holds a file a host; null where there is none.</param>
/// <param name="Format">The language of the file.</param>
/// <param name="Address">Of the admin endpoint; port 0 lets the system choose. Null: a Promtail file may say
/// it.</param>
/// <param name="TokenFile">Holds the bearer token of the admin endpoint; null: the environment may.</param>
/// <param name="StoragePath">Spool, positions, and the embedded store where it is on; "" where the file of Promtail
/// decides.</param>
/// <param name="SpoolBytesMax">Disk budget of the spool, at least <see cref="SpoolBytesMin"/>.</param>
/// <param name="StoreEnabled">Null: on without a configuration, off with one.</param>
/// <param name="Stability">The least settled components that it may run.</param>
/// <param name="Cluster">What the command line and the environment say of the cluster.</param>
internal sealed record NodeSettings(
    string? Path, string? HostFolder, ConfigurationFormat Format, IPEndPoint? Address, string? TokenFile,
    string StoragePath, long SpoolBytesMax, bool? StoreEnabled, Stability Stability, ClusterOverrides Cluster)
{
    /// <summary>Four times what sources may have waiting for one commit, which has to fit an empty spool.</summary>
    public const long SpoolBytesMin = 32L << 20;

    /// <summary>Where Promtail's examples listen, on every address.</summary>
    public const string PromtailPort = ":9080";

    /// <summary>For whom the command line was written.</summary>
    public Dialect Dialect { get; init; }

    /// <summary>What the command line and the environment say of a cluster of writers.</summary>
    public FleetSettings Fleet { get; init; } = new();

    /// <summary>Whether the cluster may configure this host.</summary>
    public ManagedSettings Managed { get; init; } = new();

    /// <summary>It has turned out to be a host of such a cluster.</summary>
    public bool IsHost { get; init; }

    /// <summary>Has the configuration, of which <c>Path</c> is a copy; null: it is a file of this host.</summary>
    public ConfigurationServer? Server { get; init; }

    /// <summary>Where Alloy kept its positions, which are taken over; "" for nowhere.</summary>
    public string AlloyPath { get; init; } = "";

    /// <summary>What the embedded store may hold.</summary>
    public long StoreBytesMax { get; init; } = LogStore.BytesMaxDefault;

    /// <summary>How long the store keeps a copy of what the node sends; null: it keeps none.</summary>
    public CopyRetention? Retention { get; init; }

    /// <summary>The given flags that also have a variable.</summary>
    public IReadOnlyList<VariableOverride> Overrides { get; init; } = [];

    /// <summary>Further names by which the admin endpoint is asked.</summary>
    public IReadOnlyList<string> AllowedHosts { get; init; } = [];

    /// <summary>A path under which the admin endpoint also answers.</summary>
    public string PathPrefix { get; init; } = "";

    /// <summary>Everybody may scrape <c>/metrics</c>, without a token.</summary>
    public bool MetricsArePublic { get; init; }

    /// <summary>A change of the files at <c>Path</c> causes a reload.</summary>
    public bool WatchesConfiguration { get; init; }

    /// <summary>Alloy's <c>--cluster.enabled</c> is set.</summary>
    public bool ExpectsPeers { get; init; }

    /// <summary>Why the storage path is unsafe, for <c>weir status</c>; null if it is safe.</summary>
    public Fault? StorageWarning { get; init; }

    /// <summary>The value of <c>--hostname.form</c>; null: the storage decides.</summary>
    public HostNameForm? GivenHostNameForm { get; init; }

    /// <summary>The same for a run that reads its input, to try a file of Promtail: the service that runs here with
    /// that file keeps its port, its storage and its positions.</summary>
    public NodeSettings BesideService() => this with
    {
        Dialect = Dialect.Weir,
        Address = Address ?? new IPEndPoint(IPAddress.Loopback, 0),
        StoragePath = StoragePath.Length > 0 ? StoragePath : StorageFolder.Default,
    };

    /// <summary>What the node runs now; null: the built-in configuration.</summary>
    /// <remarks>Looked up at each load, because a host's own file may come later.</remarks>
    public string? Configuration => HostFolder is null ? Path : HostFile.In(HostFolder, HostName.Full);

    /// <summary>Names the configuration for people.</summary>
    public string ConfigurationName =>
        Managed.Managed == true ? "the managed configuration" : Configuration ?? BuiltInConfiguration.Name;

    public string SpoolPath => System.IO.Path.Combine(StoragePath, "spool");

    public string ClusterPath => System.IO.Path.Combine(StoragePath, Membership.FolderName);

    public bool ServesStore => StoreEnabled ?? (Configuration is null && !IsHost);

    /// <summary>Without the flag, the storage keeps the name that its series and streams have.</summary>
    public HostNameForm FindHostNameForm() => GivenHostNameForm
        ?? (StoragePath.Length > 0 && SpoolDefaults.KeepsShortHostName(SpoolPath)
            ? HostNameForm.Short : HostNameForm.Full);

    /// <returns>Null unless the storage makes labels differ from Alloy's, and the operator has not chosen.</returns>
    public Fault? FindHostNameNote()
    {
        var used = HostName.Read(FindHostNameForm());
        var full = HostName.Read(HostNameForm.Full);
        if (GivenHostNameForm is not null || used == full) return null;
        return NodeFaults.ShortHostName.Create(used.Value)
            .With("hostname", full.Value).With("instance", full.Instance == full.Value ? null : full.Instance);
    }
}
