using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>What all tails of one component share.</summary>
internal sealed record FileTailSetting
{
    public required string Component { get; init; }

    /// <summary>The component's supervisor, which is the parent of the tails.</summary>
    public required Supervisor Supervisor { get; init; }

    public required ISourcePositions Positions { get; init; }
    public required FileWatches Watches { get; init; }
    public required NodeEvents Events { get; init; }
    public required TimeProvider Time { get; init; }
    public required FileTimings Timings { get; init; }
    public required FileMetrics Metrics { get; init; }
    public required FileOwners Owners { get; init; }
    public required ClosedFiles Closed { get; init; }
    public required SourceGaps Gaps { get; init; }
    public required FolderNames Folders { get; init; }
    public required LogFileSystem FileSystem { get; init; }
    public required Func<ILogsInlet> OpenInlet { get; init; }

    public required TargetPaths Targets { get; init; }

    /// <summary>Given a log's path, returns a test for the files that the configuration excludes from its globs.
    /// Thread-safe.</summary>
    public required Func<string, Predicate<string>> FindExclusion { get; init; }

    /// <summary>Pulsed when a tail's problem appears, changes or ends.</summary>
    public required WakeSignal ProblemChanged { get; init; }

    public required TextFormat Format { get; init; }
    public required FileWatchOptions Polling { get; init; }

    /// <summary>The idle time after which a last line without a line feed is sent. If null, idleness alone sends
    /// nothing.</summary>
    public TimeSpan? FlushAfter { get; init; }

    /// <summary>Whether a last line without a line feed is sent after its writer has closed the file.</summary>
    public bool FlushesClosed { get; init; }

    /// <summary>Null if the files are not compressed.</summary>
    public required DecompressionOptions? Decompression { get; init; }

    /// <summary>Limits how many compressed files are read at the same time.</summary>
    public required SemaphoreSlim ArchiveTurns { get; init; }
}
