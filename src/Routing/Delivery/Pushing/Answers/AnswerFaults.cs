using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Successes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Answers;

/// <summary>Classifies the answer to a push that will be retried.</summary>
internal static class AnswerFaults
{
    public static Fault Create(in LaneKey lane, in PushAnswer answer)
    {
        var (kind, content) = (answer.Failure ?? Classify(lane, answer), FragmentKinds.Of(lane.Destination));
        var needsTenant = kind == EndpointFaults.Unauthorized && AnswerText.IsMissingTenant(answer.Detail)
            && (lane.Tenant.Length == 0 || answer.Status >= 500);
        var fault = kind.Create()
            .With(LaneErrors.Answer, LaneErrors.Describe(answer.Status, answer.Detail) + answer.Redirect)
            .With("is_numeric", kind == EndpointFaults.InvalidTenant && AnswerText.NeedsNumericTenant(answer.Detail))
            .With("proxy", answer.Proxy)
            .With("address", answer.Address)
            .With("certificate", answer.ClientCertificate)
            .With("needs_tenant", needsTenant)
            .With("is_loki", kind == EndpointFaults.WrongUrl && content == FragmentKind.LokiPush)
            .With("is_otlp", kind == EndpointFaults.ReceiverDisabled && content != FragmentKind.RemoteWrite)
            .With("path", kind == EndpointFaults.MissingPath ? KnownUrl.GetUsualPath(content) : null)
            .With("is_format", answer.Status == 415 && content == FragmentKind.RemoteWrite);
        return answer.Status > 0 ? fault.With("status", answer.Status) : fault;
    }

    private static FaultKind Classify(in LaneKey lane, in PushAnswer answer) => answer.Status switch
    {
        _ when answer.IsUnusual => EndpointFaults.AnswerChanged,
        0 or 425 => EndpointFaults.Failed,
        _ when AnswerTable.IsMissingTenantError(answer) => EndpointFaults.Unauthorized,
        500 when lane.IsSetAside => EndpointFaults.StreamSetAside,
        >= 400 when AnswerText.IsInvalidTenant(answer.Detail) => EndpointFaults.InvalidTenant,
        400 when AnswerText.NeedsNumericTenant(answer.Detail) => EndpointFaults.InvalidTenant,
        400 when AnswerText.IsWrongPath(answer.Detail) => EndpointFaults.WrongUrl,
        400 => EndpointFaults.GatewayRejects,
        401 or 403 => EndpointFaults.Unauthorized,
        404 when AnswerText.IsReceiverDisabled(answer.Detail) => EndpointFaults.ReceiverDisabled,
        < 400 or 404 or 405 => EndpointFaults.WrongUrl,
        407 => EndpointFaults.ProxyFailed,
        408 => EndpointFaults.Timeout,
        429 when Rejections.Classify(answer.Detail) == RejectionFaults.StreamLimit => RejectionFaults.StreamLimit,
        429 or AnswerTable.ServiceOverloaded => EndpointFaults.RateLimited,
        >= 500 => EndpointFaults.ServerError,
        _ => EndpointFaults.UnexpectedStatus,
    };
}
