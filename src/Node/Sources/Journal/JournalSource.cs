using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Sources.Journal;

/// <summary>What the admin endpoint shows of a journal.</summary>
/// <param name="Path">"": this host's.</param>
/// <param name="Position">When the last entry that was read was stored; null: none was.</param>
public sealed record JournalStatus(string Path, DateTimeOffset? Position);

/// <summary><c>loki.source.journal</c>: the entries of systemd's journal, each once, in the order of the journal.
/// </summary>
/// <remarks>One loop, from the last committed cursor on. Where the journal cannot be read (no library, no directory, no
/// right) the component is unhealthy, says what to do, and tries again.</remarks>
/// <param name="open">Opens the journal that the options name.</param>
internal sealed class JournalSource(
    IComponentHost host, ISourcePositions positions, Func<JournalSourceOptions, IJournal> open)
    : Component<JournalSourceOptions>(host), IProgressSource
{
    /// <summary>Key of the position of this host's journal; a directory's is its path.</summary>
    private const string HostJournal = "journal";

    /// <summary>Clocks of hosts that share a journal may differ by this much without a warning.</summary>
    private static readonly TimeSpan AheadMax = TimeSpan.FromMinutes(1);

    private static readonly Backoff Retries = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));

    private readonly JournalMetrics _metrics = new(host.Events, host.Id);
    private readonly JournalLosses _losses = new(host, positions, new JournalMetrics(host.Events, host.Id));
    private readonly RunningArguments<Arguments> _arguments = new();
    private readonly TimestampBacklog _backlog = new(host.Time);
    private readonly HangWatch _hangs = new(host.Time);
    private volatile JournalPump? _pump;

    /// <summary>Where an Alloy before this node kept its positions.</summary>
    public AlloyStorage Alloy { get; init; } = AlloyStorage.None;

    /// <summary>A <see cref="JournalStatus"/>.</summary>
    public override object? Status => _arguments.Current is { } arguments
        ? new JournalStatus(arguments.Options.Path, _pump?.Position) : null;

    public SourceProgress ReadProgress() => TimestampBacklog.Combine([(HostJournal, _backlog)]) with
    {
        Faults = [.. _hangs.FindFaults(_arguments.Current?.Options.Path ?? ""), .. _losses.FindFaults()],
    };

    /// <inheritdoc/>
    public override async Task RunAsync(CancellationToken cancel)
    {
        var failures = 0;
        await _arguments.RunAsync(async (arguments, either) =>
        {
            try
            {
                await FollowAsync(arguments.Options, () => failures = 0, either);
            }
            catch (JournalException failed)
            {
                _backlog.NoteWaiting();
                Host.Report([failed.Fault]);
                await Task.Delay(Retries.Delay(++failures), Time, either);
            }
        }, cancel);
    }

    /// <inheritdoc/>
    protected override ValueTask ApplyAsync(JournalSourceOptions options, CancellationToken cancel)
    {
        var form = new JournalForm(new JournalLabels(options, Id, Labels), options.FormatAsJson);
        return _arguments.ReplaceAsync(
            new Arguments(options, form), goesOn: _arguments.Current?.Options.ReadsLike(options) == true);
    }

    private async Task FollowAsync(JournalSourceOptions options, Action opened, CancellationToken cancel)
    {
        var source = new SourceKey(Id, options.Path.Length > 0 ? options.Path : HostJournal);
        using var journal = _hangs.Watch(() => open(options));
        opened();
        using var lines = new JournalLines(journal, options.Matches);
        Resume(options, lines, await positions.ResumeAsync(source, cancel));
        var (from, isAhead) = (GetMicroseconds(-options.MaxAge), false);
        lines.Start(from);
        ReportHealth(journal, isAhead);
        using var inlet = new FanOut(() => _arguments.Current!.Options.ForwardTo) { Source = Host };
        _pump = new JournalPump(
            Host, positions, source, journal, lines, inlet, _metrics, () => _arguments.Current!.Form, _backlog, _hangs,
            _losses);
        _backlog.FindEndAsync = () =>
        {
            var end = FindEnd(options);
            _losses.NoteEnd(source, end);
            return Task.FromResult(end);
        };
        try
        {
            await _pump.RunAsync(() => ReportHealth(journal, isAhead), CheckClock, cancel);
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            await inlet.EndAsync(Time);
            throw;
        }

        bool CheckClock()
        {
            var place = lines.Place;
            if (isAhead != (place?.StoredAt > GetMicroseconds(AheadMax))) ReportHealth(journal, isAhead = !isAhead);
            if (place is not null || GetMicroseconds(-options.MaxAge + AheadMax) >= from) return false;
            lines.Start(from = GetMicroseconds(-options.MaxAge)); // the clock was set back before the first entry
            return true;
        }
    }

    /// <summary>Opens the journal a second time, because the reader's handle is in use.</summary>
    private long FindEnd(JournalSourceOptions options)
    {
        using var journal = open(options);
        journal.SeekTime(long.MaxValue);
        return journal.Back(1) == 1 && journal.TryTimestamp(out var microseconds) ? microseconds * 1000 : 0;
    }

    private long GetMicroseconds(TimeSpan fromNow) =>
        (Time.GetUtcNow() + fromNow - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;

    private void Resume(JournalSourceOptions options, JournalLines lines, SourcePosition? position)
    {
        if (position is not null && JournalPlace.TryParse(position.Context, out var place)
            && lines.TryResume(place, position.Offset)) return;
        if (position is not null)
        {
            _metrics.CursorsLost.Increment();
            Log.Write(LogSeverity.Warn, Id, "the stored position is not valid: entries up to max_age are read again",
                new LogField("position", position.Context));
        }
        else ResumeLegacy(options, lines);
    }

    private void ResumeLegacy(JournalSourceOptions options, JournalLines lines)
    {
        var (file, name) = Alloy.TryFind(Id, out var left) ? (left, Id)
            : (options.LegacyPosition?.File ?? "", options.LegacyPosition?.Name);
        var known = LegacyPositions.Read(file, Host);
        var cursor = known.FindCursor($"cursor-{name}") ?? known.FindCursor($"journal-{name}");
        if (cursor is null || !lines.TryResume(new JournalPlace(0, 0, cursor, options.Matches), 0)) return;
        _metrics.LegacyPositions.Increment();
        Log.Write(LogSeverity.Info, Id, "resuming from the legacy positions file",
            new("file", file), new("job", name));
    }

    /// <exception cref="JournalException">It cannot be read any more.</exception>
    private void ReportHealth(IJournal journal, bool isAhead)
    {
        Fault?[] faults = [_hangs.Watch(journal.CheckAccess), isAhead ? JournalFaults.ClockAhead.Create() : null];
        Host.Report([.. faults.OfType<Fault>()], "tailing the journal");
    }

    private sealed record Arguments(JournalSourceOptions Options, JournalForm Form);
}
