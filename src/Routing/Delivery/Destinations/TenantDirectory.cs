using System.Diagnostics.CodeAnalysis;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>Keeps the tenants of a destination's endpoints current, through reloads and changes of their
/// files.</summary>
/// <param name="publish">Applies the destination's settings. Calls never overlap.</param>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore's wait handle is never created")]
internal sealed class TenantDirectory(
    ISettingFiles files, TenantRetries retries, Func<DestinationSettings, ValueTask> publish, TimeProvider time)
{
    /// <summary>Limits how often the events of a busy folder cause the files to be read.</summary>
    private static readonly TimeSpan ReadGap = TimeSpan.FromMilliseconds(500);

    private readonly SemaphoreSlim _updating = new(1);
    private readonly Signal _changed = new();
    private volatile Dictionary<string, TenantsFile> _files = [];
    private IReadOnlyList<EndpointTenants> _endpoints = [];
    private DestinationSettings _settings = new();

    /// <summary>The first file whose current contents are not in force; null if there is none.</summary>
    public TenantsFile? BrokenFile => _files.Values.FirstOrDefault(file => file.Problem.Length > 0);

    /// <summary>A note about the first value in the tenant files that may be a mistake, such as an empty value; null if
    /// there is none.</summary>
    public Fault? Note => _files.Values.Select(file => file.Note).FirstOrDefault(note => note is not null);

    /// <summary>The tenants of all files.</summary>
    public IEnumerable<TenantOptions> FileEntries => _files.Values.SelectMany(file => file.Tenants ?? []);

    /// <summary>Loads the tenants of new settings, and publishes both.</summary>
    public async ValueTask ApplyAsync(
        DestinationSettings settings, IReadOnlyList<(EndpointTenants Tenants, EndpointTenantOptions Options)> endpoints)
    {
        await _updating.WaitAsync();
        try
        {
            foreach (var (tenants, options) in endpoints) tenants.Options = options;
            (_settings, _endpoints) = (settings, [.. endpoints.Select(one => one.Tenants)]);
            _files = endpoints.Select(one => one.Options.File).Where(path => path.Length > 0).Distinct().ToDictionary(
                path => path, path => _files.GetValueOrDefault(path) ?? new TenantsFile(path, files, time));
            await ReadFilesAsync(CancellationToken.None);
            await PublishAsync();
        }
        finally
        {
            _updating.Release();
        }

        if (endpoints.Count > 0) _changed.Set();
    }

    /// <summary>Makes <see cref="RunAsync"/> check the files and lanes without waiting for its period.</summary>
    public void Wake() => _changed.Set();

    /// <summary>Reloads the tenant files when they change, until it is cancelled.</summary>
    /// <param name="period">The longest time between two checks of the files.</param>
    /// <param name="refreshed">Called after each check of the files.</param>
    public async Task RunAsync(TimeSpan period, Action refreshed, CancellationToken cancel)
    {
        while (true)
        {
            // Watch the files anew each time, because a file that was replaced by a rename has another inode.
            using var watch = _files is { Count: > 0 } watched ? files.Watch(watched.Keys, _changed.Set) : null;
            await RefreshAsync(cancel);
            refreshed();
            var wait = retries.IsPolling ? TenantRetries.PollEvery : CommonPeriod.Rest(period, time);
            if (await _changed.WaitAsync(wait, time, cancel)) await Task.Delay(ReadGap, time, cancel);
        }
    }

    private async ValueTask RefreshAsync(CancellationToken cancel)
    {
        await _updating.WaitAsync(cancel);
        try
        {
            if (await ReadFilesAsync(cancel)) await PublishAsync();
            await retries.RetryChangedAsync(_endpoints, cancel);
        }
        finally
        {
            _updating.Release();
        }
    }

    private async ValueTask<bool> ReadFilesAsync(CancellationToken cancel)
    {
        var hasChanged = false;
        foreach (var file in _files.Values) hasChanged |= await file.ReadAsync(cancel);
        return hasChanged;
    }

    private ValueTask PublishAsync() => publish(_settings with
    {
        Tenants = _endpoints.ToDictionary(
            one => one.Endpoint.Name, one => one.Update(_files.GetValueOrDefault(one.Options.File))),
    });
}
