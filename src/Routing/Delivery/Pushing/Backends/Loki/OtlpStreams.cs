using System.Buffers;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Routing.Delivery.Pushing.Bodies;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki;

/// <summary>Reads OTLP log records as Loki does with its default settings.</summary>
internal static class OtlpStreams
{
    private const string ServiceName = "service_name";
    private const string UnknownService = "unknown_service";
    private const int ResourceField = 1;
    private const int AttributesField = 1;
    private const int TimeField = 1;
    private const int ObservedTimeField = 11;

    /// <summary><c>default_resource_attributes_as_index_labels</c>, in the order of their labels.</summary>
    private static readonly string[] IndexAttributes =
    [
        "cloud.availability_zone", "cloud.region", "container.name", "deployment.environment",
        "deployment.environment.name", "k8s.cluster.name", "k8s.container.name", "k8s.cronjob.name",
        "k8s.daemonset.name", "k8s.deployment.name", "k8s.job.name", "k8s.namespace.name", "k8s.pod.name",
        "k8s.replicaset.name", "k8s.statefulset.name", "service.instance.id", "service.name", "service.namespace",
    ];

    private static readonly HashSet<string> IndexLabels = [.. IndexAttributes.Select(name => name.Replace('.', '_'))];

    public static bool IsLabel(string resourceAttribute) => IndexAttributes.Contains(resourceAttribute);

    /// <summary>Whether Loki may have given a stream the labels in <paramref name="named"/>. Loki can be configured to
    /// turn fewer or more resource attributes into labels than by default.</summary>
    /// <param name="expected">The stream's labels under Loki's default settings.</param>
    public static bool MayBeNamed(
        IReadOnlyDictionary<string, string> expected, IReadOnlyDictionary<string, string> named)
    {
        // Without a service.name, Loki copies the value of another label.
        var service = named.GetValueOrDefault(ServiceName, UnknownService);
        var isUnnamed = expected.GetValueOrDefault(ServiceName, UnknownService) == UnknownService;
        var mayBeAdded = isUnnamed && (service == UnknownService || named.Values.Count(value => value == service) > 1);
        return named.Where(label => IndexLabels.Contains(label.Key) && !(label.Key == ServiceName && mayBeAdded))
            .All(label => expected.GetValueOrDefault(label.Key) == label.Value);
    }

    /// <summary>Gives each record its stream and its timestamp.</summary>
    /// <param name="now">The timestamp of a record that has none.</param>
    /// <returns>False if the request is malformed.</returns>
    public static bool TryDescribe(PushEntries entries, long now)
    {
        if (!ExportRequest.TryInspect(OtlpSignal.Logs, entries.Request.Span, out _, out _)) return false;
        var place = 0;
        foreach (var resource in new OtlpMessage(entries.Request).Messages(ExportRequest.ResourcesField))
        {
            var stream = GetStream(new OtlpAttributes(resource.Message(ResourceField) ?? new(), AttributesField));
            var scopes = resource.Messages(ExportRequest.ScopesField);
            foreach (var record in scopes.SelectMany(scope => scope.Messages(ExportRequest.ItemsField)))
            {
                var time = (long)record.Number(record.Number(TimeField) != 0 ? TimeField : ObservedTimeField);
                entries[place] = entries[place] with { Stream = stream, Timestamp = time > 0 ? time : now };
                place++;
            }
        }

        return true;
    }

    private static string GetStream(OtlpAttributes attributes)
    {
        var labels = IndexAttributes
            .Select(name => new Label(name.Replace('.', '_'), FormattableString.Invariant($"{attributes.Get(name)}")))
            .Where(label => label.Value.Length > 0).DefaultIfEmpty(new Label(ServiceName, UnknownService));
        var text = new ArrayBufferWriter<byte>();
        LabelText.Write([.. labels], text);
        return Encoding.UTF8.GetString(text.WrittenSpan);
    }
}
