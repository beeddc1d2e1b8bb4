using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Pipeline.Processors;

/// <summary>Converts values from the configuration to OTLP attribute values.</summary>
internal static class ConfiguredValue
{
    public static object? Of(Value? value) => value switch
    {
        StringValue text => text.Text,
        BoolValue truth => truth.Value,
        NumberValue { IsWhole: true } number => (long)number.Whole,
        NumberValue number => number.Float,
        SecretValue secret => secret.Reveal(),
        ArrayValue array => array.Elements.Select(Of).ToList(),
        ObjectValue fields => fields.Fields.ToDictionary(field => field.Key, field => Of(field.Value)),
        _ => null,
    };
}
