using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Pushes;
using Weir.Routing.Delivery.Pushing.Searching;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Backends.Otlp;

/// <summary>The backend for a generic OTLP receiver, which accepts or rejects a request as a whole.</summary>
internal sealed class OtlpBackend(BackendContext lane, IPushPort port) : IBackend
{
    private readonly RefusalMemory _memory = new(lane.Time);

    public List<PushRequest> Compose(List<Fragment> fragments, Doubt doubt) =>
        RequestSizes.Join(fragments, lane.Endpoint);

    public Decision Decide(in PushAnswer answer) => OtlpAnswerTable.Decide(answer);

    public async ValueTask<Conclusion> ConcludeAsync(PushPart part, Settlement settled, CancellationToken cancel)
    {
        if (settled.Decision == OtlpAnswerTable.AcceptedWithWarning)
            lane.Writer.Events.EndpointWarnings.Add(lane.Lane.Destination, settled.Detail, lane.Time.GetUtcNow());
        if (settled.Verdict == Verdict.Accepted) return Conclusion.Stored;
        var halves = Conclusion.TryHalve(part.Request, settled);
        if (halves is not null) return halves;

        var entries = settled.Verdict == Verdict.Refused ? null : lane.Decode(part.Request.Fragments);
        if (entries is null) return Conclusion.Reject(part.Request, settled, lane.Decode);
        await new RejectionSearch(entries, port, _memory).RunAsync(settled, cancel);
        return Conclusion.From(entries);
    }
}
