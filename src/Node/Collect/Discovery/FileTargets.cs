using System.IO.Enumeration;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Polling;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Discovery;

namespace Weir.Node.Collect.Discovery;

/// <summary><c>discovery.file</c> discovers targets from JSON or YAML files. If a file cannot be read, its previous
/// targets are kept. If it is deleted, they are removed.</summary>
[Component("discovery.file", Exports = typeof(DiscoveredTargets))]
public sealed record FileTargetsOptions : IValidated
{
    internal static readonly string[] Endings = [".json", ".yml", ".yaml"];

    /// <summary>Paths of the files. They may contain <c>*</c>.</summary>
    [Argument("files", Required = true)]
    public IReadOnlyList<string> Files { get; init; } = [];

    /// <summary>How often the files are read. Changes are detected immediately when inotify can watch the
    /// folder.</summary>
    [Argument("refresh_interval")]
    [Range(Min = "10ms"), Clamped]
    [Wait]
    public TimeSpan RefreshInterval { get; init; } = TimeSpan.FromMinutes(5);

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Files.Count == 0) problems.Warn("files", "is empty, so there are no targets");
        foreach (var file in Files)
        {
            if (!Endings.Any(ending => file.EndsWith(ending, StringComparison.OrdinalIgnoreCase)))
                problems.Warn("files", $"\"{file}\" does not end in .json, .yml or .yaml");
        }
    }
}

/// <summary>Runs <c>discovery.file</c>: exports the targets that are listed in files. If a file cannot be read, its
/// previous targets are kept.</summary>
public sealed class FileTargets : PolledDiscovery<FileTargetsOptions>
{
    /// <summary>How soon a failed read is retried. inotify cannot watch an unreadable path, so no event announces a
    /// changed permission.</summary>
    private static readonly TimeSpan RetryPeriod = TimeSpan.FromSeconds(10);

    private readonly PathWatch _watch;
    private readonly Dictionary<string, TargetGroupCache> _groups = new(StringComparer.Ordinal); // by file
    private bool _hasProblem;
    private Dictionary<string, IReadOnlyList<IReadOnlyDictionary<string, string>>> _known =
        new(StringComparer.Ordinal);

    public FileTargets(IComponentHost host, FileWatches watches)
        : base(host) => _watch = new PathWatch(watches, Wake);

    /// <inheritdoc/>
    public override ValueTask DisposeAsync()
    {
        _watch.Dispose();
        return base.DisposeAsync();
    }

    /// <inheritdoc/>
    protected override TimeSpan PeriodOf(FileTargetsOptions options) =>
        _hasProblem && RetryPeriod < options.RefreshInterval ? RetryPeriod : options.RefreshInterval;

    /// <inheritdoc/>
    protected override async ValueTask LookAsync(FileTargetsOptions options, CancellationToken cancel)
    {
        var folders = options.Files.Select(file => Path.GetDirectoryName(Path.GetFullPath(file)) ?? "/")
            .Where(folder => !IsPattern(folder));
        _watch.Follow(Find(options.Files, out _), folders);
        var found = new Dictionary<string, IReadOnlyList<IReadOnlyDictionary<string, string>>>(StringComparer.Ordinal);
        var warning = "";
        var files = Find(options.Files, out var problem);
        var failure = problem.Length > 0 ? new ComponentException(problem) : null;
        foreach (var gone in _groups.Keys.Except(files).ToList()) _groups.Remove(gone);
        var listedBytes = _groups.Values.Sum(cache => cache.Bytes);
        foreach (var file in files)
        {
            if (!_groups.TryGetValue(file, out var cache)) _groups[file] = cache = new TargetGroupCache();
            var otherBytes = listedBytes - cache.Bytes;
            try
            {
                var content = await FileContent.ReadFileAsync(file, cancel);
                found[file] = Read(content, cache, otherBytes, out var passedOver);
                if (passedOver.Length > 0) warning = $"{file}: {passedOver}";
            }
            catch (ComponentException unusable)
            {
                failure = unusable;
                if (!IsDeleted(file) && _known.TryGetValue(file, out var last)) found[file] = last;
            }

            listedBytes = otherBytes + cache.Bytes;
        }

        _known = found;
        Publish(new DiscoveredTargets([.. found.Values.SelectMany(targets => targets)]));
        _hasProblem = failure is not null;
        if (failure is not null) throw failure;
        if (warning.Length > 0) Host.Report([DiscoveryFaults.ContentIgnored.Create().With("error", warning)]);
        else Host.Report(HealthState.Healthy, $"watching {found.Count} files");
    }

    private IReadOnlyList<IReadOnlyDictionary<string, string>> Read(
        SourceFile file, TargetGroupCache cache, long otherBytes, out string warning)
    {
        var isYaml = !file.Name.EndsWith(".json", StringComparison.OrdinalIgnoreCase);
        var extra = ("__meta_filepath", file.Name);
        var isRead = TargetGroups.TryRead(
            file.Text, isYaml, extra, out var targets, out var problem, out warning, cache, Host.Events.Memory.Room,
            otherBytes);
        if (!isRead) throw new ComponentException($"{file.Name}: {file.Damage ?? problem}");
        if (file.Damage is not { } damage) return targets;
        // Invalid bytes are an error only in a label. In a comment they do no harm.
        if (targets.SelectMany(target => target).Any(label => $"{label}".Contains('\uFFFD', StringComparison.Ordinal)))
            throw new ComponentException($"{file.Name}: {damage}");
        warning = damage;
        return targets;
    }

    /// <summary>Whether the file is known to be deleted. A permission error does not prove that.</summary>
    private static bool IsDeleted(string file) =>
        !FileFacts.TryRead(file, out _, out var error) && error is LibC.ErrorNotFound or LibC.ErrorNotDirectory;

    /// <summary>Lists each file once, in the order of the patterns. The matches of one pattern are sorted by
    /// name.</summary>
    /// <param name="problem">Why a folder cannot be listed, or "". Its last known files are returned then.</param>
    private List<string> Find(IReadOnlyList<string> patterns, out string problem)
    {
        problem = "";
        var files = new List<string>();
        foreach (var pattern in patterns.Select(Path.GetFullPath))
        {
            try
            {
                files.AddRange(IsPattern(pattern) ? Expand(pattern, Directory.GetFiles) : [pattern]);
            }
            catch (Exception unlisted) when (unlisted is IOException or UnauthorizedAccessException)
            {
                problem = $"{Path.GetDirectoryName(pattern)} cannot be listed: {unlisted.Message}";
                files.AddRange(_known.Keys.Where(
                    file => FileSystemName.MatchesSimpleExpression(pattern, file, ignoreCase: false)));
            }
        }

        return [.. files.Distinct(StringComparer.Ordinal)];
    }

    private static bool IsPattern(string path) => path.Contains('*', StringComparison.Ordinal);

    /// <param name="list">Lists the entries of a folder that match a name.</param>
    private static List<string> Expand(string pattern, Func<string, string, string[]> list)
    {
        var parent = Path.GetDirectoryName(pattern) ?? "/";
        var paths = new List<string>();
        foreach (var folder in IsPattern(parent) ? Expand(parent, Directory.GetDirectories) : [parent])
        {
            try
            {
                paths.AddRange(list(folder, Path.GetFileName(pattern)).Order(StringComparer.Ordinal));
            }
            catch (DirectoryNotFoundException)
            {
                // A missing folder has no files.
            }
        }

        return paths;
    }
}
