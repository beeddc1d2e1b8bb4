using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Routing.Pipeline.Processors;

/// <summary>Gives every resource the same attributes.</summary>
/// <param name="overrides">Whether attributes that a resource already has are replaced.</param>
public sealed class ResourceAttributesStep(IReadOnlyDictionary<string, string> attributes, bool overrides)
    : ITelemetryStep
{
    public int Apply(OtlpSignal signal, OtlpMessage request, StepFaults faults)
    {
        new OttlWalk(signal).ForEach(request, OttlContext.Resource, record =>
        {
            var own = OttlField.Find(OttlContext.Resource, "attributes")!.AttributesOf(record, OttlContext.Resource);
            foreach (var (name, value) in attributes)
                if (overrides || !own.Has(name)) own.Set(name, value);
        });
        return 0;
    }
}
