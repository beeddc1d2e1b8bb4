using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Delivery.Pushing.Answers;

/// <summary>Recognizes tenant ids for which no retry can help.</summary>
internal static class TenantIds
{
    public const string NotSendable = "the tenant id cannot be sent in an HTTP header: it must be printable ASCII";

    /// <summary>The id cannot be sent, or the endpoint rejects its syntax.</summary>
    public static readonly Decision Invalid = new(Verdict.Refused, DropReason.TenantRefused);

    /// <summary>Why the data of a tenant that is not sendable becomes dead letters.</summary>
    public static string DescribeRejection(string tenant) =>
        tenant == TenantChoice.Overflow ? SurplusLetters.Detail : NotSendable;
}
