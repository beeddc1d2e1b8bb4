using Weir.Protocol.Otlp;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Routing.Pipeline.Sampling;

/// <summary>Creates predicates on individual spans from the arguments of sampling policies.</summary>
internal static class SpanConditions
{
    /// <summary>The kinds of policies that test individual spans.</summary>
    public static readonly TracePolicyKind[] Kinds =
    [
        TracePolicyKind.NumericAttribute, TracePolicyKind.StringAttribute, TracePolicyKind.BooleanAttribute,
        TracePolicyKind.StatusCode, TracePolicyKind.TraceState, TracePolicyKind.OttlCondition,
        TracePolicyKind.TraceFlags,
    ];

    private const int TraceStateField = 3; // this and the next four are field numbers of an OTLP span
    private const int AttributesField = 9;
    private const int EventsField = 11;
    private const int StatusField = 15;
    private const int FlagsField = 16;
    private const int CodeField = 3; // the field number of the code in a span's status
    private const ulong SampledFlag = 1;

    /// <returns>Null if the policy does not test individual spans.</returns>
    public static Predicate<OttlRecord>? Of(SubPolicyOptions policy) => policy.Arguments switch
    {
        NumericAttributeOptions number => OfAttribute(number.Key, value => value switch
        {
            long whole => whole >= number.Min && whole <= number.Max,
            double real => real >= number.Min && real <= number.Max,
            _ => false,
        }),
        StringAttributeOptions text => OfAttribute(text.Key, FitsText(text.Values, text.ArePatterns)),
        BooleanAttributeOptions truth => OfAttribute(truth.Key, value => value is bool own && own == truth.Value),
        StatusCodeOptions status => OfStatus(status),
        TraceStateOptions state => OfState(state),
        OttlConditionOptions conditions => OfConditions(conditions),
        _ when policy.Kind == TracePolicyKind.TraceFlags =>
            record => (record.Item.Number(FlagsField) & SampledFlag) != 0,
        _ => null,
    };

    private static Predicate<OttlRecord> OfAttribute(string key, Predicate<object?> fits) => record =>
        fits(new OtlpAttributes(record.Item, AttributesField).Get(key))
        || (record.ResourceRecords.Message(OttlRecord.ResourceField) is { } resource
            && fits(new OtlpAttributes(resource, 1).Get(key)));

    private static Predicate<object?> FitsText(IReadOnlyList<string> values, bool arePatterns)
    {
        if (!arePatterns) return value => value is not null && values.Contains(OttlText.Of(value));
        GoRegex[] patterns = [.. values.Select(GoRegex.Compile)];
        return value => value is not null && Array.Exists(patterns, pattern => pattern.IsMatch(OttlText.Of(value)));
    }

    private static Predicate<OttlRecord> OfStatus(StatusCodeOptions status)
    {
        ulong[] codes = [.. status.Codes.Select(code => (ulong)Array.IndexOf(SpanWords.Statuses, code))];
        return record => Array.IndexOf(codes, record.Item.Message(StatusField)?.Number(CodeField) ?? 0) >= 0;
    }

    private static Predicate<OttlRecord> OfState(TraceStateOptions state)
    {
        string[] entries = [.. state.Values.Select(value => $"{state.Key}={value}")];
        return record => !record.Item.Bytes(TraceStateField).IsEmpty && Array.Exists(
            record.Item.Text(TraceStateField).Split(','), entry => entries.Contains(entry.Trim()));
    }

    private static Predicate<OttlRecord> OfConditions(OttlConditionOptions options)
    {
        OttlCondition[] spans = [.. options.OfSpans.Select(text => OttlCondition.Parse(text, OttlContext.Span))];
        OttlCondition[] events =
            [.. options.OfEvents.Select(text => OttlCondition.Parse(text, OttlContext.SpanEvent))];
        return record =>
        {
            foreach (var condition in spans)
                if (condition.Holds(record, out _)) return true;
            if (events.Length == 0) return false;
            var index = 0;
            foreach (var one in record.Item.Messages(EventsField))
            {
                record.Part = one;
                record.EventIndex = index++;
                foreach (var condition in events)
                    if (condition.Holds(record, out _)) return true;
            }

            return false;
        };
    }
}
