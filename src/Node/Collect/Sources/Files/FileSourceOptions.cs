using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Files;

/// <summary><c>loki.source.file</c> reads the lines of files, and follows the files when they are rotated.</summary>
[Component("loki.source.file")]
public sealed record FileSourceOptions : IValidated
{
    /// <summary>Files with their path in <c>__path__</c>, and the labels of their lines.</summary>
    [Argument("targets", Required = true)]
    public IReadOnlyList<IReadOnlyDictionary<string, string>> Targets { get; init; } = [];

    /// <summary>Receivers of the lines.</summary>
    [Argument("forward_to", Required = true)]
    public IReadOnlyList<ILogsReceiver> ForwardTo { get; init; } = [];

    /// <summary>IANA name of the files' encoding. Defaults to UTF-8. A byte order mark overrides it.</summary>
    [Argument("encoding")]
    public string Encoding { get; init; } = "";

    /// <summary>Promtail or Alloy positions file to resume from, for files that have no position in Weir.</summary>
    [Argument("legacy_positions_file")]
    public string LegacyPositionsFile { get; init; } = "";

    /// <summary>Where to start reading files whose entry in a damaged positions file cannot be read.</summary>
    [Argument("on_positions_file_error")]
    public PositionsFileError OnPositionsFileError { get; init; } = PositionsFileError.RestartFromBeginning;

    /// <summary>Whether to skip what files held when their path or glob was added. Files that begin later are read from
    /// their start.</summary>
    [Argument("tail_from_end")]
    public bool TailFromEnd { get; init; }

    /// <summary>Reads compressed files.</summary>
    [Block("decompression")]
    public DecompressionOptions? Decompression { get; init; }

    /// <summary>Polling of files that inotify cannot watch.</summary>
    [Block("file_watch")]
    public FileWatchOptions FileWatch { get; init; } = new();

    /// <summary>Allows patterns in <c>__path__</c>.</summary>
    [Block("file_match")]
    public FileMatchOptions FileMatch { get; init; } = new();

    /// <summary>Whether the source takes the place of a Promtail job. Every converted job has a positions
    /// file.</summary>
    internal bool IsPromtailJob => LegacyPositionsFile.Length > 0;

    // The following settings are set only by otelcol.receiver.filelog, which reads through this source.

    /// <summary>Whether a path is left out though a pattern matches it.</summary>
    internal Predicate<string>? IsExcluded { get; init; }

    /// <summary>Chooses where to start a path that has no position. If null, the arguments decide.</summary>
    internal Func<string, StartAt>? FindStart { get; init; }

    /// <inheritdoc cref="FileTailSetting.FlushAfter"/>
    internal TimeSpan? FlushAfter { get; init; }

    /// <inheritdoc cref="FileTailSetting.FlushesClosed"/>
    internal bool FlushesClosed { get; init; } = true;

    public void Validate(OptionProblems problems)
    {
        if (TextFormat.Find(Encoding) is null)
            problems.Add("encoding", $"\"{Encoding}\" is not a supported encoding", EncodingAliases.Hint);
        if (TailFromEnd && Decompression is { Enabled: true })
            problems.Warn("tail_from_end", "it has no effect: compressed files are read whole", "remove it");
    }
}

public enum PositionsFileError : byte { RestartFromBeginning, RestartFromEnd, Skip }

/// <summary><c>file_match</c> allows patterns in the paths of targets, so that
/// <c>local.file_match</c> is not needed.</summary>
public sealed record FileMatchOptions
{
    /// <summary>Whether paths are patterns.</summary>
    [Argument("enabled")]
    public bool Enabled { get; init; }

    /// <summary>How often the component looks for new files.</summary>
    [Range(Min = "10ms", Max = "24h"), Clamped]
    [Argument("sync_period")]
    public TimeSpan SyncPeriod { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Ignores files last modified longer ago than this. 0 disables the check.</summary>
    [Argument("ignore_older_than")]
    public TimeSpan IgnoreOlderThan { get; init; }
}
