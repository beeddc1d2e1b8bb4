using System.Text.RegularExpressions;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>The text form of a lane's fault, which the API and the messages between nodes call its last error.
/// </summary>
internal static partial class LaneErrors
{
    /// <summary>The name of the fact that holds an endpoint's response or a network error.</summary>
    public const string Answer = "answer";

    /// <summary>Marks a fault whose details a writer has withheld from a host, which gets only the kind and the
    /// status.</summary>
    public const string Withheld = "withheld";

    /// <summary>Marks a failure whose first retry is pending. It is no problem yet, because a load balancer causes one
    /// whenever it closes an idle connection just as a request arrives.</summary>
    public const string FirstFailure = "is_first";

    /// <summary>The longest fact value. It keeps a node's state with 500 failing lanes below the message size
    /// limit.</summary>
    private const int FactLengthMax = 200;

    public static bool IsWithheld(Fault? fault) => fault?[Withheld].Length > 0;

    public static bool IsFirstFailure(Fault? fault) => fault?[FirstFailure].Length > 0;

    public static string GetText(Fault fault) => fault[Answer] is not { Length: > 0 } answer ? fault.Message
        : IsWithheld(fault) ? $"{answer}; {LaneFaults.AskAWriter}" : answer;

    public static Fault CreateOrphaned(string laneId, string endpoint) => LaneFaults.Orphaned.Create(laneId)
        .With(endpoint == LaneKey.Broker ? "was_broker" : "was_writers", endpoint.StartsWith('@'));

    /// <summary>Repeats the fault of a lane in the health of a component.</summary>
    public static Fault Summarize(LaneStatus lane, FaultLevel level)
    {
        var fault = lane.State != LaneState.Orphaned ? lane.Fault
            : CreateOrphaned(LanePauses.IdOf(lane.Lane), lane.Lane.Endpoint).With("fragments", lane.BacklogFragments);
        var remedy = fault?.FitTo(lane.Lane.Destination, isPromtail: false).Remedy;
        var promtailRemedy = fault?.FitTo(lane.Lane.Destination, isPromtail: true).Remedy;
        var endpoint = DisplayUrl.ShowEndpoint(lane.Lane.Endpoint);
        return (DestinationFaults.LaneFailing.Create(endpoint) with { Level = level })
            .With("tenant", lane.Lane.Tenant)
            .With("code", fault?.Code).With("cause", fault?[Answer] is "" ? fault.Cause : lane.LastError)
            .With("promtail_remedy", promtailRemedy == remedy ? "" : promtailRemedy)
            .With("remedy", remedy).With("is_kept", lane is { RefusedLately: 0, DroppedEntries: 0 });
    }

    /// <summary>Formats a response. Only the title of an HTML page is kept.</summary>
    /// <param name="status">0 if there was no response.</param>
    public static string Describe(int status, string detail)
    {
        var text = detail.TrimStart('\uFEFF').Trim();
        if (text.StartsWith('<') && PageTag().IsMatch(text))
        {
            var title = Title().Match(text).Groups[1].Value.Trim().ReplaceLineEndings(" ");
            text = title.Length > 0 ? $"a web page titled \"{title}\"" : "a web page";
        }

        return status == 0 ? text : text.Length == 0 ? $"status {status}" : $"status {status}: {text}";
    }

    /// <summary>Encodes a fault for a message between nodes. Its texts are left out, because the enclosing message has
    /// the last error.</summary>
    public static FaultState Write(Fault fault)
    {
        var state = new FaultState { Code = fault.Code, Level = (int)fault.Level };
        foreach (var (name, value) in fault.Facts)
            if (name != Answer || IsWithheld(fault)) state.Facts[name] = FaultText.Cut(value, FactLengthMax);
        return state;
    }

    /// <param name="lastError">The lane's last error. It also serves as the cause if this release does not know the
    /// fault's code.</param>
    public static Fault Read(FaultState state, string lastError)
    {
        var fault = FaultMessages.Read(new FaultState(state) { Cause = lastError });
        return fault[Answer].Length > 0 ? fault : fault.With(Answer, lastError);
    }

    [GeneratedRegex(@"<(!doctype html|html|head|body|title|h1)\b", RegexOptions.IgnoreCase)]
    private static partial Regex PageTag();

    [GeneratedRegex(@"<(?:title|h1)\b[^<>]*>([^<]{1,100})", RegexOptions.IgnoreCase)]
    private static partial Regex Title();
}
