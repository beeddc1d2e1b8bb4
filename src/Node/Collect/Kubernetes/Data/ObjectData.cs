using System.Text;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.OperatingSystem.Polling;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Expressions.Time;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Kubernetes.Data;

/// <summary>A Secret or a ConfigMap. The values of a Secret are in Base64.</summary>
internal sealed record DataObject(IReadOnlyDictionary<string, string?>? Data);

/// <summary>Runs <c>remote.kubernetes.secret</c> and <c>remote.kubernetes.configmap</c>: polls one object and exports
/// its data.</summary>
internal sealed class ObjectData(IComponentHost host, Func<KubernetesClientOptions, KubernetesApi> open)
    : PolledComponent<ObjectDataOptions>(host), ILateExporter
{
    /// <summary>How long loading a configuration waits for the first response. It is also the retry interval until
    /// there is data.</summary>
    private static readonly TimeSpan FirstAnswerWait = TimeSpan.FromSeconds(2);

    private readonly Metric _failures = host.Events.Metrics.Counter(
        "weir_remote_kubernetes_failures_total", "Failed attempts to read the object.", "component_id")
        .With(host.Id);

    private volatile bool _hasData;

    private protected override FaultKind FailureKind => KubernetesFaults.ClientUnusable;

    protected override TimeSpan PeriodOf(ObjectDataOptions options) =>
        _hasData || options.PollFrequency < FirstAnswerWait ? options.PollFrequency : FirstAnswerWait;

    protected override async ValueTask ApplyAsync(ObjectDataOptions options, CancellationToken cancel)
    {
        open(options.Client).Dispose(); // fails at once if no cluster is configured
        var mayWait = !_hasData;
        try
        {
            await base.ApplyAsync(
                mayWait && options.PollTimeout > FirstAnswerWait ? options with { PollTimeout = FirstAnswerWait }
                    : options,
                cancel);
        }
        catch (ComponentException failure) when (mayWait)
        {
            Report(failure);
        }

        Follow(options);
    }

    protected override async ValueTask LookAsync(ObjectDataOptions options, CancellationToken cancel)
    {
        var isSecret = options is SecretDataOptions;
        var (kind, resource) = isSecret ? ("Secret", "secrets") : ("ConfigMap", "configmaps");
        var about = $"the {kind} {options.Namespace}/{options.Name}";
        using var late = new CancellationTokenSource(options.PollTimeout, Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, late.Token);
        using var api = open(options.Client);
        try
        {
            var found = await api.FindAsync<DataObject>(
                $"api/v1/namespaces/{Uri.EscapeDataString(options.Namespace)}/{resource}/"
                + Uri.EscapeDataString(options.Name), either.Token)
                ?? throw Failed(DiscoveryFaults.ObjectMissing.Create(about));
            Host.Export(new ObjectDataExports
            {
                Data = found.Data?.ToDictionary(one => one.Key, one => ValueOf(one.Value ?? "", isSecret)) ?? [],
            });
            _hasData = true;
            Host.Report(HealthState.Healthy, $"loaded {about}");
        }
        catch (KubernetesException fault)
        {
            throw Failed(fault.ToFault(api.Host));
        }
        catch (FormatException)
        {
            throw Failed(KubernetesFaults.ApiFailed.Create(api.Host)
                .With("error", $"{about} has a value that is not valid base64"));
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw Failed(KubernetesFaults.Unreachable.Create(api.Host)
                .With("error", $"{about}: no response within {GoDuration.Format(options.PollTimeout)}"));
        }
    }

    private static Value ValueOf(string text, bool isSecret) =>
        isSecret ? new SecretValue(Encoding.UTF8.GetString(Convert.FromBase64String(text))) : new StringValue(text);

    private ComponentException Failed(Fault fault)
    {
        _failures.Increment();
        return new ComponentException(fault);
    }
}
