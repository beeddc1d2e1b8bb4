using Weir.Node.OperatingSystem.Http.Server;

namespace Weir.Node.Collect.Sources.Faro;

/// <summary>Limits the request rate, either globally or for each application. Thread-safe.</summary>
internal sealed class FaroRates(FaroRateOptions options, FaroMetrics metrics, TimeProvider time) : IDisposable
{
    /// <summary>Maximum number of applications with their own limit, because senders choose the names. Further
    /// applications share one limit.</summary>
    public const int AppsMax = 1000;

    /// <summary>Application names and environments are truncated to this length.</summary>
    private const int NameLengthMax = 128;

    private const string Others = "(others)";

    /// <summary>An application that sends nothing for so long is forgotten.</summary>
    private static readonly TimeSpan IdleMax = TimeSpan.FromMinutes(10);

    private readonly Lock _gate = new();
    private readonly RequestRate _shared = new(options.PerSecond, (int)options.Burst, time);
    private readonly Dictionary<(string Name, string Environment), (RequestRate Rate, long UsedAt)> _apps = [];
    private ITimer? _sweep; // removes idle applications; null while there are none
    private bool _isDisposed;

    /// <summary>Applies the global limit. Called before the request body is read.</summary>
    public bool AllowsRequest() =>
        options is not { IsEnabled: true, Strategy: FaroRateStrategy.Global } || _shared.TryTake();

    /// <summary>Applies an application's limit. Called after the request body has been parsed.</summary>
    public bool AllowsApp(string name, string environment)
    {
        if (options is not { IsEnabled: true, Strategy: FaroRateStrategy.PerApp }) return true;
        (string Name, string Environment) app =
            (FaroLine.Cut(name, NameLengthMax), FaroLine.Cut(environment, NameLengthMax));
        lock (_gate)
        {
            var rate = RateOf(app);
            if (rate == _shared) app = (Others, "");
            var isAllowed = rate.TryTake();
            metrics.Decided(app.Name, app.Environment, isAllowed);
            return isAllowed;
        }
    }

    public void Dispose()
    {
        lock (_gate) _isDisposed = true;
        Forget(TimeSpan.MinValue);
    }

    private RequestRate RateOf((string, string) app)
    {
        if (!_apps.TryGetValue(app, out var known))
        {
            if (_apps.Count >= AppsMax || _isDisposed) return _shared;
            known.Rate = new RequestRate(options.PerSecond, (int)options.Burst, time);
            metrics.AppCame();
            _sweep ??= time.CreateTimer(_ => Forget(IdleMax), null, IdleMax, IdleMax);
        }

        _apps[app] = (known.Rate, time.GetTimestamp());
        return known.Rate;
    }

    private void Forget(TimeSpan idle)
    {
        lock (_gate)
        {
            foreach (var (app, known) in _apps)
            {
                if (time.GetElapsedTime(known.UsedAt) < idle) continue;
                _apps.Remove(app);
                metrics.AppLeft(app.Name, app.Environment);
            }

            if (_apps.Count > 0) return;
            _sweep?.Dispose();
            _sweep = null;
        }
    }
}
