namespace Weir.EndToEnd.Tests.RabbitMq;

/// <summary>Applications that go on logging: to each host's file of each tenant some lines now and then.</summary>
internal sealed class FleetLoad(FleetFixture fleet, string[] hosts, string[] tenants, Random random) : IAsyncDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Tenant, string Host), int> _written = [];
    private readonly CancellationTokenSource _stop = new();
    private Task _writing = Task.CompletedTask;

    /// <summary>All files together.</summary>
    public int Lines
    {
        get { lock (_gate) return _written.Values.Sum(); }
    }

    /// <summary>Writes a first line to each file, and goes on until stopped.</summary>
    public void Start()
    {
        foreach (var host in hosts)
            foreach (var tenant in tenants) Write(host, tenant, 1);
        _writing = WriteAsync();
    }

    /// <summary>Numbered on from the last ones.</summary>
    /// <param name="noise">Lines that compress little; null: much.</param>
    public void Write(string host, string tenant, int lines, Random? noise = null)
    {
        lock (_gate)
        {
            var from = _written.GetValueOrDefault((tenant, host));
            _written[(tenant, host)] = from + lines;
            fleet.WriteLogs(host, [tenant], lines, from, noise);
        }
    }

    /// <summary>How many lines each file has.</summary>
    public Dictionary<(string Tenant, string Host), int> Written()
    {
        lock (_gate) return _written.ToDictionary();
    }

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _writing;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }

    private async Task WriteAsync()
    {
        using var tick = new PeriodicTimer(Pause);
        try
        {
            while (await tick.WaitForNextTickAsync(_stop.Token))
                Write(hosts[random.Next(hosts.Length)], tenants[random.Next(tenants.Length)], random.Next(1, 60));
        }
        catch (OperationCanceledException)
        {
            // Stopped.
        }
    }
}
