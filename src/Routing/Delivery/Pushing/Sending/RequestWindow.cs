using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Sending;

/// <summary>Limits the requests that the lanes of one endpoint and tenant have in flight. Each lane may always have
/// one. The limit grows with accepted parallel requests, and halves at a 429 or a failure. Thread-safe.</summary>
internal sealed class RequestWindow
{
    public const int RequestsMax = 32;

    private const int InitialRequests = 8;

    /// <summary>The lowest limit. With fewer, no request would run in parallel, and the limit could not grow
    /// again.</summary>
    private const int RequestsMin = 2;

    private readonly Lock _gate = new();
    private int _limit = InitialRequests;
    private int _inFlight;

    public int Room
    {
        get
        {
            lock (_gate) return _limit - _inFlight;
        }
    }

    public void Enter()
    {
        lock (_gate) _inFlight++;
    }

    public void Leave()
    {
        lock (_gate) _inFlight--;
    }

    /// <summary>Adjusts the limit from the responses to requests that were sent together. Call it once for each such
    /// group.</summary>
    public void Note(IReadOnlyList<PushAnswer?> answers)
    {
        var isOverloaded = answers.Any(answer => answer?.Status is 0 or 408 or AnswerTable.TooManyRequests or >= 500);
        lock (_gate)
            _limit = Math.Clamp(isOverloaded ? _limit / 2 : _limit + answers.Count / 2, RequestsMin, RequestsMax);
    }
}
