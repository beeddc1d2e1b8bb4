using Weir.Protocol.Fragments;
using Weir.Protocol.Loki;
using Weir.Protocol.Otlp;
using Weir.Protocol.Prometheus;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Bodies;

/// <summary>Counts and cuts requests of every kind.</summary>
internal static class RequestParts
{
    /// <param name="entries">The number of entries that can be sent separately.</param>
    /// <returns>False when the request is malformed.</returns>
    public static bool TryCount(FragmentKind kind, ReadOnlySpan<byte> request, out int entries) => kind switch
    {
        FragmentKind.LokiPush => PushRequestSlice.TryCount(request, out _, out entries),
        FragmentKind.RemoteWrite => WriteRequestSlice.TryCount(request, out entries),
        _ => ExportRequestSlice.TryCount(request, out entries),
    };

    /// <summary>Writes the request of only the entries that are wanted.</summary>
    /// <param name="wanted">For each entry, whether to include it.</param>
    /// <param name="destination">At least as long as the request.</param>
    /// <returns>Bytes written.</returns>
    public static int Write(
        FragmentKind kind, ReadOnlySpan<byte> request, ReadOnlySpan<bool> wanted, Span<byte> destination) => kind switch
    {
        FragmentKind.LokiPush => PushRequestSlice.Write(request, wanted, destination),
        FragmentKind.RemoteWrite => WriteRequestSlice.Write(request, wanted, destination),
        _ => ExportRequestSlice.Write(request, wanted, destination),
    };

    /// <summary>Computes the entry count, sizes and time range of a valid request.</summary>
    public static FragmentFacts FactsOf(FragmentKind kind, ReadOnlySpan<byte> request) => kind switch
    {
        FragmentKind.LokiPush => PushBody.FactsOf(request),
        FragmentKind.RemoteWrite => FactsOfSamples(request),
        _ => FactsOf(OtlpSignals.Of(kind), request),
    };

    private static FragmentFacts FactsOf(OtlpSignal signal, ReadOnlySpan<byte> request)
    {
        ExportRequest.TryInspect(signal, request, out var facts, out _);
        return new FragmentFacts(request.Length, facts.Items, request.Length, facts.Oldest, facts.Newest);
    }

    private static FragmentFacts FactsOfSamples(ReadOnlySpan<byte> request)
    {
        var (count, oldest, newest) = (0, long.MaxValue, long.MinValue);
        var reader = new WriteRequestReader(request);
        for (var token = reader.Read(); token < WriteToken.End; token = reader.Read())
        {
            if (token is not (WriteToken.Sample or WriteToken.Histogram)) continue;
            count++;
            oldest = Math.Min(oldest, reader.Timestamp);
            newest = Math.Max(newest, reader.Timestamp);
        }

        return new FragmentFacts(
            request.Length, count, request.Length, oldest * UnixNanoseconds.PerMillisecond,
            newest * UnixNanoseconds.PerMillisecond);
    }
}
