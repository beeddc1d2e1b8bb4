using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Pushes;

/// <summary>Keeps joined fragments within the limits of one request.</summary>
internal static class RequestSizes
{
    // The default limit on a request's uncompressed size, with labels and metadata. Servers commonly accept 4 MiB, but
    // add their own overhead to each entry.
    private const int BytesMax = 2 * 1024 * 1024;

    /// <summary>The maximum uncompressed size of a request.</summary>
    public static long GetBytesMax(EndpointSettings endpoint) => Math.Max(BytesMax, 2L * endpoint.BatchBytes);

    public static bool Fit(List<Fragment> fragments, EndpointSettings endpoint) =>
        fragments.Sum(fragment => (long)fragment.Facts.Entries) <= endpoint.EntriesMax
        && fragments.Sum(fragment => (long)fragment.Facts.UncompressedLength) <= GetBytesMax(endpoint);

    /// <summary>Halves the fragments until each group fits, or is a single fragment.</summary>
    public static List<List<Fragment>> Split(List<Fragment> fragments, EndpointSettings endpoint)
    {
        var half = fragments.Count / 2;
        if (half == 0 || Fit(fragments, endpoint)) return [fragments];
        return [.. Split(fragments[..half], endpoint), .. Split(fragments[half..], endpoint)];
    }

    /// <summary>Composes requests without decoding anything.</summary>
    public static List<PushRequest> Join(List<Fragment> fragments, EndpointSettings endpoint) =>
        Split(fragments, endpoint).ConvertAll(group => new PushRequest(group));
}
