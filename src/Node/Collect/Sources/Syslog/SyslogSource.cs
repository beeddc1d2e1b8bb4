using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Syslog;

/// <summary>A listener's status in the admin API.</summary>
/// <param name="Address">The configured address.</param>
/// <param name="Bound">The address and port that the listener is bound to, or null if it is not listening.</param>
public sealed record ListenerStatus(string Address, string Protocol, string? Bound);

/// <summary>The status of a <c>loki.source.syslog</c> in the admin API.</summary>
public sealed record SyslogStatus(IReadOnlyList<ListenerStatus> Listeners);

/// <summary><c>loki.source.syslog</c>: receives syslog messages over TCP and UDP.</summary>
/// <remarks>There are no positions to resume. TCP senders get backpressure. UDP datagrams are dropped and counted if
/// the pipeline cannot keep up. A change of labels or rules keeps sockets and connections open.</remarks>
internal sealed class SyslogSource : Component<SyslogSourceOptions>, IProgressSource
{
    private readonly SyslogContext _context;
    private readonly ChangeSignal _changed = new();
    private readonly List<RunningListener> _running = [];
    private volatile SyslogSourceOptions _options = new();
    private SyslogSourceOptions? _applied;
    private volatile IReadOnlyList<SyslogListener> _shown = [];

    public SyslogSource(IComponentHost host, SyslogPeers peers)
        : base(host) =>
        _context = new SyslogContext(
            host, new SyslogMetrics(host.Events, host.Id), peers, () => _options.ForwardTo);

    /// <summary>A <see cref="SyslogStatus"/>.</summary>
    public override object? Status => new SyslogStatus([.. _shown.Select(listener => new ListenerStatus(
        listener.Options.Address, listener.Options.Protocol == ListenerProtocol.Tcp ? "tcp" : "udp",
        listener.Bound?.ToString()))]);

    public SourceProgress ReadProgress()
    {
        var all = _shown.Select(listener => listener.Progress.Read()).ToList();
        return new SourceProgress([.. all.SelectMany(one => one.Unread)], all.Max(one => one.LastContact))
        {
            Faults =
            [
                .. all.SelectMany(one => one.Faults),
                .. _shown.Select(listener => listener.FindFormatNote()).OfType<Fault>(),
            ],
        };
    }

    /// <inheritdoc/>
    public override async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            while (true)
            {
                var seen = _changed.Version;
                await ReconcileAsync(_options, cancel);
                Report();
                await _changed.WaitAsync(seen, cancel);
            }
        }
        finally
        {
            foreach (var running in _running) await running.Cancel.CancelAsync();
            foreach (var running in _running) await EndAsync(running);
            _running.Clear();
            _applied = null;
        }
    }

    /// <inheritdoc/>
    protected override ValueTask ApplyAsync(SyslogSourceOptions options, CancellationToken cancel)
    {
        _options = options;
        _changed.Set();
        return ValueTask.CompletedTask;
    }

    private async ValueTask ReconcileAsync(SyslogSourceOptions options, CancellationToken cancel)
    {
        if (ReferenceEquals(options, _applied)) return; // a listener's state has changed, the arguments have not
        _applied = options;
        var wanted = options.UsedListeners.Select(one => new SyslogForm(one, options.RelabelRules)).ToList();
        var kept = new List<RunningListener>();
        foreach (var form in wanted.ToList())
        {
            var at = _running.FindIndex(one => one.Listener.Options.ListensLike(form.Options));
            if (at < 0) continue;
            _running[at].Listener.Apply(form);
            kept.Add(_running[at]);
            _running.RemoveAt(at);
            wanted.Remove(form);
        }

        // New listeners take over the ports at once, while the old ones drain.
        var gone = _running.ToList();
        foreach (var running in gone) await running.Cancel.CancelAsync();
        _running.Clear();
        _running.AddRange(kept);
        foreach (var form in wanted)
        {
            var listener = new SyslogListener(_context, form, _changed.Set);
            var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            _running.Add(new RunningListener(listener, listener.RunAsync(stop.Token), stop));
        }

        _shown = [.. _running.Select(one => one.Listener)];
        foreach (var running in gone) await EndAsync(running);
    }

    private static async ValueTask EndAsync(RunningListener running)
    {
        await running.Cancel.CancelAsync();
        await running.Running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        running.Cancel.Dispose();
    }

    private void Report()
    {
        var faults = _shown.Select(listener => listener.Fault).OfType<Fault>().ToList();
        if (faults.Count > 0) Host.Report(faults);
        else if (_shown.All(listener => listener.Bound is not null))
            Host.Report(HealthState.Healthy, $"listens on {string.Join(", ", _shown.Select(one => one.Bound))}");
    }

    private sealed record RunningListener(SyslogListener Listener, Task Running, CancellationTokenSource Cancel);
}
