namespace Weir.Routing.Delivery.Lanes;

/// <summary>Limits for the streams or series that one lane sets aside. A stream for which the endpoint keeps returning
/// 500 is set aside in a queue of its own, so that it does not block the lane.</summary>
/// <seealso href="docs/reference/answers.md"/>
internal static class SetAsideLimits
{
    public const int StreamsMax = 100;

    /// <summary>The most compressed bytes, counting <see cref="FragmentOverheadBytes"/> for each fragment.</summary>
    public const long BytesMax = 64L << 20;

    /// <summary>The bytes counted for a fragment's header and index rows, which outweigh a body with a single
    /// sample.</summary>
    public const int FragmentOverheadBytes = 256;

    /// <summary>The most compressed bytes of a witness: an entry of another stream that tests whether the endpoint
    /// works. It has to fit in the response to a heartbeat.</summary>
    public const int WitnessBytesMax = 32 * 1024;

    public static readonly TimeSpan RetryEvery = TimeSpan.FromMinutes(1);
}
