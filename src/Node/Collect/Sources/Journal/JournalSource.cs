using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Journal;

/// <summary>A journal's status in the admin API.</summary>
/// <param name="Path">The journal's folder, or "" for this host's journal.</param>
/// <param name="Position">The timestamp of the last entry that was read, or null if none was.</param>
public sealed record JournalStatus(string Path, DateTimeOffset? Position);

/// <summary><c>loki.source.journal</c>: reads each entry of the systemd journal once, in order.</summary>
/// <remarks>There is one reader for the main journal, and one for each selected namespace.</remarks>
internal sealed class JournalSource : Component<JournalSourceOptions>, IProgressSource
{
    private readonly RunningArguments<JournalSourceOptions> _arguments = new();
    private readonly JournalContext _context;
    private readonly LegacyAccess _legacy;
    private readonly RenamedSources _renamed;
    private readonly NamespaceReaders _namespaces;
    private volatile JournalReader? _main;

    /// <param name="open">Opens the journal that the options name.</param>
    public JournalSource(IComponentHost host, ISourcePositions positions, Func<JournalSourceOptions, IJournal> open)
        : base(host)
    {
        _context = new JournalContext(host, positions, open);
        _legacy = new LegacyAccess(host, positions);
        _renamed = new RenamedSources(host, positions);
        _namespaces = new NamespaceReaders(_context, () => Options);
    }

    /// <summary>The folder in which a previous Alloy installation kept its positions.</summary>
    public AlloyStorage Alloy { get; init; } = AlloyStorage.None;

    /// <summary>A <see cref="JournalStatus"/>.</summary>
    public override object? Status => _arguments.Current is { } options
        ? new JournalStatus(options.Path, Pumps.Max(pump => pump.Position)) : null;

    private JournalSourceOptions Options => _arguments.Current!;

    private IEnumerable<JournalReader> Readers => _main is { } main ? _namespaces.Readers.Prepend(main) : [];

    private IEnumerable<JournalPump> Pumps => Readers.SelectMany(reader => reader.Pumps);

    public SourceProgress ReadProgress() => TimestampBacklog.Combine(
        [.. Pumps.Select(one => (one.Name, one.Backlog))]) with
    {
        Faults =
        [
            .. Readers.SelectMany(reader => reader.FindHangs()), .. _context.Losses.FindFaults(),
            .. _main is null ? [] : _namespaces.FindFaults(), .. _legacy.FindFaults(),
        ],
    };

    /// <inheritdoc/>
    public override async Task RunAsync(CancellationToken cancel)
    {
        await _legacy.WaitAsync(() => Alloy.PositionsOf(Id, Options.LegacyPosition?.File ?? ""), cancel);
        Reloaded();
        await _renamed.InheritAllAsync(cancel);
        await _arguments.RunAsync(FollowAsync, cancel);
    }

    /// <inheritdoc/>
    public override void Reloaded() => _renamed.NoteLoaded($"{Options.Path} {Options.Matches}");

    /// <inheritdoc/>
    public override ValueTask DisposeAsync()
    {
        _renamed.Dispose();
        return base.DisposeAsync();
    }

    /// <inheritdoc/>
    protected override ValueTask ApplyAsync(JournalSourceOptions options, CancellationToken cancel) =>
        _arguments.ReplaceAsync(options, goesOn: _arguments.Current?.ReadsLike(options) == true);

    private async Task FollowAsync(JournalSourceOptions options, CancellationToken cancel)
    {
        var main = new JournalReader(_context, () => Options, faults => Host.Report(faults, "tailing the journal"))
        {
            Alloy = Alloy,
        };
        _main = main;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var namespaces = Host.Supervisor.CreateChild("namespaces", "scan").RunAsync(
            either => _namespaces.RunAsync(options, either), RestartPolicy.Forever, stop.Token);
        try
        {
            await main.RunAsync(options, since: long.MaxValue, cancel);
        }
        finally
        {
            await stop.CancelAsync();
            await namespaces.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
