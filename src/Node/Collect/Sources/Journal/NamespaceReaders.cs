using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Collect.Sources.Journal;

/// <summary>Runs a reader for each selected journal namespace, and reports a note for the unselected ones.</summary>
/// <seealso href="docs/formats/journal-positions.md"/>
internal sealed class NamespaceReaders(JournalContext context, Func<JournalSourceOptions> current)
{
    public static readonly TimeSpan ScanPeriod = TimeSpan.FromSeconds(10);

    /// <summary>Maximum number of namespaces that are read. Each reader takes one of the 128 inotify instances that a
    /// user has by default.</summary>
    public const int ReadersMax = 64;

    private const string Version = "1";

    private readonly HangWatch _hangs = new(context.Host.Time);
    private volatile Running[] _running = [];
    private volatile IReadOnlyList<Fault> _unread = [];

    /// <summary>The running readers. Thread-safe.</summary>
    public IEnumerable<JournalReader> Readers => _running.Select(running => running.Reader);

    /// <summary>Returns the faults of all namespaces. Thread-safe.</summary>
    public IEnumerable<Fault> FindFaults() =>
        [.. _unread, .. _hangs.FindFaults(current().Path), .. _running.SelectMany(running => running.Faults)];

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(JournalSourceOptions options, CancellationToken cancel)
    {
        var since = await LoadSinceAsync(options, cancel);
        var time = context.Host.Time;
        try
        {
            while (options.Namespaces is not [])
            {
                var wanted = Choose(options);
                await StopAsync(Array.FindAll(_running, running => !wanted.Contains(running.Reader.Namespace!)));
                foreach (var added in wanted.Except(Readers.Select(reader => reader.Namespace!)).ToList())
                    Start(added, options, since, cancel);
                await Task.Delay(CommonPeriod.Rest(ScanPeriod, time), time, cancel);
            }
        }
        finally
        {
            _unread = [];
            await StopAsync(_running);
        }
    }

    /// <summary>Returns the time of the first start with this selection of namespaces, and stores it if it is new.
    /// <c>max_age</c> counts back from that time, because a namespace can appear while Weir is stopped.</summary>
    /// <returns>In microseconds since the Unix epoch.</returns>
    private async Task<long> LoadSinceAsync(JournalSourceOptions options, CancellationToken cancel)
    {
        var key = new SourceKey("journal namespaces", context.Host.Id);
        var stored = context.Positions.Find(key);
        if (options.Namespaces is null or [])
        {
            if (stored is not null) context.Positions.Forget(key);
            return long.MaxValue;
        }

        var selection = $"{Version} {string.Join(',', options.Namespaces)} {options.Path}";
        if (stored?.Context == selection) return stored.Offset;
        var now = context.Host.Time.GetUtcNow().ToUnixTimeMilliseconds() * TimeSpan.MicrosecondsPerMillisecond;
        context.Positions.Begin(new SourcePosition(key, now, selection)).Release();
        await context.Positions.ResumeAsync(key, cancel);
        return now;
    }

    private List<JournalNamespace> Choose(JournalSourceOptions options)
    {
        var found = _hangs.Watch(() => JournalNamespace.List(options.Path));
        var selected = found.FindAll(space => options.Selects(space.Name));
        _unread =
        [
            .. found.Except(selected).Where(space => !IsReadByOther(space))
                .Select(space => JournalFaults.NamespaceUnread.Create(space.Folder).With("name", space.Name)),
            .. selected.Skip(ReadersMax)
                .Select(space => JournalFaults.TooManyNamespaces.Create(space.Folder).With("limit", ReadersMax)),
        ];
        return [.. selected.Take(ReadersMax)];
    }

    private bool IsReadByOther(JournalNamespace space)
    {
        var sources = (context.Host.ListConfigured() ?? []).Select(other => other.Options);
        return sources.OfType<JournalSourceOptions>().Any(other => other.Path.TrimEnd('/') == space.Folder
            || (other.Selects(space.Name) && JournalNamespace.List(other.Path).Contains(space)));
    }

    private void Start(JournalNamespace space, JournalSourceOptions options, long since, CancellationToken cancel)
    {
        var running = new Running(context, current, space, CancellationTokenSource.CreateLinkedTokenSource(cancel));
        var own = space.Apply(options);
        running.Run = context.Host.Supervisor.CreateChild(space.Folder, "namespace").RunAsync(
            stop => running.Reader.RunAsync(own, since, stop), RestartPolicy.Forever, running.Stop.Token);
        _running = [.. _running, running];
    }

    private async Task StopAsync(Running[] stopped)
    {
        _running = [.. _running.Except(stopped)];
        foreach (var running in stopped) await running.Stop.CancelAsync();
        foreach (var running in stopped)
        {
            await running.Run.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            running.Stop.Dispose();
        }
    }

    private sealed class Running
    {
        private volatile IReadOnlyList<Fault> _faults = [];

        public Running(
            JournalContext context, Func<JournalSourceOptions> current, JournalNamespace space,
            CancellationTokenSource stop)
        {
            Stop = stop;
            Reader = new JournalReader(context, current, Report) { Namespace = space };

            // A namespace without journal files is not a fault: systemd creates the folder before the first file, and a
            // vacuum can leave it empty.
            void Report(IReadOnlyList<Fault> faults) =>
                _faults = [.. faults.Where(fault => fault.Kind != JournalFaults.Missing).Select(Demote)];

            // If a namespace is selected only by "*", denied access is a note and not a problem, as for files that a
            // glob finds.
            Fault Demote(Fault fault) =>
                fault.Kind == JournalFaults.Denied && current().Namespaces?.Contains(space.Name) != true
                    ? fault with { Level = FaultLevel.Note } : fault;
        }

        public JournalReader Reader { get; }

        public CancellationTokenSource Stop { get; }

        public Task Run { get; set; } = Task.CompletedTask;

        public IReadOnlyList<Fault> Faults => _faults;
    }
}
