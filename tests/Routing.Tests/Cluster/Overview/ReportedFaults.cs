using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Cluster.Overview;

/// <summary>Faults as nodes report them.</summary>
internal static class ReportedFaults
{
    /// <summary>The fault of a lane that will retry a push.</summary>
    public static Fault Answer(int status, string detail, FaultKind? failure = null, int partition = 0) =>
        AnswerFaults.Create(
            new LaneKey("loki.write.default", "loki:3100", "", partition),
            new PushAnswer(PushOutcome.Answered, status, default, detail) { Failure = failure });

    public static Fault Rejection(string text) =>
        Rejections.Classify("", AnswerText.IsInvalidTenant(text) ? DropReason.TenantRefused : "", text).Create()
            .With(LaneErrors.Answer, text);

    /// <summary>A fault with a code that the catalogue lacks, so that its texts are shown as they are sent.</summary>
    public static FaultState CreateFault(string component, FaultLevel level) => new()
    {
        Code = "test.fault", Component = component, Level = (int)level,
        SinceMs = ClusterOverviewTests.NodeNamed("").ClockMs,
        Cause = "it is so", Remedy = "correct its arguments, then `weir reload`; `weir nodes NODE` shows its details",
    };
}
