using Weir.Node.Collect.Discovery;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Kubernetes.Targets;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Metrics.Monitors;

/// <summary>Where targets of a job come from.</summary>
internal interface ITargetSource
{
    /// <summary>The watches that must run to keep the targets current.</summary>
    IEnumerable<IWatch> Watches { get; }

    /// <summary>Identifies this source among the sources of its job, so that it can be matched with its predecessor
    /// after the resource changes. It is the namespace that the source watches, or "" if it watches no single
    /// namespace.</summary>
    string Scope => "";

    /// <summary>Whether the first listing has completed. Until then, the targets are unknown rather than
    /// empty.</summary>
    bool IsListed { get; }

    /// <summary>A counter that increases whenever the targets may have changed.</summary>
    long Changes { get; }

    /// <summary>Why the targets may be out of date, or null if they are current.</summary>
    Fault? Fault { get; }

    /// <summary>The last known targets, before relabeling.</summary>
    IEnumerable<IReadOnlyDictionary<string, string>> Targets { get; }
}

/// <summary>Static targets that are listed in the resource itself.</summary>
internal sealed class ListedTargets(IReadOnlyList<string> addresses, Dictionary<string, string> labels) : ITargetSource
{
    public IEnumerable<IWatch> Watches => [];

    public bool IsListed => true;

    public long Changes => 0;

    public Fault? Fault => null;

    public IEnumerable<IReadOnlyDictionary<string, string>> Targets =>
        addresses.Select(address => new Dictionary<string, string>(labels) { [Rule.Address] = address });
}

/// <summary>Targets of the objects that a resource selects, as <c>discovery.kubernetes</c> makes them.</summary>
internal sealed class SelectedObjects(WatchPool pool, LabelSelector selector, KubernetesTargetsOptions options)
    : ITargetSource
{
    private readonly ClusterObjects _objects = new(pool, options);

    public IEnumerable<IWatch> Watches => _objects.Watches;

    public string Scope => string.Join(',', options.Namespaces.Names);

    public bool IsListed => _objects.AreListed;

    public long Changes => _objects.Watches.Sum(watch => watch.Changes);

    public Fault? Fault => _objects.Watches.Select(watch => watch.Fault).OfType<Fault>().FirstOrDefault();

    public IEnumerable<IReadOnlyDictionary<string, string>> Targets => !_objects.AreListed ? []
        : new ObjectTargets(_objects, options.AttachMetadata).Of(options.Role, selector).Select(one => one.Labels);
}

/// <summary>Targets from HTTP service discovery, as in <c>discovery.http</c>.</summary>
internal sealed class ServedTargets(HttpTargetsOptions options, WatchPool pool) : ITargetSource, IWatch
{
    private volatile Answer _last = new(null, null, 0);

    public IEnumerable<IWatch> Watches => [this];

    public bool IsListed => _last.Targets is not null;

    public long Changes => _last.Number;

    public Fault? Fault => _last.Fault;

    public IEnumerable<IReadOnlyDictionary<string, string>> Targets => _last.Targets ?? [];

    public async Task RunAsync(CancellationToken cancel)
    {
        using var text = new RemoteText(pool.Time);
        while (true)
        {
            var (last, now) = (_last, await AskAsync(text, cancel));
            if (Changes == 0 || last.Fault != now.Fault || !OptionEquality.AreEqual(last.Targets, now.Targets))
            {
                _last = now;
                pool.Changed();
            }

            await Task.Delay(options.RefreshInterval, pool.Time, cancel);
        }
    }

    private async Task<Answer> AskAsync(RemoteText text, CancellationToken cancel)
    {
        try
        {
            return new((await HttpTargets.AskAsync(text, options, cancel)).Targets, null, Changes + 1);
        }
        catch (ComponentException failed)
        {
            var fault = DiscoveryFaults.RequestFailed.Create().With("error", $"httpSDConfigs: {failed.Message}");
            return new(_last.Targets, fault, Changes + 1);
        }
    }

    private sealed record Answer(
        IReadOnlyList<IReadOnlyDictionary<string, string>>? Targets, Fault? Fault, long Number);
}
