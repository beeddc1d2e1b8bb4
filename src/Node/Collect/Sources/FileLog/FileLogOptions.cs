using Weir.Node.Collect.Sources.FileLog.Operators;
using Weir.Node.Collect.Sources.FileLog.Records;
using Weir.Node.Collect.Sources.Files.Globbing;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Node.Collect.Sources.FileLog;

internal enum FileLogStart : byte { End, Beginning }

/// <summary><c>otelcol.receiver.filelog</c> reads lines from files as OpenTelemetry log records.</summary>
[Component("otelcol.receiver.filelog")]
internal sealed record FileLogOptions : IValidated
{
    public const string Gzip = "gzip";

    private const int FilesDefault = 1024;

    /// <summary>Globs of the files.</summary>
    [Argument("include", Required = true)]
    public IReadOnlyList<string> Include { get; init; } = [];

    /// <summary>Globs of files to exclude.</summary>
    [Argument("exclude")]
    public IReadOnlyList<string> Exclude { get; init; } = [];

    /// <summary>Excludes files last modified longer ago than this. 0 disables the check.</summary>
    [Range(Min = "0s")]
    [Argument("exclude_older_than")]
    public TimeSpan ExcludeOlderThan { get; init; }

    /// <summary>Where to start reading files that exist at the first start. Files created later are read from the
    /// beginning.</summary>
    [Argument("start_at")]
    public FileLogStart StartAt { get; init; }

    /// <summary>Operators to run, in order. Each is an object with a <c>type</c>.</summary>
    [Argument("operators")]
    public IReadOnlyList<Value> Operators { get; init; } = [];

    [Inline]
    public FileAttributeOptions FileAttributes { get; init; } = new();

    /// <summary>IANA name of the files' encoding. A byte order mark overrides it.</summary>
    [Argument("encoding")]
    public string Encoding { get; init; } = "utf-8";

    /// <summary><c>"gzip"</c>: all files are compressed. Each is read once, from start to end.</summary>
    [Argument("compression")]
    public string Compression { get; init; } = "";

    /// <summary>Idle time after which a last line without a line feed, or an incomplete <c>multiline</c> record, is
    /// flushed. 0 disables flushing.</summary>
    [Range(Min = "0s")]
    [Argument("force_flush_period")]
    public TimeSpan FlushPeriod { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Maximum record size, capped at 1 MiB. Longer text is split into several records.</summary>
    [Range(Min = "4B"), Clamped]
    [Argument("max_log_size")]
    public ByteSize RecordSizeMax { get; init; } = new(RecordPlan.BytesLimit);

    /// <summary>Whether to preserve leading spaces and tabs in a record.</summary>
    [Argument("preserve_leading_whitespaces")]
    public bool KeepsLeadingSpace { get; init; }

    /// <summary>Whether to preserve trailing spaces and tabs in a record.</summary>
    [Argument("preserve_trailing_whitespaces")]
    public bool KeepsTrailingSpace { get; init; }

    /// <summary>Polling interval for files that inotify cannot watch.</summary>
    [Range(Min = "1ms", Max = "24h"), Clamped]
    [Argument("poll_interval")]
    public TimeSpan PollInterval { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>The storage in which Alloy kept its offsets. A file without a position in the spool resumes from
    /// there. Weir's own positions are always kept in the spool.</summary>
    [Argument("storage")]
    public IStorageHandler? Storage { get; init; }

    /// <summary>Has no effect: a file is identified by its inode, its first KiB and the bytes before its
    /// position.</summary>
    [Argument("fingerprint_size")]
    public ByteSize FingerprintSize { get; init; } = new(1024);

    /// <summary>Has no effect: each file stays open, so that no rotation is missed. A value below the default causes a
    /// warning.</summary>
    [Range(Min = "1")]
    [Argument("max_concurrent_files")]
    public int FilesMax { get; init; } = FilesDefault;

    /// <summary>Has no effect: files are not read in batches.</summary>
    [Range(Min = "0")]
    [Argument("max_batches")]
    public int BatchesMax { get; init; }

    /// <summary>Has no effect, and causes a warning: Weir does not lock the files that it reads.</summary>
    [Argument("acquire_fs_lock")]
    public bool Locks { get; init; }

    /// <summary>Has no effect: the kernel detects sequential reads automatically.</summary>
    [Argument("file_cache_advise")]
    public bool AdvisesCache { get; init; }

    /// <summary>Has no effect: <c>true</c> is rejected, because Weir does not delete the files that it reads.</summary>
    [Argument("delete_after_read")]
    public bool Deletes { get; init; }

    /// <summary>Has no effect: <c>true</c> is rejected, because positions do not store record numbers.</summary>
    [Argument("include_file_record_number")]
    public bool NumbersRecords { get; init; }

    [Block("multiline")]
    public FileLogMultilineOptions? Multiline { get; init; }

    [Block("header")]
    public FileHeaderOptions? Header { get; init; }

    [Block("ordering_criteria")]
    public FileOrderOptions? Order { get; init; }

    [Block("retry_on_failure")]
    public FileLogRetryOptions? Retry { get; init; }

    [Block("output", Required = true)]
    public TelemetryOutputOptions Output { get; init; } = new();

    [Block("debug_metrics")]
    public DebugMetricsOptions? DebugMetrics { get; init; }

    /// <summary>The idle time before a flush, or null if flushing is disabled.</summary>
    internal TimeSpan? FlushAfter => FlushPeriod > TimeSpan.Zero ? FlushPeriod : null;

    /// <summary>The encoding's name for <see cref="TextFormat.Find"/>. OTLP strings must be UTF-8, so the raw encodings
    /// map to UTF-8.</summary>
    internal string EncodingName => Encoding.ToLowerInvariant() switch
    {
        "utf8" or "utf8-raw" or "utf-8-raw" => "utf-8",
        "utf16" => "utf-16",
        var name => name,
    };

    public void Validate(OptionProblems problems)
    {
        if (Include.Count == 0) problems.Add("include", "must not be empty", "add a glob like \"/var/log/*.log\"");
        CheckGlobs("include", Include, problems);
        CheckGlobs("exclude", Exclude, problems);
        CheckOperators(problems);
        if (TextFormat.Find(EncodingName) is null)
            problems.Add("encoding", $"\"{Encoding}\" is not supported", EncodingAliases.Hint);
        if (Compression is not ("" or Gzip))
            problems.Add("compression", $"\"{Compression}\" is not supported",
                "use a separate receiver for gzip files, with compression = \"gzip\"");
        if (Compression == Gzip && StartAt == FileLogStart.End)
            problems.Add(
                "compression", "a compressed file cannot be read from its end", "set start_at = \"beginning\"");
        if (FileAttributes.Attributes.Values.Any(OperatorSettings.HasExpression))
            problems.Add("attributes", "EXPR(…) is not supported", $"use sys.env, or {OperatorSettings.UseOttl}");
        if (FileAttributes.Resource.Values.Any(OperatorSettings.HasExpression))
            problems.Add("resource", "EXPR(…) is not supported", $"use sys.env, or {OperatorSettings.UseOttl}");
        CheckLacking(problems);
    }

    private static void CheckGlobs(string name, IReadOnlyList<string> globs, OptionProblems problems)
    {
        try
        {
            foreach (var glob in globs) GlobPattern.Parse(glob);
        }
        catch (GlobException wrong)
        {
            problems.Add(name, wrong.Message);
        }
    }

    private void CheckOperators(OptionProblems problems)
    {
        try
        {
            if (new OperatorList(Operators, TimeProvider.System).Container is not null && Multiline is not null)
                problems.Add("multiline", "cannot be combined with the container operator, which reads single lines",
                    "remove it, and add this operator after container: { type = \"recombine\", combine_field = "
                    + "\"body\", is_first_entry = `body matches \"PATTERN\"` }, or is_last_entry for the last line");
        }
        catch (OperatorException wrong)
        {
            problems.Add("operators", wrong.Message, wrong.Hint);
        }
    }

    private void CheckLacking(OptionProblems problems)
    {
        if (Deletes)
            problems.Add("delete_after_read", "deleting files is not supported",
                "remove it, and let logrotate or a timer delete old files: no file is read twice");
        if (NumbersRecords)
            problems.Add("include_file_record_number", "record numbers are not supported",
                "remove it: observed timestamps preserve the order of records");
        if (Header is not null)
            problems.Add("header", "reading attributes from a file header is not supported",
                "remove it; extract them from log.file.path with a regex_parser, or set them in attributes");
        if (Order is not null)
            problems.Add("ordering_criteria", "not supported: Weir reads all matching files",
                "remove it; skip files with exclude or exclude_older_than");
        if (Locks) problems.Warn("acquire_fs_lock", "it has no effect: Weir does not lock files", "remove it");
        if (FilesMax < FilesDefault)
            problems.Warn("max_concurrent_files", "it has no effect: each file that matches stays open",
                "skip old files with exclude_older_than");
    }
}

/// <summary><c>multiline</c> joins lines into one record, such as a stack trace. Set exactly one of the two
/// patterns.</summary>
internal sealed record FileLogMultilineOptions : IValidated
{
    /// <summary>Regular expression that matches in the first line of a record.</summary>
    [Argument("line_start_pattern")]
    public string Start { get; init; } = "";

    /// <summary>Regular expression that matches in the last line of a record.</summary>
    [Argument("line_end_pattern")]
    public string End { get; init; } = "";

    /// <summary>Whether the matched text is removed from the record.</summary>
    [Argument("omit_pattern")]
    public bool OmitsPattern { get; init; }

    internal string Pattern => Start + End;

    public void Validate(OptionProblems problems)
    {
        var name = Start.Length > 0 ? "line_start_pattern" : "line_end_pattern";
        if (Start.Length > 0 == End.Length > 0)
            problems.AddToBlock("exactly one of line_start_pattern and line_end_pattern is required");
        else if (!GoRegex.TryCompile(Pattern, out _, out var error)) problems.Add(name, error);
        else if (Pattern.Contains('\n', StringComparison.Ordinal) || Pattern.Replace(
            @"[^\n]", "", StringComparison.Ordinal).Contains(@"\n", StringComparison.Ordinal))
            problems.Warn(name, "the pattern is matched against single lines, without the line feed", "use ^ or $");
    }
}

/// <summary>The block has no effect: reading pauses under backpressure, and no records are dropped.</summary>
internal sealed record FileLogRetryOptions
{
    [Argument("enabled")]
    public bool IsEnabled { get; init; }

    [Argument("initial_interval")]
    public TimeSpan InitialInterval { get; init; } = TimeSpan.FromSeconds(1);

    [Argument("max_interval")]
    public TimeSpan MaxInterval { get; init; } = TimeSpan.FromSeconds(30);

    [Argument("max_elapsed_time")]
    public TimeSpan MaxElapsedTime { get; init; } = TimeSpan.FromMinutes(5);
}

/// <summary>The block has no effect: it is rejected, because Weir does not read attributes from file headers.</summary>
internal sealed record FileHeaderOptions
{
    [Argument("pattern")]
    public string Pattern { get; init; } = "";

    [Argument("metadata_operators")]
    public IReadOnlyList<Value> Operators { get; init; } = [];
}

/// <summary>The block has no effect: it is rejected, because Weir reads all files that match.</summary>
internal sealed record FileOrderOptions
{
    [Argument("regex")]
    public string Regex { get; init; } = "";

    [Argument("top_n")]
    public int Count { get; init; } = 1;

    [Argument("group_by")]
    public string GroupBy { get; init; } = "";

    [Block("sort_by")]
    public IReadOnlyList<FileSortOptions> Sorts { get; init; } = [];
}

/// <summary>The block has no effect, like its parent block.</summary>
internal sealed record FileSortOptions
{
    [Argument("sort_type")]
    public string Kind { get; init; } = "";

    [Argument("regex_key")]
    public string RegexKey { get; init; } = "";

    [Argument("ascending")]
    public bool IsAscending { get; init; }

    [Argument("layout")]
    public string Layout { get; init; } = "";

    [Argument("location")]
    public string Location { get; init; } = "";
}
