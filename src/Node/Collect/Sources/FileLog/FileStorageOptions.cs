using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Node.Collect.Sources.FileLog;

/// <summary><c>otelcol.storage.file</c> represents the spool, which keeps all queues and positions on disk.</summary>
[Component("otelcol.storage.file", Exports = typeof(FileStorageExports))]
internal sealed record FileStorageOptions : IValidated
{
    /// <summary>Alloy's storage directory. Weir imports the offsets of receivers from it, and does not write to
    /// it.</summary>
    [Argument("directory")]
    public string Directory { get; init; } = "";

    /// <summary>Has no effect: Weir creates only the <c>--storage.path</c> folder.</summary>
    [Argument("create_directory")]
    public bool CreatesDirectory { get; init; } = true;

    /// <summary>Has no effect: the spool is accessible only to its owner.</summary>
    [Argument("directory_permissions")]
    public string DirectoryPermissions { get; init; } = "0750";

    /// <summary>Has no effect: the spool flushes its commits to disk automatically.</summary>
    [Argument("fsync")]
    public bool Flushes { get; init; }

    /// <summary>Has no effect: a node locks its spool once, at startup.</summary>
    [Argument("timeout")]
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(1);

    [Block("compaction")]
    public StorageCompactionOptions? Compaction { get; init; }

    [Block("debug_metrics")]
    public DebugMetricsOptions? DebugMetrics { get; init; }

    public void Validate(OptionProblems problems)
    {
        // Warn that the directory is unused, because users usually set it to keep data on a volume that outlives the
        // container.
        if (Directory.Length > 0)
            problems.Warn("directory", "Weir keeps queues and positions in its spool, not in this folder",
                "put --storage.path on a persistent disk");
    }
}

/// <summary>The block has no effect: the spool frees the space of delivered data.</summary>
internal sealed record StorageCompactionOptions
{
    [Argument("check_interval")]
    public TimeSpan CheckInterval { get; init; } = TimeSpan.FromSeconds(5);

    [Argument("cleanup_on_start")]
    public bool CleansOnStart { get; init; }

    [Argument("directory")]
    public string Directory { get; init; } = "";

    [Argument("max_transaction_size")]
    public long TransactionSizeMax { get; init; } = 65536;

    [Argument("on_rebound")]
    public bool OnRebound { get; init; }

    [Argument("on_start")]
    public bool OnStart { get; init; }

    [Argument("rebound_needed_threshold_mib")]
    public long ReboundNeeded { get; init; } = 100;

    [Argument("rebound_trigger_threshold_mib")]
    public long ReboundTrigger { get; init; } = 10;
}

/// <summary>What <c>otelcol.storage.file</c> exports.</summary>
internal sealed record FileStorageExports
{
    /// <summary>For <c>storage</c> of a receiver or a <c>sending_queue</c>.</summary>
    [Export("handler")]
    public required IStorageHandler Handler { get; init; }
}
