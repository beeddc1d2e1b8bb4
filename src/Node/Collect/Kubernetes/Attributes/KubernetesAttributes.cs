using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Sources;
using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Node.Collect.Kubernetes.Attributes;

/// <summary>Runs <c>otelcol.processor.k8sattributes</c>: adds the metadata of their pods to resources. While the
/// Kubernetes API is unreachable, it uses the last known metadata.</summary>
/// <remarks>The exported receiver stays the same across reloads.</remarks>
/// <param name="open">Opens the API that the options name.</param>
internal sealed class KubernetesAttributes(IComponentHost host, Func<KubernetesClientOptions, KubernetesApi> open)
    : Component<KubernetesAttributesOptions>(host), ITelemetryReceiver
{
    private const int ResourcesField = 1; // field number in an OTLP export request
    private const int ResourceField = 1; // field number in ResourceLogs, ResourceMetrics and ResourceSpans
    private const int AttributesField = 1; // field number in a Resource

    private readonly RunningArguments<KubernetesAttributesOptions> _arguments = new();
    private readonly TaskCompletionSource _listed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile ClusterMetadata _known = ClusterMetadata.None;
    private Task? _ready; // the initial wait for metadata; set before the receiver is exported

    public IInlet<TelemetryBatch> Open() => new Inlet(this);

    /// <inheritdoc/>
    public override Task RunAsync(CancellationToken cancel) => _arguments.RunAsync(FollowAsync, cancel);

    /// <inheritdoc/>
    protected override async ValueTask ApplyAsync(KubernetesAttributesOptions options, CancellationToken cancel)
    {
        _ready ??= options is { WaitsForMetadata: true, IsPassthrough: false }
            ? WaitForPodsAsync(options.MetadataTimeout) : Task.CompletedTask;
        await _arguments.ReplaceAsync(options, goesOn: _arguments.Current is { } before
            && OptionEquality.AreEqual(before with { Output = options.Output }, options));
        Host.Export(new TelemetryExports { Input = this });
    }

    private async Task FollowAsync(KubernetesAttributesOptions options, CancellationToken cancel)
    {
        if (options.IsPassthrough)
        {
            Host.Report(HealthState.Healthy, "adding pod IP addresses");
            await Task.Delay(Timeout.InfiniteTimeSpan, Time, cancel);
        }

        var client = options.ClientOf(Environment.GetEnvironmentVariable);
        await KubernetesLoop.RunAsync(Host, () => open(client), api => FollowAsync(api, options, cancel), cancel);
    }

    private Task FollowAsync(KubernetesApi api, KubernetesAttributesOptions options, CancellationToken cancel)
    {
        var changed = new Signal();
        var watch = new MetadataWatch(api, options, changed.Set, Time);
        var known = ClusterMetadata.None; // starts empty, so entries from earlier options are not reused
        return KubernetesLoop.FollowAsync(changed, Read, Time, cancel, watch.RunAsync);

        void Read()
        {
            if (watch.IsListed)
            {
                _known = known = watch.Read(known);
                _listed.TrySetResult();
            }

            Host.Report(watch.Faults, $"watching {_known.Pods.Count} pods");
        }
    }

    private async Task WaitForPodsAsync(TimeSpan longest)
    {
        try
        {
            await _listed.Task.WaitAsync(longest, Time);
        }
        catch (TimeoutException)
        {
            // Forward telemetry without metadata rather than block it. The component's health shows the cause.
        }
    }

    private void Describe(TelemetryBatch batch)
    {
        var isPassthrough = _arguments.Current!.IsPassthrough;
        var (known, sender) = (_known, batch.Sender?.ToString() ?? "");
        foreach (var records in batch.Open().Messages(ResourcesField))
        {
            var resource = new OtlpAttributes(records.GetOrAdd(ResourceField), AttributesField);
            if (isPassthrough) AddAddress(resource, sender);
            else known.Describe(resource, sender);
        }
    }

    private static void AddAddress(OtlpAttributes resource, string sender)
    {
        var address = PodFinder.AddressOf(resource, sender);
        if (address.Length > 0 && !resource.Has(MetadataNames.PodIp)) resource.Set(MetadataNames.PodIp, address);
    }

    /// <summary>Adds metadata to the resources of each batch, then forwards it.</summary>
    private sealed class Inlet(KubernetesAttributes owner) : IInlet<TelemetryBatch>
    {
        private readonly TelemetryFanOut _next = new(() => owner._arguments.Current!.Output);

        public bool HoldsLines => _next.HoldsLines;

        public ValueTask ReleaseAsync(bool ending, CancellationToken cancel) => _next.ReleaseAsync(ending, cancel);

        public async ValueTask SendAsync(TelemetryBatch batch, CancellationToken cancel)
        {
            if (!owner._ready!.IsCompleted) await owner._ready.WaitAsync(cancel);
            owner.Describe(batch);
            await _next.SendAsync(batch, cancel);
        }

        public void Dispose() => _next.Dispose();
    }
}
