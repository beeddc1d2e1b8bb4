using Weir.Protocol.Otlp;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>Iterates over the records of requests of one signal, at the level of an OTTL context.</summary>
/// <param name="time">The clock for statements. May be null if no statements are run.</param>
public sealed class OttlWalk(OtlpSignal signal, TimeProvider? time = null)
{
    private const int PointsField = 1; // the field number of data_points in a gauge, sum, histogram or summary
    private const int EventsField = 11; // the field number of a span's events

    // The field numbers of the request's resources, a resource's scopes and a scope's records.
    private const int ResourcesField = 1;
    private const int ScopesField = 2;
    private const int ItemsField = 2;

    /// <summary>Removes the unwanted items, and any metrics, scopes and resources that this leaves empty.</summary>
    /// <param name="context">The level at which the predicate is called, once for each item.</param>
    /// <returns>The number of log records, spans and data points that were removed.</returns>
    public int RemoveAll(OtlpMessage request, OttlContext context, Predicate<OttlRecord> isUnwanted)
    {
        var removed = 0;
        var record = new OttlRecord { Time = time ?? TimeProvider.System };
        request.RemoveAll(ResourcesField, resource =>
        {
            record.ResourceRecords = resource;
            if (context == OttlContext.Resource) return IsRemoved(resource.Messages(ScopesField).Sum(CountInScope));
            return resource.RemoveAll(ScopesField, IsScopeRemoved) > 0 && !resource.Has(ScopesField);
        });
        return removed;

        bool IsScopeRemoved(OtlpMessage scope)
        {
            record.ScopeRecords = scope;
            if (context == OttlContext.Scope) return IsRemoved(CountInScope(scope));
            return scope.RemoveAll(ItemsField, IsItemRemoved) > 0 && !scope.Has(ItemsField);
        }

        bool IsItemRemoved(OtlpMessage item)
        {
            record.Item = item;
            if (signal == OtlpSignal.Metrics) record.PointsField = OttlField.PointsFieldOf(item);
            if (context == OttlContext.SpanEvent)
            {
                record.EventIndex = -1;
                item.RemoveAll(EventsField, IsEventRemoved);
                return false; // a span without events is kept
            }

            if (context != OttlContext.DataPoint) return IsRemoved(CountOf(item));
            return item.Message(record.PointsField) is { } points
                && points.RemoveAll(PointsField, point => IsPartRemoved(point, 1)) > 0 && !points.Has(PointsField);
        }

        bool IsEventRemoved(OtlpMessage one)
        {
            record.EventIndex++;
            return IsPartRemoved(one, 0);
        }

        bool IsPartRemoved(OtlpMessage part, int count)
        {
            record.Part = part;
            return IsRemoved(count);
        }

        bool IsRemoved(int count)
        {
            record.ForgetCache();
            if (!isUnwanted(record)) return false;
            removed += count;
            return true;
        }
    }

    /// <summary>Calls an action for each item of the context.</summary>
    public void ForEach(OtlpMessage request, OttlContext context, Action<OttlRecord> action) =>
        RemoveAll(request, context, record =>
        {
            action(record);
            return false;
        });

    private int CountInScope(OtlpMessage scope) => scope.Messages(ItemsField).Sum(CountOf);

    /// <summary>Returns the number of points for a metric, and 1 for a log record or a span.</summary>
    private int CountOf(OtlpMessage item) => signal != OtlpSignal.Metrics ? 1
        : item.Message(OttlField.PointsFieldOf(item))?.Messages(PointsField).Count() ?? 0;
}
