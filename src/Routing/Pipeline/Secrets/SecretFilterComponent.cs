using System.Text;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Pipeline.Secrets;

/// <summary><c>loki.secretfilter</c> redacts secrets in lines, such as passwords and tokens.</summary>
[Component("loki.secretfilter", Exports = typeof(SecretFilterExports), Stability = Stability.PublicPreview)]
public sealed record SecretFilterOptions : IValidated
{
    /// <summary>Receivers of the lines.</summary>
    [Argument("forward_to", Required = true)]
    public IReadOnlyList<ILogsReceiver> ForwardTo { get; init; } = [];

    /// <summary>File with rules in the format of Gitleaks. When it is empty, the built-in rules are used. Weir loads a
    /// changed file within 20 seconds, and at a reload.</summary>
    [Argument("gitleaks_config")]
    public string GitleaksConfig { get; init; } = "";

    /// <summary>Text that replaces a secret. It can contain <c>$SECRET_NAME</c> for the id of the rule, and
    /// <c>$SECRET_HASH</c> for the secret's SHA-1 hash. When it is empty, <c>redact_percent</c> decides how much of the
    /// secret stays.</summary>
    [Argument("redact_with")]
    public string RedactWith { get; init; } = "";

    /// <summary>Percentage of a secret that is removed from its end when <c>redact_with</c> is empty. With 100,
    /// the secret becomes <c>REDACTED</c>. With 0, the first fifth stays, but at most four characters.</summary>
    [Argument("redact_percent")]
    public uint RedactPercent { get; init; }

    /// <summary>Name of a label. Its value becomes the <c>origin</c> label of the metric
    /// <c>loki_secretfilter_secrets_redacted_by_category_total</c>.</summary>
    [Argument("origin_label")]
    public string OriginLabel { get; init; } = "";

    /// <summary>Fraction of the entries that are checked, from 0 to 1.</summary>
    [Argument("rate")]
    public double Rate { get; init; } = 1;

    /// <summary>Processing timeout per entry; 0 for no limit.</summary>
    [Argument("processing_timeout")]
    [Range(Min = "0s")]
    public TimeSpan ProcessingTimeout { get; init; }

    /// <summary>Whether an entry that exceeds <c>processing_timeout</c> is dropped. Otherwise it is sent without
    /// redaction.</summary>
    [Argument("drop_on_timeout")]
    public bool DropOnTimeout { get; init; }

    /// <summary>Whether an entry that exceeds <c>processing_timeout</c>, and is not dropped, gets the label
    /// <c>secretfilter="timed-out"</c>.</summary>
    [Argument("label_timed_out")]
    public bool LabelTimedOut { get; init; }

    internal SecretPlaceholder Placeholder => new(RedactWith, RedactPercent <= 100 ? (int)RedactPercent : 0);

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Rate is not (>= 0 and <= 1)) problems.Add("rate", "must be between 0 and 1");
        if (RedactPercent > 100)
            problems.Warn("redact_percent", "values above 100 are ignored", "use 100 to redact all");
    }
}

/// <summary>Exports of <c>loki.secretfilter</c>.</summary>
public sealed record SecretFilterExports
{
    /// <summary>Receiver for lines.</summary>
    [Export("receiver")]
    public required ILogsReceiver Receiver { get; init; }
}

/// <summary>Component <c>loki.secretfilter</c>: redacts secrets in lines, on the sender's loop.</summary>
/// <param name="readFile">Reads a file of rules.</param>
/// <param name="random">Chooses the entries that are examined.</param>
public sealed class SecretFilterComponent(IComponentHost host, Func<string, byte[]> readFile, Random random)
    : Component<SecretFilterOptions>(host), ILogsReceiver
{
    private SecretFilterSetting? _setting;
    private IReadOnlyList<ILogsReceiver> _receivers = [];
    private volatile RuleSource? _source;

    /// <summary>Returns the current version of a file, to detect changes. The default reports no changes.</summary>
    internal Func<string, FileVersion> GetFileVersion { get; init; } = _ => default;

    private FileUpdates<SecretFinder> Updates => field ??= new(Time, Publish);

    public ILogsInlet Open()
    {
        // Lock the shared generator, because sources open inlets from their own threads.
        lock (random)
        {
            return new SecretFilterInlet(
                () => Volatile.Read(ref _setting)!, Host, new Random(random.Next()),
                new FanOut(() => Volatile.Read(ref _receivers)));
        }
    }

    int ILogsReceiver.GetLinesMax() => FanOut.GetLinesMax(Volatile.Read(ref _receivers));

    public override void Reloaded() => Updates.Reload();

    public override Task RunAsync(CancellationToken cancel) => Updates.RunAsync(cancel);

    protected override ValueTask ApplyAsync(SecretFilterOptions options, CancellationToken cancel)
    {
        var path = options.GitleaksConfig;
        var file = path.Length == 0 ? null : new WatchedFile<SecretFinder>(path, GetFileVersion, _ => Read(path));
        _source = new RuleSource(options, file);
        Updates.Follow(file is null ? [] : [file]);
        Volatile.Write(ref _receivers, options.ForwardTo);
        Host.Export(new SecretFilterExports { Receiver = this });
        return ValueTask.CompletedTask;
    }

    private void Publish(IReadOnlyList<Fault> faults)
    {
        var (options, file) = _source!;
        var finder = file?.Value ?? new SecretFinder(BuiltInRules.All, []);
        Volatile.Write(ref _setting, new SecretFilterSetting(options, finder, options.Placeholder));
        Host.Report(faults, $"{finder.Rules.Count} rules");
    }

    private SecretFinder Read(string path)
    {
        try
        {
            return SecretRuleFile.Parse(Encoding.UTF8.GetString(readFile(path)));
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            throw new ComponentException($"{path} cannot be read: {unreadable.Message}");
        }
        catch (SecretRuleException wrong)
        {
            throw new ComponentException($"{path}: {wrong.Message}");
        }
    }

    /// <param name="File">Null for the built-in rules.</param>
    private sealed record RuleSource(SecretFilterOptions Options, WatchedFile<SecretFinder>? File);
}

/// <summary>The settings that the inlets use. A reload replaces the whole object.</summary>
internal sealed record SecretFilterSetting(
    SecretFilterOptions Options, SecretFinder Finder, SecretPlaceholder Placeholder);
