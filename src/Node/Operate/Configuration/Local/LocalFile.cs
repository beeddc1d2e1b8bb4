using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Polling;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Operate.Configuration.Local;

/// <summary><c>local.file</c> exports the content of a file and keeps it current.</summary>
[Component("local.file", Exports = typeof(ContentExports))]
public sealed record LocalFileOptions
{
    [Inline]
    public PolledFileOptions File { get; init; } = new();

    /// <summary>Whether the content is a secret, which is never shown.</summary>
    [Argument("is_secret")]
    public bool IsSecret { get; init; }
}

/// <summary>Exports of <c>local.file</c> and <c>remote.http</c>.</summary>
public sealed record ContentExports
{
    /// <summary>The content as a string, or as a secret.</summary>
    [Export("content")]
    public required Value Content { get; init; }

    public static ContentExports Of(string content, bool isSecret) =>
        new() { Content = isSecret ? new SecretValue(content) : new StringValue(content) };
}

/// <summary><c>local.file</c>: the content of a file, kept current.</summary>
public sealed class LocalFile : PolledComponent<LocalFileOptions>
{
    private readonly PathWatch _watch;
    private readonly Metric _readAt;

    public LocalFile(IComponentHost host, FileWatches watches)
        : base(host)
    {
        _watch = new PathWatch(watches, Wake);
        _readAt = host.Events.Metrics.Gauge("local_file_timestamp_last_accessed_unix_seconds",
            "The last successful access in unix seconds.", "component_id").With(host.Id);
    }

    /// <inheritdoc/>
    public override ValueTask DisposeAsync()
    {
        _watch.Dispose();
        return base.DisposeAsync();
    }

    /// <inheritdoc/>
    protected override TimeSpan PeriodOf(LocalFileOptions options) => options.File.PollFrequency;

    /// <inheritdoc/>
    protected override async ValueTask LookAsync(LocalFileOptions options, CancellationToken cancel)
    {
        var (file, path) = (options.File, options.File.Filename);
        // Watch before reading, so that a change during the read is noticed.
        if (file.Detector == ChangeDetector.Poll) _watch.Follow([], []);
        else _watch.FollowFile(path);
        var content = await FileContent.ReadAsync(path, cancel);
        _readAt.Set(Time.GetUtcNow().ToUnixTimeSeconds());
        Host.Export(ContentExports.Of(content, options.IsSecret));
        Host.Report(HealthState.Healthy, "the file was read");
    }
}
