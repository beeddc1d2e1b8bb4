using Weir.Node.Deliver.Store.Parts;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Deliver.Store;

/// <summary>The streams that a request for labels or series is about.</summary>
internal static class StreamSelection
{
    /// <summary>Returns the tenant's streams that match any selector in these parameters, or all streams without a
    /// selector. Without a start time, the period has no lower bound.</summary>
    /// <returns>The streams, which are read as they are enumerated. Null if the request is malformed; the error
    /// response has then been sent.</returns>
    public static async Task<IEnumerable<StreamRow>?> ReadAsync(
        HttpContext context, LogStore store, TimeProvider time, params string[] parameters)
    {
        var request = await QueryRequest.ReadAsync(context, time, span: 0);
        var hasStart = await LokiAnswer.ParametersAsync(context, "start", "since") is [{ Length: > 0 }, ..];
        var hasEnd = await LokiAnswer.ParametersAsync(context, "end") is [{ Length: > 0 }, ..];
        var texts = await LokiAnswer.ParametersAsync(context, parameters);
        var fault = QueryRequest.MalformedTime;
        try
        {
            var selectors = texts.Where(text => text.Length > 0).Select(LogQlParser.ParseSelectorAlone).ToList();
            if (request is { From: >= 0, To: >= 0 })
            {
                var (tenant, to) = (StoreRoutes.TenantOf(context), QueryRequest.Behind(request.To));
                var from = hasStart ? request.From : long.MinValue;
                var streams = new StoredStreams(store).List(
                    tenant, from, hasStart || hasEnd ? to : long.MaxValue, damage => LokiAnswer.Warn(context, damage));
                return streams.Where(stream =>
                    selectors.Count == 0 || selectors.Exists(selector => selector.IsMatch(stream.Labels)));
            }
        }
        catch (LogQlException malformed)
        {
            fault = malformed.Message;
        }

        await LokiAnswer.RefuseAsync(context, fault);
        return null;
    }
}
