using System.Net;
using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Discovery;
using Weir.Routing.Pipeline.Ottl;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Pipeline.Processors;

/// <summary><c>otelcol.processor.discovery</c> adds the labels of a target to the resources of its spans.</summary>
[Component("otelcol.processor.discovery", Exports = typeof(TelemetryExports))]
public sealed record DiscoveryProcessorOptions : IProcessorOptions, IValidated
{
    /// <summary>Targets whose labels are added. They are matched by the host in <c>__address__</c>.</summary>
    [Argument("targets", Required = true)]
    public IReadOnlyList<IReadOnlyDictionary<string, string>> Targets { get; init; } = [];

    /// <summary>How a label is written: <c>insert</c> only adds missing attributes, <c>update</c> only replaces
    /// existing ones, and <c>upsert</c> does both.</summary>
    [Argument("operation_type")]
    public AttributeAction Operation { get; init; } = AttributeAction.Upsert;

    /// <summary>Resource attributes that may hold the address of the target. The first one present is used. Two names
    /// are special: <c>hostname</c> stands for <c>host.name</c> if that is an IP address, and <c>connection</c> for the
    /// address of the sender.</summary>
    [Argument("pod_associations")]
    public IReadOnlyList<string> Associations { get; init; } =
        ["ip", "net.host.ip", "k8s.pod.ip", "hostname", "connection"];

    [Block("output", Required = true)]
    public TelemetryOutputOptions Output { get; init; } = new();

    [Block("debug_metrics")]
    public DebugMetricsOptions? DebugMetrics { get; init; }

    public ITelemetryStep CreateStep() => new DiscoveryStep(this);

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Operation > AttributeAction.Upsert)
            problems.Add("operation_type", "it must be upsert, insert or update");
    }
}

internal sealed class DiscoveryStep : ITelemetryStep
{
    private readonly DiscoveryProcessorOptions _options;
    private readonly Dictionary<string, IReadOnlyDictionary<string, string>> _byAddress = new(StringComparer.Ordinal);

    public DiscoveryStep(DiscoveryProcessorOptions options)
    {
        _options = options;
        foreach (var target in StoppedTargets.PreferRunning(options.Targets))
        {
            if (!target.TryGetValue("__address__", out var address)) continue;
            var colon = address.LastIndexOf(':');
            _byAddress[(colon > address.LastIndexOf(']') ? address[..colon] : address).Trim('[', ']')] = target;
        }
    }

    public int Apply(OtlpSignal signal, OtlpMessage request, StepFaults faults) => Apply(signal, request, sender: null);

    public int Apply(TelemetryBatch batch, StepFaults faults) =>
        Apply(batch.Signal, batch.Open(), batch.Sender?.ToString());

    private static string? AddressOf(string association, OtlpAttributes resource, string? sender) => association switch
    {
        "connection" => sender,
        "hostname" when resource.Get("host.name") is string name && IPAddress.TryParse(name, out _) => name,
        _ => resource.Get(association) as string,
    };

    private int Apply(OtlpSignal signal, OtlpMessage request, string? sender)
    {
        if (signal != OtlpSignal.Traces) return 0;
        new OttlWalk(signal).ForEach(request, OttlContext.Resource, record =>
        {
            var attributes =
                OttlField.Find(OttlContext.Resource, "attributes")!.AttributesOf(record, OttlContext.Resource);
            // Only the first address that is present counts. Behind a gateway, falling back to the connection would
            // give an unknown pod the gateway's labels.
            var address = _options.Associations.Select(association => AddressOf(association, attributes, sender))
                .FirstOrDefault(found => !string.IsNullOrEmpty(found));
            if (address is null || !_byAddress.TryGetValue(address, out var target)) return;
            foreach (var (name, value) in target) Write(attributes, name, value);
        });
        return 0;
    }

    private void Write(OtlpAttributes attributes, string name, string value)
    {
        if (name.StartsWith("__", StringComparison.Ordinal)) return;
        var isWanted = _options.Operation switch
        {
            AttributeAction.Insert => !attributes.Has(name),
            AttributeAction.Update => attributes.Has(name),
            _ => true,
        };
        if (isWanted) attributes.Set(name, value);
    }
}
