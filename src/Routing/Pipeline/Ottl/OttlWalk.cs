using Weir.Protocol.Otlp;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>Goes through the records of requests of one signal.</summary>
/// <param name="time">For statements; null where there are none.</param>
public sealed class OttlWalk(OtlpSignal signal, TimeProvider? time = null)
{
    private const int PointsField = 1; // of what holds a metric's points
    private const int EventsField = 11; // of a span

    // Of the request, of a resource's records, of a scope's.
    private const int ResourcesField = 1;
    private const int ScopesField = 2;
    private const int ItemsField = 2;

    /// <summary>Removes what is unwanted, and what is empty then.</summary>
    /// <param name="context">Each of these is asked about once.</param>
    /// <returns>Log records, spans and data points that are gone.</returns>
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
                return false; // a span without events is one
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

    /// <summary>Does something with each record.</summary>
    public void ForEach(OtlpMessage request, OttlContext context, Action<OttlRecord> action) =>
        RemoveAll(request, context, record =>
        {
            action(record);
            return false;
        });

    private int CountInScope(OtlpMessage scope) => scope.Messages(ItemsField).Sum(CountOf);

    /// <summary>A metric counts for its points.</summary>
    private int CountOf(OtlpMessage item) => signal != OtlpSignal.Metrics ? 1
        : item.Message(OttlField.PointsFieldOf(item))?.Messages(PointsField).Count() ?? 0;
}
